import assert from "node:assert/strict";
import type { Drill } from "../drill";
import { HOME_REGION } from "../runbook";

const ZONE = `${HOME_REGION}a`;

export const settings = { "account.zones": [ZONE, `${HOME_REGION}b`, `${HOME_REGION}c`] };
export const pulumi = { "application:version": "old" };

export async function run(drill: Drill): Promise<void> {
  const { project } = drill;
  await project.fleet.loseZone(ZONE);
  drill.say("fault", `${ZONE} is gone, with control plane node a and the only worker`);
  await drill.follow("lost-zone", ["kubeconfig", "get nodes"]);
  await drill.follow("lost-zone", "delete nodes", { fill: { ZONE } });
  await drill.follow("lost-zone", "config set", { fill: { ZONE } });
  drill.say("team", "commits a new version of its application");
  project.configure({ "application:version": "new" });
  await drill.follow("lost-zone", "palisade up");
  await drill.execute("kubectl -n kube-system rollout status daemonset/agent --timeout=3m");
  const pods = await drill.execute("kubectl -n kube-system get pods -l app=agent,version=new");
  assert.equal(pods.match(/Running/g)?.length, 3, pods);
  drill.say("cluster", "the new version runs on b, c and the new worker");
}
