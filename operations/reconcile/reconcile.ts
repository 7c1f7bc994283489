/**
 * Runs the reconcile loop, which observes, decides and acts until the control plane matches the plan or time runs out.
 */

import type { ClusterStatus, ClusterTarget } from "../../model/control-plane/cluster-target";
import { StepError } from "../step-error";
import { updateBootstrapManifests } from "./bootstrap-manifests";
import { clusterStatusOf, isAsPlanned, unseen } from "./cluster-status";
import { type Action, decide } from "./decision";
import { reconcileIdentities } from "./identities";
import { describeKeys, observeKeys } from "./key-rotation";
import type { Observation } from "./observation";
import { observeReadiness } from "./readiness";
import { type Dependencies, Session } from "./session";
import { Steps } from "./steps";
import { isEarly, stuck } from "./stuck";

const PAUSE_MILLISECONDS = 500;
/** The extra time for the step that is still running when the reconcile loop's time is over. */
const GRACE_MILLISECONDS = 5_000;

/** Returns the current status of the cluster, without changing anything. */
export async function look(target: ClusterTarget, dependencies: Dependencies): Promise<ClusterStatus> {
  return await answered(async () => {
    const session = await Session.open(target, dependencies);
    const observation = await observeReadiness(session);
    return { ...clusterStatusOf(observation, stuck(observation)), ...(await observeKeys(session)) };
  });
}

/**
 * Brings the control plane in line with the plan for up to `seconds`, and returns the cluster's status. It returns at
 * most a few seconds late, unless an etcd member is leaving. If a step is still running at that point, the result is
 * the last observed status.
 */
export async function reconcile(
  target: ClusterTarget,
  dependencies: Dependencies,
  seconds: number,
  scaleDown = false,
): Promise<ClusterStatus> {
  const end = Date.now() + seconds * 1000;
  let last = unseen(new StepError("look", undefined, "there was no time to look at the cluster", "call again"));
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<ClusterStatus>((resolve) => {
    timer = setTimeout(() => resolve(last), seconds * 1000 + GRACE_MILLISECONDS);
  });
  const work = answered(async () => {
    const session = await Session.open(target, dependencies);
    let seen = "";
    for (;;) {
      const observation = await observeReadiness(session);
      last = clusterStatusOf(observation);
      const summary = summaryOf(last);
      if (summary !== seen) dependencies.log({ step: "look", what: summary });
      seen = summary;
      const actions = decide(observation, scaleDown);
      // The time limit is lifted while a member leaves, because Lambda would freeze the removal halfway once the
      // handler has responded.
      if (actions.some((action) => action.do === "leave")) clearTimeout(timer);
      const [failed, unjoinable, outdated] = await Promise.all([
        act(session, observation, actions),
        admitNodes(session, observation),
        updateBootstrapManifests(session, observation),
      ]);
      const problem = failed ?? stuck(observation) ?? unjoinable ?? outdated;
      last = { ...clusterStatusOf(observation, problem), ...describeKeys(session) };
      if ((isAsPlanned(last) && unjoinable === undefined) || Date.now() >= end) return last;
      await new Promise((resolve) => setTimeout(resolve, dependencies.pause ?? PAUSE_MILLISECONDS));
    }
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Runs the actions in parallel, so that one failing node doesn't hold up the others. Returns the first problem that
 * isn't normal for a new instance.
 */
async function act(
  session: Session,
  observation: Observation,
  actions: readonly Action[],
): Promise<StepError | undefined> {
  const steps = new Steps(session, observation);
  const results = await Promise.allSettled(actions.map((action) => steps.take(action)));
  const errors = results.flatMap((result): unknown[] => (result.status === "rejected" ? [result.reason] : []));
  const unexpected = errors.find((error) => !(error instanceof StepError));
  if (unexpected !== undefined) throw unexpected;
  return errors
    .filter((error) => error instanceof StepError)
    .find(({ when, node }) => when === "always" || !isEarly(node, observation));
}

/**
 * Reconciles the bootstrap tokens and CSRs, and returns the problem if that fails. This runs as soon as an API server
 * is ready, because a restored backup brings its old bootstrap tokens back.
 */
async function admitNodes(session: Session, { nodes }: Observation): Promise<StepError | undefined> {
  const server = nodes.find(({ apiRelease }) => apiRelease !== undefined);
  if (server === undefined) return undefined;
  return await reconcileIdentities(session, await session.kubernetes(server.target.address)).then(
    () => undefined,
    (error: StepError) => error,
  );
}

/** Summarizes a status for the log, as in "degraded: a voting, b learning, c waiting; API ready". */
function summaryOf({ cluster, controlPlanes, apiReady }: ClusterStatus): string {
  const states = controlPlanes.map(({ identity, state }) => `${identity} ${state}`);
  return `${cluster}: ${states.join(", ")}${apiReady ? "; API ready" : ""}`;
}

/** Runs `work`, and turns a `StepError` into a status that reports the error as its problem. */
async function answered(work: () => Promise<ClusterStatus>): Promise<ClusterStatus> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof StepError) return unseen(error);
    throw error;
  }
}
