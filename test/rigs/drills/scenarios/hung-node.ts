import { TALOS_PORT } from "../../../../operations/talos/client";
import type { Drill } from "../drill";
import { awaitHealing, backdateInstances, skipMinutes } from "../schedule";
import { LabTargetGroup } from "../target-group";

const NODE = "control-plane-b";

export async function run(drill: Drill): Promise<void> {
  const { site } = drill;
  const { lab } = site.cluster;
  const group = new LabTargetGroup(lab.folder, site.cluster.planned.network.api.targets);
  backdateInstances(site, (call) => group.answer(call));

  await lab.hang(NODE);
  drill.say("fault", "control plane node b hangs");
  await awaitHealing(drill, "down b");
  await skipMinutes(drill, 5);
  await awaitHealing(drill, "reboot b");
  await drill.waitForEtcd();
  await awaitHealing(drill, "recovered b");

  // The function runs on the lab's router. With `iif lo`, the rule leaves the traffic between nodes alone.
  const rule = `iif lo to ${site.plan.controlPlane.nodes[1]?.address} ipproto tcp dport ${TALOS_PORT} prohibit`;
  const changeRule = async (verb: "add" | "delete"): Promise<void> => {
    const { code, stderr } = await lab.run("ip", ["rule", verb, ...rule.split(" ")]);
    if (code !== 0) throw new Error(`ip rule ${verb} failed: ${stderr}`);
  };
  await changeRule("add");
  drill.say("fault", "only the function cannot reach b");
  for (const minutes of [5, 10]) {
    await awaitHealing(drill, "waits: the API server of b renews its Lease");
    await skipMinutes(drill, minutes);
  }
  await changeRule("delete");

  await drill.follow("lost-node", "--pause", { show: /^healing/ });
  await lab.kill(NODE);
  await site.account.ec2.stopInstances({ InstanceIds: [site.instances.get(NODE) ?? ""] });
  drill.say("fault", "b is stopped on purpose");
  await skipMinutes(drill, 30);
  await awaitHealing(drill, "waits: paused until");
  await drill.follow("lost-node", "--resume", { show: /^healing/ });
  await awaitHealing(drill, "down b");
  await skipMinutes(drill, 5);
  await awaitHealing(drill, "start b");
  await drill.waitForEtcd();
  await awaitHealing(drill, "recovered b");
}
