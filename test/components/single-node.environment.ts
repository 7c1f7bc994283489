import * as pulumi from "@pulumi/pulumi";
import { validateAndPlanEnvironment } from "../../cli/lib/environment";
import { computeControlPlaneConfigDigests } from "../../components/nodes/machine-configs";
import { SoleControlPlaneNodeUpdater } from "../../components/run/single-node";
import type { StackConfig } from "../../config/schema/schema";
import { TALOS_VERSIONS } from "../../config/schema/talos-versions";
import type { ClusterStatus } from "../../model/control-plane/cluster-target";
import { readImmutableNodeSettings, type SoleControlPlaneNodeStatus } from "../../model/control-plane/single-node";
import { renderMachineConfig } from "../../model/machine/documents";
import { PLACEHOLDER_SECRETS_BUNDLE } from "../../model/machine/redaction";
import { buildPlan } from "../../model/plan";
import { readUpdatedStack } from "../e2e/released/projects";
import { BASE_STACK_FILES } from "../support/model/change/base-stack-files";
import { listEffectsOfEdits } from "../support/model/change/edited-configs";
import { createFullConfig, planMachinesForConfig } from "../support/model/machine/clusters";

const { config, plan } = validateAndPlanEnvironment(readUpdatedStack("27369fb-init", "dev"));
const { controlPlane, talos, network, encryption } = config;
const STATUS: ClusterStatus = {
  version: 1,
  cluster: "whole",
  settled: true,
  apiReady: true,
  talos: talos.version,
  extraMembers: [],
  controlPlanes: [
    {
      identity: "a",
      state: "voting",
      instance: "i-a",
      configuration: computeControlPlaneConfigDigests(plan.machines)["a"] ?? "",
    },
  ],
};
const UPGRADE = { kubernetes: { ...config.kubernetes, version: "1.36.3" } };
const RESIZE = { controlPlane: { ...controlPlane, instanceType: "m7i.xlarge" } };

let report: SoleControlPlaneNodeStatus;
let afterReboot: Partial<SoleControlPlaneNodeStatus>;
let failing: string | undefined;
let skipBackup: boolean;
let steps: Set<string>;

function answer({ token, inputs }: pulumi.runtime.MockCallArgs): Record<string, unknown> {
  if (token.endsWith("getAmi")) return { id: "ami-old" };
  if (token.endsWith("getInstance")) {
    return {
      ami: "ami-old",
      instanceType: controlPlane.instanceType,
      privateIp: plan.controlPlane.nodes[0]?.address,
      rootBlockDevices: [{ volumeSize: controlPlane.volume.sizeGiB }],
    };
  }
  const { step } = JSON.parse(inputs.input) as { readonly step: string };
  if (step !== "inspect") steps.add(step);
  if (step === failing)
    return { result: JSON.stringify({ ...STATUS, problem: { step, message: "denied", next: "retry" } }) };
  if (step === "apply") report = { ...report, ...afterReboot };
  return { result: JSON.stringify(report) };
}

/** Returns "done", or the error's message. */
async function deploy(changes: Partial<StackConfig>, base: StackConfig = config): Promise<string> {
  let ended = false;
  const outcome = SoleControlPlaneNodeUpdater.open(buildPlan({ ...base, ...changes }), STATUS, {}, skipBackup)
    .then((single) => single?.change(new pulumi.ComponentResource("test:index:Function", "reconcile"), []))
    .then(
      () => "done",
      (error: Error) => error.message,
    )
    .finally(() => {
      ended = true;
    });
  while (!ended) await jest.advanceTimersByTimeAsync(5_000);
  return await outcome;
}

beforeEach(async () => {
  jest.useFakeTimers({ doNotFake: ["nextTick", "setImmediate", "queueMicrotask"] });
  jest.spyOn(pulumi.log, "info").mockResolvedValue();
  const fixed = { "encryption.diskKey": encryption.diskKey, "network.podCidr": network.podCidr };
  report = { configuration: "current", apiReady: true, fixed };
  afterReboot = { configuration: "current" };
  failing = undefined;
  skipBackup = false;
  steps = new Set();
  await pulumi.runtime.setMocks({ call: answer, newResource: ({ name }) => ({ id: name, state: {} }) });
});

afterEach(() => {
  jest.useRealTimers();
  jest.restoreAllMocks();
});

it.each([
  ["no change", {}, "current", []],
  ["a Kubernetes version", UPGRADE, "outdated", ["backup", "apply"]],
  ["a secret, which the digest leaves out", {}, "outdated", ["backup", "apply"]],
  ["an instance type", RESIZE, "current", ["backup"]],
] as const)("takes the steps for %s", async (_, changes, configuration, expected) => {
  report = { ...report, configuration };
  expect(await deploy(changes)).toBe("done");
  expect([...steps]).toEqual(expected);
});

it("restarts the node for logs.talosHandshakes, as the change model predicts", async () => {
  const changes = { logs: { ...config.logs, talosHandshakes: false } };
  report = { ...report, configuration: "outdated" };
  expect(await deploy(changes)).toBe("done");
  expect([...steps]).toEqual(["backup", "apply"]);
  const effects = listEffectsOfEdits({ "logs.talosHandshakes": false }, BASE_STACK_FILES.single);
  expect(effects.filter(({ kind }) => kind === "rejected")).toEqual([]);
  expect(effects.flatMap(({ steps = [] }) => steps)).toContainEqual({
    target: "control-plane",
    name: "control-plane-a",
    action: "restarted",
  });
});

it.each<[string, Partial<StackConfig>]>([
  ["talos.version", { talos: { ...talos, version: "v1.14.2" } }],
  ["talos.image", { talos: { ...talos, image: { id: "ami-new" } } }],
  ["talos.image", { talos: { ...talos, architecture: "arm64", image: { id: "ami-arm64" } } }],
  ["encryption.diskKey", { encryption: { ...encryption, diskKey: "tpm" } }],
  ["network.podCidr", { network: { ...network, podCidr: "10.245.0.0/16" } }],
  ["controlPlane.placement", { account: { ...config.account, zones: [`${config.account.region}b`] } }],
  [
    "controlPlane.volume.sizeGiB",
    { controlPlane: { ...controlPlane, volume: { ...controlPlane.volume, sizeGiB: 10 } } },
  ],
])("rejects a change of %s at the start", async (key, changes) => {
  expect(await deploy(changes)).toContain(`nothing was changed:\n  palisade:${key}: the change`);
  expect([...steps]).toEqual([]);
});

it("changes nothing without a backup, unless told to", async () => {
  const { backups: _, ...without } = config;
  expect(await deploy(UPGRADE, without)).toContain("nothing was changed:\n  palisade:backups");
  failing = "backup";
  expect(await deploy(UPGRADE)).toMatch(/backup failed .* denied/);
  expect([...steps]).toEqual(["backup"]);
  skipBackup = true;
  expect(await deploy(UPGRADE)).toBe("done");
  report = { ...report, configuration: "unknown" };
  expect(await deploy(RESIZE)).toBe("done");
  expect(await deploy(UPGRADE)).toContain("was not changed: Talos does not answer");
});

it.each([{ apiReady: false }, { configuration: "outdated" }] as const)(
  "fails if the node stays at %j",
  async (state) => {
    afterReboot = state;
    expect(await deploy(UPGRADE)).toContain("did not come back");
  },
);

it.each(TALOS_VERSIONS)("reads the fixed settings from a configuration of Talos $contract", ({ contract }) => {
  const {
    cluster,
    controlPlanes: [node],
  } = planMachinesForConfig(createFullConfig(contract));
  if (node === undefined) throw new Error("no control plane node");
  for (const diskKey of ["tpm", "node-id"] as const) {
    expect(
      readImmutableNodeSettings(renderMachineConfig({ ...cluster, diskKey }, node, PLACEHOLDER_SECRETS_BUNDLE)),
    ).toEqual({
      "encryption.diskKey": diskKey,
      "network.podCidr": cluster.podCidr,
      "network.serviceCidr": cluster.serviceCidr,
    });
  }
});
