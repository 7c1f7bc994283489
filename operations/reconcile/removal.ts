/** Takes a control plane node out of service before its disk is destroyed. Each step is safe to repeat. */
import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterTarget } from "../../model/control-plane/cluster-target";
import { spellCommand } from "../../policy/spelling";
import { beginCancelableDrain, cancelDrain, drain } from "../kubernetes/drain";
import { messageOf, type Step, StepError } from "../step-error";
import { reasonOf } from "../talos/client";
import type { TargetGroup } from "./cloud";
import { pauseHealing } from "./healing-journal";
import { askWitness, readRenewals } from "./healing-witness";
import type { Observation } from "./observation";
import { observe } from "./observe";
import { decideRemoval, type RemovalDecision } from "./removal-decision";
import { type Dependencies, Session } from "./session";

/** The control plane node that is being removed. */
export interface LeavingNode {
  readonly address: string;
  /** The node's identity, which is used in messages. A node that is no longer in the plan has none. */
  readonly identity?: string;
}

/**
 * How long to wait for a change of the load balancers' targets. A Network Load Balancer may take minutes longer than
 * its deregistration delay.
 */
const BALANCER_SECONDS = 300;
const POLL_SECONDS = 2;
/** How long to wait for an API server's Lease to become stale, in case its node has only just failed. */
const LEASE_SECONDS = 70;
/**
 * How long a control plane node is drained. This covers a pod's default grace period, and the time to replace a pod
 * that a disruption budget waits for.
 */
const DRAIN_SECONDS = 60;
/**
 * The time since the start of a removal after which the drain is skipped. After a long backup, a drain could take the
 * Lambda function past its limit of 900 seconds.
 */
const LATEST_DRAIN_SECONDS = 720;

/**
 * Removes the control plane node with this identity from etcd, and resolves when Pulumi may delete its instance (see
 * components/nodes/member-guard.ts). Otherwise it rejects with a `StepError`.
 */
export async function releaseInstance(
  identity: string,
  target: ClusterTarget,
  dependencies: Dependencies,
): Promise<void> {
  const instances = (await dependencies.cloud.instances()).filter((one) => one.identity === identity);
  // The address comes from EC2, because the plan already has the new address of a node that moves to another zone.
  for (const { id, address } of instances) {
    if (address === undefined)
      throw new StepError(
        "find-instances",
        identity,
        `EC2 reports no address for ${id}`,
        `run ${spellCommand("up", target.environment)} again`,
      );
    await pauseHealing({ target, ...dependencies }, `palisade up removes ${id}`);
    await removeMember(await Session.open(target, dependencies), { address, identity });
  }
}

/**
 * Backs up etcd, deregisters a node from the load balancers, drains it, and removes it from etcd, which takes minutes.
 * Resolves when the node is no longer a member and the other members have a quorum. Rejects with a `StepError`.
 */
export async function removeMember(session: Session, node: LeavingNode): Promise<void> {
  const { cloud, target, log } = session;
  const start = Date.now();
  const first = await check(session, node);
  if (first.do === "nothing") return;
  const { backupFunction } = target;
  if (backupFunction === undefined) log({ step: "backup", node: node.identity, what: "skipped: backups are off" });
  else await runStep(session, node, "backup", () => cloud.backUp(backupFunction));
  await runStep(session, node, "deregister", () => deregister(session, node, first.do === "leave"));
  const drains = first.do === "leave" && Date.now() - start < LATEST_DRAIN_SECONDS * 1000;
  if (drains) await drainNode(session, node, first.via);
  try {
    await endMembership(session, node, first);
  } catch (error) {
    if (drains) await undoDrain(session, node);
    throw error;
  }
}

async function endMembership(
  session: Session,
  node: LeavingNode,
  first: Extract<RemovalDecision, { do: "leave" | "evict" }>,
): Promise<void> {
  // The removal is checked again, because minutes may have passed. If the node has to stay, the next reconcile run
  // registers it with the load balancers again.
  const decision = await check(session, node);
  if (decision.do === "nothing") return;
  const isNewMember = decision.member.id !== first.member.id;
  const votesAgain = first.do === "evict" && decision.do === "leave";
  if (isNewMember || votesAgain)
    throw new StepError("members", node.identity, "not removed: it has just come back", "try again if it has to go");
  if (decision.do === "evict") {
    await runStep(session, node, "remove-member", () =>
      session.withTalos(decision.via, (talos) => talos.removeEtcdMember(decision.member.id)),
    );
    return;
  }
  await runStep(session, node, "leave", () =>
    session.withTalos(node.address, async (talos) => {
      // The member gives up its leadership first, because writes would otherwise wait for an election.
      await talos.forfeitEtcdLeadership();
      await talos.leaveEtcd();
    }),
  );
}

/**
 * Drains the node through the API server at `via`. Talos doesn't drain when EC2 shuts it down, so CoreDNS and webhooks
 * would stay in their Services until the node is NotReady. This comes before the member leaves, because the node's API
 * server then stalls the watches of kubelets and of Cilium. It never rejects: a pod that can't move must not keep a node
 * from being replaced.
 */
async function drainNode(session: Session, { address, identity }: LeavingNode, via: string): Promise<void> {
  const entry = { step: "drain", node: identity, address } as const;
  try {
    const api = await session.kubernetes(via);
    if (!(await beginCancelableDrain(api, address))) return;
    const left = await drain(api, address, Date.now() + DRAIN_SECONDS * 1000);
    if (left.length > 0) throw new Error(`it still has the pods ${left.join(", ")}`);
    session.log({ ...entry, what: "done" });
  } catch (error) {
    session.log({ ...entry, what: "failed", reason: messageOf(error) });
  }
}

/** Uncordons a node that has to stay, through any API server: the usual reason is that another node has failed. */
async function undoDrain(session: Session, { address, identity }: LeavingNode): Promise<void> {
  try {
    const api = await session.readyKubernetes();
    if (api === undefined) throw new Error("no API server is ready");
    await cancelDrain(api, address);
  } catch (error) {
    const reason = `${messageOf(error)}; run kubectl uncordon for the node ${address}`;
    session.log({ step: "drain", node: identity, address, what: "failed", reason });
  }
}

/**
 * Observes the cluster and returns how the node is to be removed. Throws a `StepError` if the removal isn't safe, or if
 * the node seems down but its API server keeps renewing its Lease.
 */
async function check(session: Session, node: LeavingNode): Promise<Exclude<RemovalDecision, { do: "refuse" }>> {
  const reject = (reason: string, next: string): StepError =>
    new StepError("members", node.identity, `${node.address} was not removed: ${reason}`, next);
  for (let waited = 0; ; waited += POLL_SECONDS) {
    const seen = await observe(session);
    const decision = decideRemoval(seen, node.address);
    if (decision.do === "refuse") throw reject(decision.reason, decision.next);
    if (decision.do !== "evict" || !(await isServing(session, seen, node.address))) return decision;
    if (waited >= LEASE_SECONDS) {
      throw reject(
        "the function can't reach it, but its API server renews its Lease",
        "check the function's path to port 50000, or stop the instance if it has to go",
      );
    }
    await sleep(POLL_SECONDS * 1000);
  }
}

/**
 * Returns whether a node's API server still renews its Lease. If so, the node must not be evicted, because a
 * replacement would be just as unreachable and never get its configuration. If the Leases prove nothing, the result is
 * false, so that the user's decision to remove the node applies.
 */
async function isServing(session: Session, seen: Observation, address: string): Promise<boolean> {
  const node = seen.nodes.find(({ target }) => target.address === address);
  const renewals = await readRenewals(session, seen).catch(() => undefined);
  return node !== undefined && renewals !== undefined && askWitness(node, seen, renewals) === "alive";
}

/**
 * Deregisters a node from the API's target groups. If the node is serving, this first waits until it isn't the only
 * healthy target, and afterwards until its connections have drained.
 */
async function deregister({ cloud: { targets } }: Session, node: LeavingNode, isServing: boolean): Promise<void> {
  const { address, identity } = node;
  const waitFor = async (isDone: (group: TargetGroup) => boolean, problem: string): Promise<void> => {
    for (let waited = 0; isServing && !(await targets.list()).every(isDone); waited += POLL_SECONDS) {
      if (waited >= BALANCER_SECONDS)
        throw new StepError("deregister", identity, problem, "check aws elbv2 describe-target-health, and try again");
      await sleep(POLL_SECONDS * 1000);
    }
  };
  await waitFor(
    ({ states }) =>
      states[address] !== "healthy" || Object.values(states).filter((one) => one === "healthy").length > 1,
    `${address} is the only healthy target of a load balancer`,
  );
  for (const { arn, states } of await targets.list()) if (address in states) await targets.deregister(arn, address);
  await waitFor(({ states }) => states[address]?.endsWith("draining") !== true, `${address} is still draining`);
}

async function runStep({ log }: Session, node: LeavingNode, step: Step, work: () => Promise<void>): Promise<void> {
  const entry = { step, node: node.identity, address: node.address };
  log({ ...entry, what: "begins" });
  try {
    await work();
  } catch (error) {
    log({ ...entry, what: "failed", reason: reasonOf(error) });
    if (error instanceof StepError) throw error;
    throw new StepError(step, node.identity, `Talos failed: ${reasonOf(error)}`, "check talosctl etcd status");
  }
  log({ ...entry, what: "done" });
}
