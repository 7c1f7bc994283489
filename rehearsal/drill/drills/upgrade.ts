import { guardOf } from "../../../model/replacement-guard";
import { isBack } from "../../../model/upgrade";
import { freeAddress, prefixOf } from "../../lab/planned-cluster";
import { until } from "../../lab/until";
import type { Drill } from "../drill";
import type { Site } from "../site";

const WORKER = "worker-general";

export async function run(drill: Drill): Promise<void> {
  const { site } = drill;
  drill.step("changes every machine configuration, and runs pulumi up (simulated: the lab replaces the instances)");
  await site.configure({ "access.adminCidrs": [...site.plan.facts.adminCidrs, "10.200.77.0/24"] });
  const identities = site.plan.controlPlane.nodes.map(({ identity }) => identity);
  const { held, reason } = guardOf(await site.reconcile(), identities);
  if (held.size > 0) throw new Error(reason);
  for (const identity of identities) {
    await site.launch(`control-plane-${identity}`);
    drill.say("cluster", `control plane ${identity} is replaced`);
    await site.reconcile((status) => isBack(status, identity));
    drill.say("cluster", `${identity} votes, and its API server is ready`);
  }
  const address = `${freeAddress(site.plan, "worker", 1)}/${prefixOf(site.plan, "worker")}`;
  await sendHook(site, "LAUNCHING", await site.launch(WORKER, { name: "worker-new", address }));
  drill.say("function", "the new worker is Ready, and its group counts it");
  await sendHook(site, "TERMINATING", site.instances.get(WORKER) ?? "");
  await site.terminate(WORKER);
  drill.say("function", "the old worker is drained, and its group terminates it");
  await drill.waitForEtcd();
}

/** Sends the event of a lifecycle hook until the function completes it. */
async function sendHook(site: Site, transition: string, EC2InstanceId: string): Promise<void> {
  const detail = { EC2InstanceId, LifecycleTransition: `autoscaling:EC2_INSTANCE_${transition}` };
  if (transition === "TERMINATING") site.leaving.push(EC2InstanceId);
  const isContinued = async () => {
    await site.call("reconcile", { source: "aws.autoscaling", detail });
    return site.scaling.some((call) => call.includes(EC2InstanceId));
  };
  if (!(await until(isContinued, 300))) throw new Error(`the group still waits for ${EC2InstanceId}`);
}
