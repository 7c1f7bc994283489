/**
 * Decides what a run of `pulumi up` may change, from the plan, the stack's state and the first response of the
 * `reconcile` Lambda function.
 */

import { readPath } from "../../config/read/schema-walk";
import { architectureOf } from "../../config/schema/instance-type";
import { spellCommand } from "../../policy/spelling";
import type { AddOnsPlan } from "../add-ons/plan";
import type { Deployed } from "../change/deployed";
import { configurationDigests } from "../machine/digests";
import type { Plan } from "../plan";
import { type ClusterStatus, minorOf } from "./cluster-target";
import { listRotationRejections } from "./key-rotation";
import {
  findNode,
  holdEverything,
  isAhead,
  isServing,
  type PlannedNode,
  planCreation,
  planRoll,
  type Roll,
} from "./roll";
import { refusalsOf } from "./upgrade";

/**
 * The result of asking the `reconcile` Lambda function for the cluster's status. `no-function` means that the Lambda
 * function doesn't exist yet. Any other failure reveals nothing about the cluster, and the next call may succeed.
 */
export type Answer = ClusterStatus | "no-function" | { readonly failure: string };

/**
 * The kind of nodes that already exist in the environment. `unmanaged` nodes come from release 27aa7bf, which had no
 * `reconcile` Lambda function and no `revoke` command. Later releases tag nodes with their cluster.
 */
export type ExistingNodes = "none" | "unmanaged" | "managed";

const UNKNOWN = "An earlier release of Palisade created them, and it isn't known yet whether they form a cluster";
const UNGUARDED = "This run adds the backup and quorum check that precede each replacement";

/**
 * Returns each planned control plane node with its configuration digest, and whether the state has an instance for it.
 */
export function listPlannedNodes({ controlPlane, machines }: Plan, deployed?: Deployed): readonly PlannedNode[] {
  const digests = configurationDigests(machines);
  return controlPlane.nodes.map(({ identity, isUnavailable }) => ({
    identity,
    isUnavailable,
    digest: digests[identity],
    hasInstance: deployed?.configuration.controlPlane?.some(({ name }) => name === `control-plane-${identity}`),
  }));
}

/**
 * Plans the rolling update at the start of a run. If nodes may exist and the cluster's status is unknown, every control
 * plane node stays unchanged.
 */
export function planStart(plan: Plan, answer: Answer, nodes: ExistingNodes, deployed?: Deployed): Roll {
  const planned = listPlannedNodes(plan, deployed);
  const again = `Run ${spellCommand("up", plan.environment)} again after this run`;
  if (answer === "no-function" && nodes === "none") return planCreation(planned);
  if (answer === "no-function" && nodes === "unmanaged") return holdEverything(planned, `${UNKNOWN}. ${again}`);
  if (answer === "no-function" || "failure" in answer) {
    const cause = answer === "no-function" ? "does not exist" : `does not answer: ${answer.failure}`;
    const reason = `The state of the cluster is unknown, because the function ${plan.reconcile.name} ${cause}. ${again}`;
    return holdEverything(planned, reason);
  }
  const roll = planRoll(answer, planned);
  if (!roll.clusterExists || roll.reason !== undefined) return roll;
  const removesNoMember = planned.length === 1 && answer.controlPlanes.length === 1;
  if (answer.guardsMembers === true || removesNoMember) return roll;
  return holdEverything(planned, `${UNGUARDED}. ${again}`, answer);
}

/**
 * Plans a run that doesn't ask for the cluster's status. The run replaces no node, but it can overwrite stored machine
 * configurations that are lost or wrong.
 */
export function planUncheckedStart(plan: Plan, reason: string): Roll {
  return { ...holdEverything(listPlannedNodes(plan), reason), heldConfigurations: new Set() };
}

/** Returns the reasons why this run of `up` must change nothing, each with advice for the user. */
export function listStartRejections(
  plan: Plan,
  roll: Roll,
  status: ClusterStatus,
  deployed: Deployed | undefined,
): readonly string[] {
  const isHeld = roll.reason !== undefined && deployed !== undefined;
  // If no API server reports its version, the cloud controller's version in the stack's state still reveals a
  // downgrade.
  const reached = minorOf(deployed?.cloudController ?? plan.versions.kubernetes);
  const known = reached > minorOf(plan.versions.kubernetes) ? { kubernetes: `v1.${reached}.0`, ...status } : status;
  return [
    ...refusalsOf(known, plan.reconcile.releases),
    ...(roll.clusterExists
      ? listRotationRejections(status, {
          keys: plan.machines.cluster.keys,
          controlPlaneCount: plan.controlPlane.nodes.length,
          isHeld: roll.reason !== undefined,
        })
      : []),
    ...(isHeld ? listUnholdable(plan, findOldestRelease(plan, roll, status, deployed), deployed) : []),
  ];
}

/**
 * Returns the oldest Kubernetes version that an API server may run. During an upgrade, a node that the run leaves
 * unchanged and that doesn't report its version can come back with the previous minor version. The cloud controller has
 * that version until the upgrade ends, unless its image is pinned.
 */
export function findOldestRelease(
  { addOns, versions }: Plan,
  { heldConfigurations }: Roll,
  status: ClusterStatus | undefined,
  deployed: Deployed | undefined,
): string | undefined {
  const reached = minorOf(deployed?.cloudController ?? versions.kubernetes);
  const isAsPlanned = addOns.parts.some(
    (part) =>
      part.name === "aws-cloud-controller-manager" && readPath(part, "values.image.tag") === deployed?.cloudController,
  );
  const mayReturn = [...heldConfigurations]
    .map((identity) => findNode(status, identity))
    .some((node) => !isServing(node) && node?.state !== "absent");
  return mayReturn && !isAsPlanned && reached < minorOf(status?.kubernetes ?? versions.kubernetes)
    ? `v1.${reached}`
    : status?.kubernetes;
}

/**
 * Returns the changes of worker pools that a run that only repairs nodes must reject, because it can't postpone them:
 * Pulumi can only keep the inputs that a launch template already has.
 */
function listUnholdable(
  { workers, versions }: Plan,
  oldest: string | undefined,
  deployed: Deployed,
): readonly string[] {
  const problems = workers.flatMap(({ name, pool, instanceType }) => {
    const group = deployed.workerGroups[name];
    if (group === undefined || group.hasNoGroup === true) {
      return isAhead(versions.kubernetes, oldest)
        ? `pool ${pool}: a new Auto Scaling group would run kubelets of v${versions.kubernetes} with API servers of ${oldest}; set kubernetes.version back, or add the group after the upgrade`
        : [];
    }
    return group.instanceType === undefined || architectureOf(group.instanceType) === architectureOf(instanceType)
      ? []
      : `pool ${pool}: ${instanceType} needs another AMI, but launch templates don't change in this run; keep the architecture of ${group.instanceType}, or add a pool`;
  });
  return [...new Set(problems)];
}

/**
 * Returns the add-ons that fit the oldest API server. That server is at most one minor version behind the plan, because
 * an upgrade that skips a minor version is rejected.
 */
export function selectAddOns(plan: Plan, oldest: string | undefined): AddOnsPlan {
  const isBehind = oldest !== undefined && minorOf(oldest) < minorOf(plan.versions.kubernetes);
  return isBehind ? plan.addOnsBeforeUpgrade : plan.addOns;
}

/**
 * Returns whether the run stops a control plane instance to change its instance type, in which case it must pause
 * automatic healing. A replacement doesn't need that, because the removal of an etcd member pauses healing by itself.
 */
export function restartsNodes({ controlPlane }: Plan, deployed: Deployed | undefined): boolean {
  return deployed?.configuration.controlPlane?.some((node) => node.instanceType !== controlPlane.instanceType) === true;
}
