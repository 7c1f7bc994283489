/** Finds control plane problems that won't go away by themselves, as far as the reconcile Lambda function can tell. */

import { spellCommand, spellDocs } from "../../policy/spelling";
import { StepError } from "../step-error";
import { adviseOnEtcd } from "../talos/advice";
import { findEtcdRunbook, listEtcdAlarms } from "../talos/etcd-alarms";
import { BOOTSTRAP_SECONDS } from "./decision";
import { isVoting, memberOf, type NodeObservation, type Observation } from "./observation";

/**
 * How long an instance counts as starting. A new instance responds within two minutes, and its console output may take
 * a little longer.
 */
const EARLY_MINUTES = 5;
/**
 * How long a configured node may take to become a voting etcd member. Talos tries for ten minutes to promote a new
 * member.
 */
const JOINING_MINUTES = 15;

/** Returns whether a node's instance was launched so recently that its startup errors don't count as problems yet. */
export function isEarly(node: string | undefined, { nodes, now }: Observation): boolean {
  const found = nodes.find(({ target }) => target.identity === node);
  return found !== undefined && !isOlder(found, now, EARLY_MINUTES);
}

/** Returns the first lasting problem of the cluster as a whole, or else of a node, or undefined if there is none. */
export function stuck(observation: Observation): StepError | undefined {
  return (
    stuckCluster(observation) ?? observation.nodes.map((node) => stuckNode(node, observation)).find((found) => found)
  );
}

/** Returns one line for each etcd alarm, such as "CORRUPT for control plane node b". */
export function describeEtcdAlarms({ nodes, members = [] }: Observation): readonly string[] {
  return listEtcdAlarms(nodes).map(({ type, memberId }) => {
    if (memberId === undefined) return `${type} for the whole cluster`;
    const node = nodes.find((one) => (memberOf(one, members)?.id ?? one.etcd?.memberId) === memberId);
    if (node !== undefined) return `${type} for control plane node ${node.target.identity}`;
    const isFormer = members.length > 0 && !members.some(({ id }) => id === memberId);
    // The member ID is shown as 16 hexadecimal digits, as talosctl prints it.
    return `${type} for the ${isFormer ? "former " : ""}member ${BigInt(memberId).toString(16).padStart(16, "0")}`;
  });
}

function stuckCluster(observation: Observation): StepError | undefined {
  const { nodes, members, hadMembers, start, now } = observation;
  if (members !== undefined) {
    const alarms = listEtcdAlarms(nodes);
    if (alarms.length === 0) return undefined;
    const message = `etcd rejects writes because of the alarm ${describeEtcdAlarms(observation).join(", ")}`;
    return new StepError("members", undefined, message, `follow ${findEtcdRunbook(alarms)}`);
  }
  if (hadMembers) {
    if (nodes.some((node) => node.instance !== undefined && !isOlder(node, now, EARLY_MINUTES))) return undefined;
    return new StepError(
      "members",
      undefined,
      "no etcd member that votes and has a leader answers: the quorum is lost or unreachable",
      `start any stopped control plane nodes; if they are lost, restore a backup with ${spellCommand("rebuild")}: etcd is never restarted empty`,
    );
  }
  if (start === undefined || nodes.some(({ instance }) => instance?.id === start.instance)) return undefined;
  if (now.getTime() - start.at.getTime() < BOOTSTRAP_SECONDS * 1000) return undefined;
  return new StepError(
    "bootstrap",
    start.node,
    `etcd should have started on ${start.instance}, which is gone, and no member was ever seen`,
    `if no cluster of this environment ever had data, delete the record of this start in the backups bucket (${spellDocs("docs/design/architecture.md")}), and call again`,
  );
}

function stuckNode(node: NodeObservation, { members = [], now }: Observation): StepError | undefined {
  const { target, instance, talos } = node;
  if (instance === undefined || isVoting(node, members)) return undefined;
  const { identity, address } = target;
  if (instance.isIsolated === true)
    return new StepError(
      "connect",
      identity,
      `${instance.id} is isolated`,
      `when the investigation is over, run ${spellCommand("isolate --end")}`,
    );
  if (talos === "silent" && isOlder(node, now, EARLY_MINUTES)) {
    if (instance.isRunning) {
      const next = `read the console of ${instance.id} (aws ec2 get-console-output --latest --instance-id ${instance.id})`;
      return new StepError("connect", identity, `Talos does not answer at ${address}`, next);
    }
    const next = `start it (aws ec2 start-instances --instance-ids ${instance.id})`;
    return new StepError("connect", identity, `the instance ${instance.id} is not running`, next);
  }
  if (talos === "configured" && isOlder(node, now, JOINING_MINUTES)) {
    const next = memberOf(node, members)?.isLearner
      ? adviseReplacement("ENV", identity)
      : "after a restart of the node, Talos tries again";
    return new StepError(
      "members",
      identity,
      node.etcd === undefined ? "etcd is not running, or does not answer" : "the etcd member does not vote",
      `${adviseOnEtcd(address)}; ${next}`,
    );
  }
  return undefined;
}

function isOlder({ instance }: NodeObservation, now: Date, minutes: number): boolean {
  return instance !== undefined && now.getTime() - instance.launched.getTime() > minutes * 60_000;
}

/**
 * Returns the advice to replace a node whose etcd member stays a learner. A restart doesn't help, because Talos
 * promotes a learner only after a start with an empty data directory (services/etcd.go in Talos 1.14.1).
 */
export function adviseReplacement(environment: string, identity: string): string {
  return `a restart does not promote a learner, so run ${spellCommand("up", environment, `--replace '**aws:ec2/instance:Instance::control-plane-${identity}'`)}`;
}
