/** examples/load-balancer as a project of its own, and as the standby that `init` derives from it, at every stage. */
import { execFileSync } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseDocument } from "yaml";
import type { PolicySummary } from "../../../cli/evaluate/evaluation";
import { copyExampleProject, PALISADE_NODE_ARGS } from "../../../dev/example-project";
import { isInPalisadeComponent } from "../../../model/deploy-role/team-permissions";
import { getResourceNameFromUrn, type StateResource } from "../../../model/state";
import { parseExportedState } from "../../../operations/state";

const project = copyExampleProject("load-balancer");
afterAll(() => rmSync(project, { recursive: true }));

/** Throws if the command fails. */
function run(...words: readonly string[]): string {
  return execFileSync(process.execPath, [...PALISADE_NODE_ARGS, ...words], {
    cwd: project,
    encoding: "utf8",
    stdio: "pipe",
  });
}

/** Returns the program's own resources, in a stack that passes the policies. */
function preview(environment: string): readonly StateResource[] {
  const { rules } = JSON.parse(run("preview", environment, "--json")) as { readonly rules: readonly PolicySummary[] };
  // The one advisory policy that needs a custom AMI.
  expect(rules.filter(({ outcome }) => outcome === "fail").map(({ policy }) => policy)).toEqual([
    "volume-keys-must-not-follow-from-the-node",
  ]);
  const text = readFileSync(join(project, ".palisade", environment, "state.json"), "utf8");
  const { resources = [] } = parseExportedState(text, "state.json").deployment;
  return resources.filter(({ urn }) => !isInPalisadeComponent(urn));
}

function summarize(resources: readonly StateResource[]): object {
  const select = (type: string): readonly StateResource[] => resources.filter((one) => one.type.endsWith(`:${type}`));
  const records = select("Record").map(({ urn, inputs, retainOnDelete }) => [
    getResourceNameFromUrn(urn),
    { overwrites: inputs?.["allowOverwrite"], isRetained: retainOnDelete === true },
  ]);
  return {
    records: Object.fromEntries(records),
    protectedBalancers: select("LoadBalancer").filter(({ inputs }) => inputs?.["enableDeletionProtection"]).length,
    buckets: select("Bucket").map(({ inputs }) => inputs?.["bucket"]),
  };
}

const VALIDATION = { "shop-validation": { overwrites: true, isRetained: true } };

test("the primary passes the policies, and overwrites nobody's name", () => {
  expect(summarize(preview("staging"))).toEqual({
    records: { ...VALIDATION, shop: { overwrites: false, isRetained: false } },
    protectedBalancers: 2,
    buckets: ["palisade-staging-shop-111122223333-eu-central-1"],
  });
});

test("each load balancer has an alarm on its targets, which may publish to Palisade's topic", () => {
  const alarms = preview("staging").filter(({ type }) => type.endsWith(":MetricAlarm"));
  const expected = (name: string, namespace: string) =>
    expect.objectContaining({
      name: `palisade-staging-${name}-targets`,
      namespace,
      dimensions: { LoadBalancer: expect.any(String), TargetGroup: expect.stringMatching(/^targetgroup\//) },
      alarmActions: [expect.stringContaining(":sns:")],
    });
  expect(alarms.map(({ inputs }) => inputs)).toEqual(
    expect.arrayContaining([expected("shop", "AWS/ApplicationELB"), expected("stock", "AWS/NetworkELB")]),
  );
});

test("the preview warns of a load balancer's pool that can have no node", () => {
  const file = join(project, "Pulumi.staging.yaml");
  const text = readFileSync(file, "utf8");
  writeFileSync(file, text.replace(/min: \d+/, "min: 0"));
  const output = run("preview", "staging").replaceAll(/\s+/g, " ");
  writeFileSync(file, text);
  expect(output).toContain("lets the pool of the load balancer shop scale to no nodes");
});

describe("its standby", () => {
  const file = join(project, "Pulumi.staging2.yaml");
  const bucket = "palisade-staging2-shop-111122223333-eu-west-1";
  const inFailover = { records: VALIDATION, protectedBalancers: 2, buckets: [bucket] };
  beforeAll(() => run("init", "staging2", "--standby-of", "staging", "--offline", "--yes"));

  test("gets the permissions for its own resources", () => {
    const text = readFileSync(file, "utf8");
    for (const arn of [`:::${bucket}/*`, ":eu-west-1:111122223333:loadbalancer/app/palisade-staging2-shop/*"])
      expect(text).toContain(arn);
    expect(text).not.toContain("palisade-staging-");
  });

  test.each([
    ["waiting", "leaves the name with the primary", inFailover],
    ["rehearsal", "writes no record, and can be deleted", { records: {}, protectedBalancers: 0, buckets: [] }],
    ["workloads", "still leaves the name with the primary", inFailover],
    [
      "active",
      "takes the name",
      { ...inFailover, records: { ...VALIDATION, shop: { overwrites: true, isRetained: false } } },
    ],
  ])("passes at the stage %s, and %s", (stage, _, expected) => {
    const document = parseDocument(readFileSync(file, "utf8"));
    document.setIn(["config", "palisade:standby", "stage"], stage);
    writeFileSync(file, String(document));
    expect(summarize(preview("staging2"))).toEqual(expected);
  });
});
