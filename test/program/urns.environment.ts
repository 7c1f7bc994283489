/**
 * URNs of both environments as files. A URN that is gone is a resource that Pulumi deletes, and one of another name makes again: no refactoring may do that to a
 * running environment by accident. `UPDATE_GOLDEN=1 npm run test:environments -- urns` adds new ones; one that is gone needs an alias, or a line with its reason in gone.txt.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { RecordedResource } from "../../cli/offline/deployment";
import { changeStackFileSection } from "../support/stack/changed-settings";
import {
  getRedactedResources,
  recordStackFile,
  TEST_ENVIRONMENT_NAMES,
  type TestEnvironmentName,
} from "../support/stack/recorded-environment";
import { readTestStackFile } from "../support/stack/test-environments";

const FOLDER = join(__dirname, "../golden/urns");
const update = process.env["UPDATE_GOLDEN"] === "1" && process.env["CI"] === undefined;

const linesOf = (name: string): readonly string[] => {
  const file = join(FOLDER, name);
  return existsSync(file)
    ? readFileSync(file, "utf8")
        .split("\n")
        .filter((line) => line !== "")
    : [];
};

/** "<urn> <reason>" a line. */
const gone = new Map(linesOf("gone.txt").map((line) => [line.split(" ")[0] ?? "", line.split(" ").slice(1).join(" ")]));

/** URNs of the list that no resource has, and that nothing speaks for. */
function lost(listed: readonly string[], resources: readonly RecordedResource[]): readonly string[] {
  const known = new Set(resources.flatMap(({ urn, aliases = [] }) => [urn, ...aliases]));
  return listed.filter((urn) => !known.has(urn) && !gone.has(urn));
}

describe.each(TEST_ENVIRONMENT_NAMES)("the URNs of %s", (environment: TestEnvironmentName) => {
  let resources: readonly RecordedResource[] = [];
  const file = `${environment}.txt`;

  beforeAll(async () => {
    // The rule in us-east-1 exists only without the alarms on the trail.
    const trail = { mode: "own", signInAlarms: false };
    const forwarding = await recordStackFile(changeStackFileSection(readTestStackFile(environment), "logs", { trail }));
    const all = [...(await getRedactedResources(environment)), ...forwarding.deployment.deployment.resources];
    resources = [...new Map(all.map((resource) => [resource.urn, resource])).values()];
    if (!update) return;
    mkdirSync(FOLDER, { recursive: true });
    const urns = new Set([...linesOf(file), ...resources.map(({ urn }) => urn)]);
    for (const urn of gone.keys()) urns.delete(urn);
    writeFileSync(join(FOLDER, file), `${[...urns].sort().join("\n")}\n`);
  });

  it("are all in the list (UPDATE_GOLDEN=1 npm run test:environments -- urns adds them)", () => {
    const listed = new Set(linesOf(file));
    expect(listed.size).toBeGreaterThan(300);
    expect(resources.map(({ urn }) => urn).filter((urn) => !listed.has(urn))).toEqual([]);
  });

  it("of the list all still exist, or have an alias or a reason, because Pulumi would delete their resources", () => {
    expect(lost(linesOf(file), resources)).toEqual([]);
  });

  it("are reported if they change without an alias", () => {
    const [first, ...others] = resources;
    if (first === undefined) throw new Error("nothing was recorded");
    const renamed = { ...first, urn: `${first.urn}-renamed` };
    expect(lost(linesOf(file), [renamed, ...others])).toEqual([first.urn]);
    expect(lost(linesOf(file), [{ ...renamed, aliases: [first.urn] }, ...others])).toEqual([]);
  });
});

it("has a reason for each removed URN", () => {
  expect([...gone].filter(([, reason]) => reason.length < 20).map(([urn]) => urn)).toEqual([]);
});
