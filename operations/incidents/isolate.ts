/** Plans the `isolate` command, which takes a suspect node out of the cluster and keeps it for an investigation. */

import { join } from "node:path";
import { ISOLATED_TAG } from "../../model/control-plane/cluster-target";
import { spellCommand, spellDocs } from "../../policy/spelling";
import type { Deployed } from "../deployed";
import { seenFromInside } from "../deployed";
import { ExpectedError } from "../expected-error";
import { abandon } from "../kubernetes/drain";
import { addressOf, isVoting } from "../reconcile/observation";
import { observe } from "../reconcile/observe";
import { hasLeader } from "../talos/machine-service";
import { copyFiles, readMachineUuids } from "./disk-access";
import { beginEvidence, findRecordedUuid, finishEvidence } from "./evidence";
import { isCalled, type Machine, Machines, type NodeNames, titleOf } from "./machines";
import { type Procedure, type ProcedureStep, waitFor } from "./procedure";
import { Quarantine } from "./quarantine";

export interface IsolateOptions {
  readonly loseQuorum?: true;
  readonly end?: true;
  readonly discardDisk?: true;
}

/** The means by which a node's files can be read after the node is terminated. */
interface DiskAccess {
  /** The machine UUID that unlocks the disk, or an empty string if it is unknown or the disk has a TPM key. */
  readonly uuid: string;
  readonly note: string;
  /** The step that copies the node's files. It exists only if the disk has a TPM key. */
  readonly copy?: ProcedureStep;
}

/**
 * Plans the steps that isolate a node, or with `--end` those that terminate an isolated node. Copies of the node's
 * files are saved below `folder`.
 */
export async function planIsolation(
  deployed: Deployed,
  name: string,
  options: IsolateOptions,
  folder: string,
): Promise<Procedure> {
  const { environment } = deployed.config;
  const machines = new Machines(deployed.config);
  // Building the tags throws if they are invalid, so this call rejects invalid tags before the first step.
  machines.tags("snapshot", {});
  if (options.end) {
    const isolated = named(await new Quarantine(machines).nodes(), name, `isolated node of ${environment}`);
    if (options.discardDisk || !(await machines.all()).some(({ id }) => id === isolated.id))
      return ending(machines, isolated);
    const disk = await planDiskAccess(deployed, machines, isolated, folder);
    if (disk.uuid !== "" || disk.copy !== undefined) return ending(machines, isolated, disk);
    throw new ExpectedError(
      `${titleOf(isolated)}: its machine UUID is unknown, so nobody could open its snapshots; start the instance and try again, or add --discard-disk`,
    );
  }
  const node = named(await machines.all(), name, `node of ${environment}`);
  const keepsQuorum = node.identity === undefined || (await hasQuorumWithout(deployed, node));
  if (!keepsQuorum && !options.loseQuorum) {
    throw new ExpectedError(
      `${titleOf(node)}: etcd has no quorum without it, so the Kubernetes API would stop; bring the others back first, or add --lose-quorum and run ${spellCommand("rebuild")} afterwards`,
    );
  }
  return isolation(deployed, machines, node, keepsQuorum, await planDiskAccess(deployed, machines, node, folder));
}

async function planDiskAccess(
  deployed: Deployed,
  machines: Machines,
  node: NodeNames,
  folder: string,
): Promise<DiskAccess> {
  if (deployed.config.encryption.diskKey === "tpm") {
    const own = join(folder, node.id);
    const copy = { text: `Copy its logs and container files to ${own}`, run: () => copyFiles(deployed, node, own) };
    return { uuid: "", copy, note: "Only its own TPM opens its disk, so snapshots of that disk can't be read." };
  }
  const recorded = await findRecordedUuid(machines, node.id).catch(() => "");
  const uuid = recorded || (await readMachineUuids(deployed, node)).join(" or ");
  return {
    uuid,
    note: `The machine UUID that opens its disk is ${uuid || "UNKNOWN"} (${spellDocs("docs/runbooks/README.md#open-a-kept-disk")}).`,
  };
}

/** Returns the node that `name` refers to, or throws an error that lists the valid nodes. */
function named<T extends NodeNames>(nodes: readonly T[], name: string, kind: string): T {
  const node = nodes.find((one) => isCalled(one, name));
  if (node !== undefined) return node;
  const fix = nodes.length === 0 ? "there is none" : ["use one of:", ...nodes.map(titleOf)].join("\n  ");
  throw new ExpectedError(`node: matches no ${kind}, got ${JSON.stringify(name)}; ${fix}`);
}

/** Checks whether etcd keeps its quorum without this control plane node. */
export async function hasQuorumWithout(deployed: Deployed, { address, identity }: Machine): Promise<boolean> {
  const { nodes, members = [] } = await observe(await deployed.session());
  if (members.length === 0) {
    const inside = await seenFromInside(deployed);
    const otherVoters = inside.filter((node) => node.identity !== identity && node.state === "voting");
    return otherVoters.length > inside.length / 2;
  }
  // A member counts only if it has a leader, because a member that is cut off from the others still answers.
  const others = nodes.filter(
    (node) => node.target.address !== address && isVoting(node, members) && hasLeader(node.etcd),
  );
  return others.length > members.filter(({ isLearner }) => !isLearner).length / 2;
}

function isolation(
  deployed: Deployed,
  machines: Machines,
  node: Machine,
  keepsQuorum: boolean,
  disk: DiskAccess,
): Procedure {
  const quarantine = new Quarantine(machines);
  const isWorker = node.identity === undefined;
  const ownsAcls = machines.config.network.vpcId === undefined;
  const step = (text: string, run: ProcedureStep["run"], isNeeded = true): readonly ProcedureStep[] =>
    isNeeded ? [{ text, run, isIndependent: true }] : [];
  return {
    situation: [
      `The node is ${titleOf(node)}. It keeps running, so its memory is preserved.`,
      disk.note,
      ...(ownsAcls
        ? []
        : [
            `ITS OPEN CONNECTIONS GO ON. To cut them, have the VPC's owner deny ${node.address}/32 in the network ACLs.`,
          ]),
      ...(keepsQuorum ? [] : ["etcd has no quorum without it: THE KUBERNETES API WILL STOP."]),
    ],
    steps: [
      { text: "Move it into a security group that allows nothing", run: () => quarantine.enter(node) },
      ...step("Cut its open connections with network ACLs", (miss) => quarantine.cutConnections(node, miss), ownsAcls),
      ...step(
        "Detach it from its Auto Scaling group, which launches a replacement",
        () => machines.detach(node),
        node.group !== undefined,
      ),
      ...step("Start EBS snapshots of its volumes", () => beginEvidence(machines, node.id, disk.uuid)),
      ...step("Remove its member from etcd", () => removeMember(deployed, node), !isWorker && keepsQuorum),
      ...step(
        "Cordon it, and delete its pods so that they start elsewhere",
        () => movePods(deployed, node),
        keepsQuorum,
      ),
      ...step("Let the bastion and the VPN reach its Talos API", () => quarantine.admitAdministrators(node)),
      ...(disk.copy === undefined ? [] : step(disk.copy.text, disk.copy.run)),
      ...step("Copy the snapshots under the forensics key (can take an hour)", () => finishEvidence(machines, node.id)),
    ],
    afterwards: [
      `If a pod waits for a volume that the node still has, stop the node: aws ec2 stop-instances --instance-ids ${node.id}`,
      `The snapshots have the tag ${ISOLATED_TAG}=${node.id}.`,
      isWorker
        ? "Rotate every secret that its pods had."
        : `A control plane node has every key of the cluster. If an attacker was on it, continue with ${spellDocs("docs/runbooks/new-cluster.md")}.`,
      "The stack file needs no change. When the investigation is over:",
      `  ${spellCommand("isolate", deployed.config.environment, node.id, "--end")}`,
    ],
  };
}

/**
 * Removes a node's member from etcd. It retries, because the node may have been the leader, and etcd rejects changes
 * for some seconds after an election.
 */
async function removeMember(deployed: Deployed, { address }: Machine): Promise<void> {
  const session = await deployed.session();
  await waitFor(`etcd to remove the member; check the others with ${spellCommand("reconcile --look")}`, 1, async () => {
    const { nodes, members = [] } = await observe(session);
    const voter = nodes.find((node) => isVoting(node, members));
    const member = members.find((one) => addressOf(one) === address);
    if (voter === undefined || member === undefined) return voter !== undefined;
    return await session
      .withTalos(voter.target.address, (talos) => talos.removeEtcdMember(member.id))
      .then(
        () => true,
        () => false,
      );
  });
}

/**
 * Cordons a node and deletes its pods. It retries, because the load balancer sends requests to an isolated control
 * plane node until its health checks fail.
 */
async function movePods(deployed: Deployed, { address }: Machine): Promise<void> {
  const session = await deployed.session();
  await waitFor(`the Kubernetes API; check it with ${spellCommand("reconcile --look")}`, 2, async () => {
    const api = await session.readyKubernetes();
    if (api === undefined) return undefined;
    return await abandon(api, address).then(
      () => true,
      () => false,
    );
  });
}

/**
 * Plans the steps that end an isolation: they complete the snapshots, terminate the instance and remove its quarantine.
 */
function ending(machines: Machines, node: NodeNames, disk?: DiskAccess): Procedure {
  const keepEvidence = async () => {
    if ((await machines.all()).some(({ id }) => id === node.id)) await beginEvidence(machines, node.id, disk?.uuid);
    await finishEvidence(machines, node.id);
  };
  return {
    situation: [
      `The isolated node is ${titleOf(node)}. Its memory and its own disk will be lost. The snapshots stay.`,
      ...(disk === undefined ? [] : [disk.note]),
    ],
    steps: [
      ...(disk?.copy === undefined ? [] : [disk.copy]),
      { text: "Make sure that the snapshots are complete", run: keepEvidence },
      { text: "Terminate the instance", run: () => machines.terminate(node.id) },
      {
        text: "Remove its security group and its entries in network ACLs",
        run: () => new Quarantine(machines).lift(node),
      },
    ],
    afterwards:
      node.identity === undefined
        ? ["The stack file needs no change."]
        : [
            "The stack file needs no change. Replace the control plane node:",
            `  ${spellCommand("up", machines.config.environment, "--refresh")}`,
          ],
  };
}
