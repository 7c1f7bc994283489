/** A deployed environment, as operations see it. The caller provides the connections. */
import type { StackConfig } from "../config/schema/schema";
import type { ClusterStatus, ClusterTarget } from "../model/control-plane/cluster-target";
import type { Plan } from "../model/plan";
import type { Dependencies, Session } from "./reconcile/session";

export interface Deployed {
  readonly config: StackConfig;
  readonly plan: Plan;
  readonly target: ClusterTarget;
  readonly dependencies: Dependencies;
  /** A session's certificates last a quarter of an hour, so each long step opens its own. */
  session(): Promise<Session>;
  /** Calls one of its Lambda functions. Rejects if that fails. */
  invoke(name: string, payload?: object): Promise<unknown>;
}

/** From here, a broken tunnel looks like a dead cluster. This asks the function, which is inside the network. Empty if it fails. */
export function seenFromInside(deployed: Deployed): Promise<ClusterStatus["controlPlanes"]> {
  return deployed.invoke(deployed.plan.reconcile.name, { request: "look" }).then(
    (status) => (status as ClusterStatus).controlPlanes,
    () => [],
  );
}
