import { until } from "../../lab/until";
import type { Drill } from "../drill";
import { backdateInstances, runHealthSchedule, skipMinutes } from "../schedule";
import { LabTargetGroup } from "../target-group";

const NODE = "control-plane-b";

export async function run(drill: Drill): Promise<void> {
  const { site } = drill;
  const { lab } = site.cluster;
  const awaitHealing = async (expected: string): Promise<void> => {
    const hasHappened = async (): Promise<boolean> => (await runHealthSchedule(drill)).healing === expected;
    if (!(await until(hasHappened, 90, 10))) throw new Error(`healing did not log "${expected}"`);
  };
  const group = new LabTargetGroup(lab.folder, site.cluster.planned.network.api.targets);
  backdateInstances(site, (call) => group.answer(call));

  await lab.hang(NODE);
  drill.say("fault", "control plane node b hangs");
  await awaitHealing("down b");
  await skipMinutes(drill, 5);
  await awaitHealing("reboot b");
  await drill.waitForEtcd();
  await awaitHealing("recovered b");

  await lab.kill(NODE);
  await site.account.ec2.stopInstances({ InstanceIds: [site.instances.get(NODE) ?? ""] });
  drill.say("fault", "b is stopped, and from now on hangs whenever it boots from this disk");
  await awaitHealing("down b");
  await skipMinutes(drill, 5);
  for (const repair of ["start b", "reboot b"]) {
    await awaitHealing(repair);
    await lab.hang(NODE);
    await skipMinutes(drill, 10);
  }
  await awaitHealing("reimage b");
  await drill.waitForEtcd();
  await awaitHealing("recovered b");
}
