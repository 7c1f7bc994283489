import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { parseClusterStatus } from "../../../../model/control-plane/cluster-target";
import { PREVIOUS_KUBERNETES } from "../../lab/images";
import { KUBERNETES } from "../../lab/programs";
import { type Drill, UP } from "../drill";
import { backdateInstances } from "../schedule";
import type { Site } from "../site";

const BROKEN = "ami-0123456789abcdef1";
const FIRST = "control-plane-a";

export const settings = {
  "account.zones": ["eu-central-1a", "eu-central-1b", "eu-central-1c"],
  "controlPlane.count": 5,
  "kubernetes.version": PREVIOUS_KUBERNETES.slice(1),
};
export const pulumi = {};

export async function run(drill: Drill): Promise<void> {
  const { site, project } = drill;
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
    assert.equal(project.fleet.launches.get(FIRST)?.ami, BROKEN);
    assert.deepEqual(await readStates(site), ["booting", "voting", "voting", "voting", "voting"]);
    await checkOthers();
    drill.say("cluster", "b to e vote, and they and the workers keep their instances, AMIs and configurations");
  };

  project.fleet.brokenImages.add(BROKEN);
  project.configure({ "talos.image": { id: BROKEN }, "kubernetes.version": KUBERNETES.slice(1) });
  backdateInstances(site);
  drill.say("clock", "the five minutes that a new instance has to boot are skipped");
  drill.step("sets a new Kubernetes version and an AMI that doesn't boot, and runs up");
  assert.match(await drill.execute(`! ${UP}`, { show: /^ *error: .*control plane/ }), /Talos does not answer/);
  await checkFailure();

  drill.step("runs up again");
  const retry = await drill.execute(UP, { show: /^ *warning: .*control plane/ });
  assert.match(retry, /not changed in this run.*control plane node a: is still down/s);
  await checkFailure();

  site.fault = undefined;
  drill.step("reverts the stack file, and runs up");
  project.configure({
    "talos.image": site.plan.controlPlane.image,
    "kubernetes.version": settings["kubernetes.version"],
  });
  await drill.execute(UP);
  assert.deepEqual(await readStates(site), Array(5).fill("voting"));
  await checkOthers();
  assert.ok((await readConfigurations(site))[0] === configurations[0], "a does not have its old configuration");
  drill.say("cluster", "all five vote and have a ready API server. Only a was ever replaced");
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
