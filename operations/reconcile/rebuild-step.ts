/**
 * Runs the steps of a cluster rebuild that touch nodes in maintenance mode, which only the reconcile Lambda function
 * can reach. None of these steps bootstraps etcd.
 */
import { byRelease, type ClusterStatus, type ClusterTarget } from "../../model/control-plane/cluster-target";
import { readContract } from "../../model/machine/contract";
import { StepError } from "../step-error";
import { AwsCloud } from "./aws-cloud";
import { clusterStatusOf } from "./cluster-status";
import type { NodeObservation, Observation } from "./observation";
import { observe } from "./observe";
import { reconcile } from "./reconcile";
import { type Dependencies, Session } from "./session";
import { Steps } from "./steps";

/**
 * A step that the `rebuild` command requests from the reconcile Lambda function.
 *
 * - `look` only reports the cluster's status.
 * - `configure` configures one node although etcd has no quorum, unless a node is already configured.
 * - `join` brings the other nodes into the cluster.
 */
export type RebuildStep = "look" | "configure" | "join";

/**
 * An `AwsCloud` that reports the marker of an existing cluster (`<cluster>.lives.json`) as present without reading S3,
 * because the marker's bucket may be what was lost. Assuming the marker is safe, because its only effect is to keep an
 * empty etcd from being started.
 */
export class CloudAssumingMarker extends AwsCloud {
  override async record(key: string): Promise<string | undefined> {
    return key.endsWith(".lives.json") ? "" : await super.record(key);
  }
}

/** Runs one step of a cluster rebuild, and returns the cluster's status. */
export async function takeRebuildStep(
  step: RebuildStep,
  target: ClusterTarget,
  given: Dependencies,
): Promise<ClusterStatus> {
  const dependencies = { ...given, cloud: new CloudAssumingMarker(target) };
  if (step === "join") return await reconcile(target, dependencies, 10);
  const session = await Session.open(target, dependencies);
  const seen = await observe(session);
  if (step !== "configure" || seen.nodes.some(({ talos }) => talos === "configured")) return clusterStatusOf(seen);
  const node = await selectFirstMember(session, seen);
  try {
    if (node !== undefined) await new Steps(session, seen).take({ do: "configure", node });
  } catch (error) {
    if (error instanceof StepError && error.when === "early") return clusterStatusOf(seen, error);
    throw error;
  }
  return clusterStatusOf(seen);
}

/**
 * Selects the node in maintenance mode on which a rebuild starts etcd. After a stalled upgrade, etcd must start in the
 * oldest version, which all other nodes can join. Among the nodes with that version, the last one is selected, because
 * a rolling update begins with the first node, which may have a configuration that doesn't work.
 */
export async function selectFirstMember(
  session: Pick<Session, "configuration">,
  { nodes }: Observation,
): Promise<NodeObservation | undefined> {
  const usable = nodes.filter(({ instance }) => instance?.isRunning === true && instance.isIsolated !== true);
  if (!usable.some(({ talos }) => talos === "waiting")) return undefined;
  const contracts = await Promise.all(usable.map(({ target }) => session.configuration(target).then(readContract)));
  const [oldest] = contracts.toSorted(byRelease);
  return usable.findLast(({ talos }, index) => talos === "waiting" && contracts[index] === oldest);
}
