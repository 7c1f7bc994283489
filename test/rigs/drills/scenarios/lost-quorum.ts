import type { Drill } from "../drill";

export const pulumi = {};

export async function run(drill: Drill): Promise<void> {
  const { site, writer } = drill;
  await drill.backUp();
  // Without a quorum, the survivor's API server retries in a loop. On AWS, that takes no CPU from the command.
  await site.cluster.lab.limitToOneCore("control-plane-c");
  await drill.pause();
  const saved = writer.count - 1;
  drill.say("fault", "control plane nodes a and b lose power");
  // The operator's ten seconds begin with the fault, not when the lab has cleaned up after the nodes.
  await Promise.all([drill.pause(10), ...["a", "b"].map((one) => site.cluster.lab.kill(`control-plane-${one}`))]);
  // Two members acknowledge a write, so the survivor may lack the last one.
  drill.mayLose = [saved, writer.count];
  await drill.follow("lost-quorum", "rebuild", { show: /^(\[\d|Reading|Done)/ });
  await drill.follow("lost-quorum", "--refresh");
}
