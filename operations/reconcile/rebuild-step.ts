/** The parts of a rebuild that touch nodes in maintenance mode, which only the function reaches. None of them starts etcd. */
import type { ClusterStatus, ClusterTarget } from "../../model/control-plane/cluster-target";
import { StepError } from "../step-error";
import { AwsCloud } from "./aws-cloud";
import { clusterStatusOf } from "./cluster-status";
import { observe } from "./observe";
import { reconcile } from "./reconcile";
import { type Dependencies, Session } from "./session";
import { Steps } from "./steps";

/** `configure` configures one node although there is no quorum, unless one is configured. `join` brings in the others. */
export type RebuildStep = "look" | "configure" | "join";

/** The marker's bucket may be what was lost. A marker that exists only keeps an empty etcd from being started. */
export class CloudAssumingMarker extends AwsCloud {
  override async record(key: string): Promise<string | undefined> {
    return key.endsWith(".lives.json") ? "" : await super.record(key);
  }
}

export async function takeRebuildStep(
  step: RebuildStep,
  target: ClusterTarget,
  given: Dependencies,
): Promise<ClusterStatus> {
  const dependencies = { ...given, cloud: new CloudAssumingMarker(target) };
  if (step === "join") return await reconcile(target, dependencies, 10);
  const session = await Session.open(target, dependencies);
  const seen = await observe(session);
  const node = seen.nodes.find(({ talos }) => talos === "waiting");
  if (step === "configure" && node !== undefined && !seen.nodes.some(({ talos }) => talos === "configured")) {
    try {
      await new Steps(session, seen).take({ do: "configure", node });
    } catch (error) {
      if (error instanceof StepError && error.when === "early") return clusterStatusOf(seen, error);
      throw error;
    }
  }
  return clusterStatusOf(seen);
}
