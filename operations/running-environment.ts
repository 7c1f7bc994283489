/** Defines the interface through which operations act on a deployed environment. */
import type { StackConfig } from "../config/schema/schema";
import type { ClusterStatus, ClusterTarget } from "../model/control-plane/cluster-target";
import type { Plan } from "../model/plan";
import type { ClusterSession, ReconcileDependencies } from "./reconcile/session";

/** A deployed environment, with its configuration, its plan and the connections that the calling command provides. */
export interface RunningEnvironment {
  readonly config: StackConfig;
  readonly plan: Plan;
  readonly target: ClusterTarget;
  readonly dependencies: ReconcileDependencies;
  /**
   * Opens a new session with the cluster. A session's client certificates expire after 15 minutes, so each long step
   * opens its own session.
   */
  session(): Promise<ClusterSession>;
  /** Invokes one of the environment's Lambda functions and returns its response. Rejects if the invocation fails. */
  invoke(name: string, payload?: object): Promise<unknown>;
}

/**
 * Returns the states of the control plane nodes as the reconcile Lambda function sees them, or an empty list if the
 * invocation fails. The Lambda function is asked because it runs inside the VPC. From outside, a broken tunnel to the
 * VPC looks like a dead cluster.
 */
export function readNodeStatesViaLambda(deployed: RunningEnvironment): Promise<ClusterStatus["controlPlanes"]> {
  return deployed.invoke(deployed.plan.reconcile.name, { request: "look" }).then(
    (status) => (status as ClusterStatus).controlPlanes,
    () => [],
  );
}
