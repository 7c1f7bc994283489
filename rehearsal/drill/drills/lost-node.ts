import type { Drill } from "../drill";

export async function run(drill: Drill): Promise<void> {
  await drill.site.terminate("control-plane-a");
  drill.say("fault", "control plane node a is gone with its disk");
  await drill.pause(10);
  drill.step("pulumi up --refresh (simulated: the lab starts the instance)");
  await drill.site.launch("control-plane-a");
  await drill.waitForEtcd();
  await drill.follow("lost-node", "--look");
}
