/**
 * Other bytes in user data or in a configuration's digest replace the nodes of every user. They may change only with the
 * documents' meaning, and not with the order of keys or the version of the YAML or gzip library.
 */
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { validateAndPlanEnvironment } from "../../../cli/lib/environment";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { computeControlPlaneConfigDigests } from "../../../components/nodes/machine-configs";
import { buildMachineConfigDocuments } from "../../../model/machine/documents";
import { PLACEHOLDER_SECRETS_BUNDLE } from "../../../model/machine/redaction";
import { buildPlan } from "../../../model/plan";
import { encodeUserData, renderCanonicalDocuments } from "../../../model/user-data";
import { EARLIER_STACKS, readUpdatedStack, SUPPORTED_STACKS } from "../../e2e/released/projects";

interface Trigger {
  readonly meaning: string;
  readonly bytes: string | undefined;
}

const FILE = join(PALISADE_ROOT, "test", "golden", "replacement-triggers.yaml");

function digest(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 16);
}

function digestMeaning(documents: readonly object[]): string {
  const sortKeys = (_: string, value: unknown): unknown =>
    typeof value === "object" && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)))
      : value;
  return digest(JSON.stringify(documents, sortKeys));
}

function describeUserData(documents: readonly object[]): Trigger {
  return {
    meaning: digestMeaning(documents),
    bytes: digest(encodeUserData(renderCanonicalDocuments(documents), "test")),
  };
}

function listTriggers(): Readonly<Record<string, Trigger>> {
  const triggers: Record<string, Trigger> = {};
  for (const [project, environment] of [...EARLIER_STACKS, ...SUPPORTED_STACKS]) {
    const { machines, bootFirewall } = buildPlan(
      validateAndPlanEnvironment(readUpdatedStack(project, environment)).config,
    );
    const stack = `${project}/${environment}`;
    const digests = computeControlPlaneConfigDigests(machines);
    triggers[`${stack}/boot-firewall`] = describeUserData(bootFirewall);
    for (const node of machines.workers) {
      triggers[`${stack}/${node.name}`] = describeUserData(
        buildMachineConfigDocuments(machines.cluster, node, PLACEHOLDER_SECRETS_BUNDLE),
      );
    }
    for (const node of machines.controlPlanes.slice(0, 1)) {
      const meaning = digestMeaning(buildMachineConfigDocuments(machines.cluster, node, PLACEHOLDER_SECRETS_BUNDLE));
      triggers[`${stack}/${node.name}`] = { meaning, bytes: digests[node.identity] };
    }
  }
  return triggers;
}

test("only a change of meaning replaces the nodes of released stack files", () => {
  const recorded = parse(readFileSync(FILE, "utf8")) as Readonly<Record<string, Trigger>>;
  const triggers = listTriggers();
  const replacedForNothing = Object.entries(triggers).filter(
    ([name, { meaning, bytes }]) => recorded[name]?.meaning === meaning && recorded[name].bytes !== bytes,
  );
  // UPDATE_GOLDEN doesn't accept these: keep the encoding, and the version of the gzip library.
  expect(replacedForNothing).toEqual([]);
  if (process.env["UPDATE_GOLDEN"] === "1" && process.env["CI"] === undefined) {
    writeFileSync(FILE, `# A change here replaces nodes: say so in CHANGELOG.md.\n${stringify(triggers)}`);
  } else {
    expect(triggers).toEqual(recorded);
  }
});
