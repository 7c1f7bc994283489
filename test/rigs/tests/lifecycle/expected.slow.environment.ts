/** Checks that a rehearsal only expects changes of resources that exist. A misspelt name would never match, and the engine would get the blame. */

import { PreviewPrivateKeyGenerator } from "../../../../cli/offline/throw-away-keys";
import {
  recordStackFile,
  TEST_ENVIRONMENT_NAMES,
  type TestEnvironmentName,
} from "../../../support/stack/recorded-environment";
import { nameOf } from "../../lifecycle/step-result";
import { editsOf } from "./situations";

const keys = new PreviewPrivateKeyGenerator();

type Variant = readonly [string, TestEnvironmentName, NonNullable<Parameters<typeof editsOf>[1]>];

const VARIANTS: readonly Variant[] = [
  ...TEST_ENVIRONMENT_NAMES.map((environment): Variant => [environment, environment, {}]),
  // These have an admin network but no zone to add, so the edits take another course.
  [
    "staging in every zone of its region",
    "staging",
    { account: { zones: ["eu-central-1a", "eu-central-1b", "eu-central-1c"] } },
  ],
];

describe.each(VARIANTS)("%s", (_, environment, settings) => {
  const here = editsOf(environment, settings).filter(({ prepared }) => !("notHere" in prepared));
  const recorded = new Map<object, ReadonlySet<string>>();

  async function namesIn(stackFile: Parameters<typeof recordStackFile>[0]): Promise<ReadonlySet<string>> {
    const known = recorded.get(stackFile);
    if (known !== undefined) return known;
    const { deployment } = await recordStackFile(stackFile, "recorded", keys);
    const names = new Set(deployment.deployment.resources.filter(({ custom }) => custom).map(({ urn }) => nameOf(urn)));
    recorded.set(stackFile, names);
    return names;
  }

  it.each(here.map((edited) => [edited.edit.name, edited] as const))(
    "%s",
    async (_, { edit, before, after, prepared }) => {
      const expected = edit.expected(before.plan, after.plan);
      expect(expected.length).toBeGreaterThan(0);
      expect(expected.filter((change, place) => expected.indexOf(change) !== place)).toEqual([]);
      const subjects = expected.map((change) => change.slice(change.indexOf(" ") + 1));
      expect(subjects.filter((subject, place) => subjects.indexOf(subject) !== place)).toEqual([]);

      // This working tree doesn't have the edit of a source file, so no recording has its resources.
      const edited = !("notHere" in prepared) && prepared.source !== undefined;
      const old = await namesIn(before.stackFile);
      const now = await namesIn(after.stackFile);
      const wrong = expected.filter((change) => {
        const [kind = ""] = change.split(" ");
        const subject = change.slice(kind.length + 1);
        if (kind === "create") return old.has(subject) || !(edited || now.has(subject));
        if (kind === "delete") return !(edited || old.has(subject)) || now.has(subject);
        return !old.has(subject) || !now.has(subject);
      });
      expect(wrong).toEqual([]);

      // The other way round: everything that the program creates or removes is expected.
      const made = [...now].filter((name) => !old.has(name)).map((name) => `create ${name}`);
      const gone = [...old].filter((name) => !now.has(name)).map((name) => `delete ${name}`);
      expect(expected).toEqual(expect.arrayContaining([...made, ...gone]));
    },
  );
});
