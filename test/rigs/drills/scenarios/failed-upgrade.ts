import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { parseClusterStatus } from "../../../../model/control-plane/cluster-target";
import { PREVIOUS_KUBERNETES } from "../../lab/images";
import { KUBERNETES } from "../../lab/programs";
import { type Drill, UP } from "../drill";
import { HOME_REGION } from "../runbook";
import { backdateInstances } from "../schedule";
import type { Settings, Site } from "../site";

const BROKEN = "ami-0123456789abcdef1";
const FIRST = "control-plane-a";

export const settings = {
  "account.zones": [`${HOME_REGION}a`, `${HOME_REGION}b`, `${HOME_REGION}c`],
  "controlPlane.count": 5,
  "kubernetes.version": PREVIOUS_KUBERNETES.slice(1),
};
export const pulumi = {};

export async function run(drill: Drill): Promise<void> {
  const { site, project } = drill;
  project.fleet.brokenImages.add(BROKEN);
  backdateInstances(site);
  drill.say("clock", "the five minutes that a new instance has to boot are skipped");
  drill.step("sets a new Kubernetes version and an AMI that doesn't boot, and runs up");
  await failAndRevert(drill, {
    change: { "talos.image": { id: BROKEN }, "kubernetes.version": KUBERNETES.slice(1) },
    revert: { "talos.image": site.plan.controlPlane.image, "kubernetes.version": settings["kubernetes.version"] },
    error: /Talos does not answer/,
    state: "booting",
  });
}

interface BadChange {
  readonly change: Settings;
  readonly revert: Settings;
  readonly error: RegExp;
  /** Of the first node after the failure. */
  readonly state: string;
}

/** The change and its retry fail and cost only the first node, which the revert repairs. */
export async function failAndRevert(drill: Drill, { change, revert, error, state }: BadChange): Promise<void> {
  const { site, project } = drill;
  const voters = site.plan.controlPlane.nodes.map(() => "voting");
  const first = site.instances.get(FIRST);
  const configurations = await readConfigurations(site);
  // All nodes except the first, and the workers' Auto Scaling groups.
  const describeOthers = () => ({
    instances: [...site.instances].filter(([name]) => name !== FIRST),
    launches: Object.fromEntries([...project.fleet.launches].filter(([name]) => name !== FIRST)),
  });
  const others = describeOthers();
  const checkOthers = async (): Promise<void> => {
    // Not deepEqual, which would print user data and configurations.
    assert.ok(isDeepStrictEqual(describeOthers(), others), "another node or a launch template has changed");
    const stored = await readConfigurations(site);
    assert.ok(isDeepStrictEqual(stored.slice(1), configurations.slice(1)), "another stored configuration has changed");
  };
  const checkFailure = async (): Promise<void> => {
    assert.notEqual(site.instances.get(FIRST), first);
    assert.deepEqual(await readStates(site), [state, ...voters.slice(1)]);
    await checkOthers();
    drill.say("cluster", "the others vote, and they and the workers keep their instances, AMIs and configurations");
  };

  project.configure(change);
  assert.match(await drill.execute(`! ${UP}`, { show: /^ *error: .*control plane/ }), error);
  await checkFailure();

  drill.step("runs up again");
  const retry = await drill.execute(`! ${UP}`, { show: /not fully deployed|keeps its earlier/ });
  assert.match(retry, /not fully deployed.*control plane node b keeps its earlier/s);
  assert.match(retry, /control plane node a: is still down/);
  await checkFailure();

  site.fault = undefined;
  drill.step("reverts the stack file, and runs up");
  project.configure(revert);
  assert.doesNotMatch(await drill.execute(UP), /node a: is still down/);
  assert.deepEqual(await readStates(site), voters);
  await checkOthers();
  assert.ok((await readConfigurations(site))[0] === configurations[0], "a does not have its old configuration");
  drill.say("cluster", "all nodes vote and have a ready API server. Only a was ever replaced");
}

function readConfigurations({ account, plan }: Site): Promise<readonly (string | undefined)[]> {
  return Promise.all(Object.values(plan.secrets.machineConfigs).map(({ namePrefix }) => account.read(namePrefix)));
}

async function readStates(site: Site): Promise<readonly string[]> {
  const { answer } = await site.call("reconcile", { request: "look" });
  return parseClusterStatus(JSON.stringify(answer)).controlPlanes.map(({ state, apiDown }) =>
    apiDown ? "without an API server" : state,
  );
}
