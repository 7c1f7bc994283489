/** The real engine deploys a waiting standby without the program's own resources, and deletes only dropped access. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { deleteDroppedAccess } from "../../../cli/commands/up/dropped-access";
import { readPulumiEventLog } from "../../../cli/lib/last-run";
import { formatShellCommand } from "../../../cli/lib/terminal";
import type { StackFile } from "../../../config/read/stack-file";
import { formatAwaitingFailoverMessage, isAwaitingFailover } from "../../../model/standby";
import { getResourceNameFromUrn } from "../../../model/state";
import type { EngineRun, EngineStack } from "../../rigs/engine/engine-stack";
import type { CloudResource } from "../../rigs/mock-cloud/cloud";
import { changeStackFileSection } from "../../support/stack/changed-settings";
import { readUpdatedStack } from "../released/projects";
import { onEngine, removeStacks, succeeded } from "./engine-run";

const PROGRAM = `import { ApplicationNamespace, deploy } from "./program/deploy";

export = async () => {
  const cluster = await deploy();
  new ApplicationNamespace("shop", { cluster });
  return cluster.outputs;
};
`;
let stack: EngineStack;

const SIGN_ON = { issuerUrl: "https://login.example.com", clientId: "kubernetes" };
const SPARE_NETWORK = "198.51.100.0/24";

function atStage(stage: string): StackFile {
  const stackFile = changeStackFileSection(readUpdatedStack("27369fb-init", "dev"), "standby", { of: "prod", stage });
  return changeStackFileSection(stackFile, "access", { singleSignOn: SIGN_ON });
}

/** Returns a waiting standby with a role, a destination and a worker pool more than `atStage`. */
function addSpareParts(): StackFile {
  const singleSignOn = { ...SIGN_ON, tunnel: ["arn:aws:iam::111122223333:role/developers"] };
  const destinations = [{ name: "partner", cidrs: [SPARE_NETWORK], ports: [8883], reason: "Orders" }];
  const withAccess = changeStackFileSection(atStage("waiting"), "access", { singleSignOn });
  const { values, ...rest } = changeStackFileSection(withAccess, "network", { destinations });
  const [pool] = JSON.parse(values["palisade:workers"] ?? "");
  return { ...rest, values: { ...values, "palisade:workers": JSON.stringify([pool, { ...pool, name: "spare" }]) } };
}

const hasResource = (name: RegExp): boolean => stack.cloud().resources.some(({ urn }) => name.test(urn));

function expectWaiting({ log, succeeded }: EngineRun): void {
  const errors = log.errors.filter((error) => !/update failed/.test(error));
  expect([succeeded, errors]).toEqual([false, [expect.stringContaining(formatAwaitingFailoverMessage("dev"))]]);
}

beforeAll(async () => {
  ({ stack } = await onEngine(addSpareParts()));
  writeFileSync(join(stack.folder, "project/index.ts"), PROGRAM);
});
afterAll(removeStacks);

it("deploys the cluster and its add-ons, and nothing of the program's own", async () => {
  expectWaiting(await stack.up({ policies: false }));
  expect([/Release::add-ons-cilium$/, /StorageClass::/, /ApplicationNamespace/].map(hasResource)).toEqual([
    true,
    true,
    false,
  ]);
});

describe("up --refresh, after the stack file has dropped parts", () => {
  const listAuditLogs = () =>
    stack.cloud().resources.filter(({ urn }) => urn.endsWith("::log-groups-kubernetes-audit"));
  let registeredUrns: ReadonlySet<string>;

  async function finishUp(isStep: boolean): Promise<{ readonly code: number; readonly printed: string }> {
    const write = jest.spyOn(process.stderr, "write").mockReturnValue(true);
    const run = async (args: readonly string[]): Promise<number> => {
      const { succeeded, printed } = await stack.runPulumi(formatShellCommand(["pulumi", ...args]));
      process.stderr.write(printed);
      return succeeded ? 0 : 1;
    };
    const cli = { exportState: async () => stack.exported(), run };
    const code = await deleteDroppedAccess(cli, { environment: "dev", registeredUrns, isStep });
    const printed = write.mock.calls.join("").replaceAll(/\s+/g, " ");
    write.mockRestore();
    return { code, printed };
  }

  beforeAll(async () => {
    for (const group of listAuditLogs()) {
      const raise = (values: typeof group.inputs) => ({ ...values, retentionInDays: 365 });
      stack.cloud().put({ ...group, inputs: raise(group.inputs), outputs: raise(group.outputs) });
    }
    await stack.configure(atStage("waiting"));
    const log = join(stack.folder, "events.json");
    const variables = "PULUMI_DEBUG_COMMANDS=true PULUMI_SKIP_CHECKPOINTS=true PALISADE_ACCEPT_CHANGES=policies";
    await stack.runPulumi(`${variables} pulumi up --refresh --skip-preview --event-log ${log}`);
    const events = await readPulumiEventLog(log);
    const messages = events.errors.map(({ message }) => message);
    if (!isAwaitingFailover("dev", messages)) throw new Error(`the run failed: ${messages.join("\n")}`);
    ({ registeredUrns } = events);
  });

  it("keeps a log retention that somebody has raised", () => {
    expect(listAuditLogs().map(({ outputs }) => outputs["retentionInDays"])).toEqual([365]);
  });

  it("only warns in a failover", async () => {
    const before = stack.exported();
    expect(await finishUp(true)).toEqual({ code: 0, printed: expect.stringMatching(/^Warning: .* they stay until/) });
    expect(stack.exported()).toEqual(before);
  });

  it("deletes the dropped access rules and roles, and nothing else", async () => {
    const before = stack.cloud().resources;
    const { code, printed } = await finishUp(false);
    expect([code, printed]).toEqual([0, expect.not.stringContaining("Warning: ")]);
    const after = new Set(stack.cloud().resources.map(({ urn }) => urn));
    const gone = before.filter(({ urn }) => !after.has(urn)).map(({ urn }) => getResourceNameFromUrn(urn));
    expect(gone.sort()).toEqual([
      "add-ons-team-isolation-other-namespaces-reach-no-destination",
      "network-acls-public-egress-tcp-198-51-100-0-24-8883",
      "network-acls-worker-egress-tcp-198-51-100-0-24-8883",
      "roles-sso-tunnel",
      "roles-sso-tunnel-tunnel",
      "security-groups-worker-egress-tcp-8883-198-51-100-0-24",
    ]);
    const rules = stack.cloud().resources.filter(({ type }) => type.endsWith("Rule"));
    expect(JSON.stringify(rules)).not.toContain(SPARE_NETWORK);
    expect(hasResource(/autoscaling\/group:Group::.*spare/)).toBe(true);
    expect(await finishUp(false)).toEqual({ code: 0, printed: "" });
  });

  it("deletes the old copy of a replaced rule, and a dropped binding on which the dropped pool depends", async () => {
    const exported = stack.exported();
    const { resources = [] } = exported.deployment;
    const cloud = stack.cloud();
    const rule = cloud.resources.find(({ type }) => type.endsWith(":SecurityGroupIngressRule")) as CloudResource;
    const model = cloud.resources.find(({ urn }) => /ClusterRoleBinding::.*-sre$/.test(urn)) as CloudResource;
    const binding = { ...model, urn: `${model.urn}-dropped`, id: `${model.id}-dropped` };
    cloud.put(binding);
    cloud.put({ ...rule, id: "sgr-old" });
    const edited = resources.flatMap((one) => {
      if (one.urn === rule.urn) return [one, { ...one, id: "sgr-old", delete: true }];
      if (one.urn === model.urn) return [one, { ...one, urn: binding.urn, id: binding.id }];
      return /group:Group::.*spare/.test(one.urn) ? { ...one, dependencies: [binding.urn] } : one;
    });
    await stack.import({ ...exported, deployment: { ...exported.deployment, resources: edited } });
    expect(await finishUp(false)).toMatchObject({ code: 0 });
    const after = stack.cloud().resources;
    const gone = cloud.resources.filter(({ urn, id }) => !after.some((one) => one.urn === urn && one.id === id));
    expect(new Set(gone.map(({ id }) => id))).toEqual(new Set([binding.id, "sgr-old"]));
  });
});

it("keeps no old bastion after a new AMI, and replaces nothing else", async () => {
  const before = stack.cloud().resources;
  const bastion = { image: { id: "ami-0123456789abcdef0" } };
  await stack.configure(changeStackFileSection(atStage("waiting"), "access", { bastion }));
  expectWaiting(await stack.up({ policies: false }));
  const after = stack.cloud().resources;
  const gone = before.filter(({ id }) => !after.some((other) => other.id === id));
  const bastions = before.filter(({ urn }) => /Instance::bastion/.test(urn));
  expect(bastions).not.toEqual([]);
  expect(gone.map(({ urn }) => urn)).toEqual(bastions.map(({ urn }) => urn));
  expect(after).toHaveLength(before.length);
});

it("deploys the rest at the next stage, and keeps it if the stage is set back", async () => {
  await stack.configure(atStage("workloads"));
  succeeded(await stack.up({ policies: false }));
  await stack.configure(atStage("waiting"));
  expectWaiting(await stack.up({ policies: false }));
  expect(hasResource(/ApplicationNamespace/)).toBe(true);
});
