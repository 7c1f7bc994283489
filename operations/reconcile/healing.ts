/** Runs at most one repair, after each scheduled health check. */
import {
  CreateReplaceRootVolumeTaskCommand,
  EC2Client,
  RebootInstancesCommand,
  StartInstancesCommand,
} from "@aws-sdk/client-ec2";
import type { ClusterTarget } from "../../model/control-plane/cluster-target";
import { asked, LIMITS } from "../aws-call";
import { readMachineUuids } from "../incidents/disk-access";
import { messageOf } from "../step-error";
import { readQuota } from "./etcd-quota";
import { decideHealing, type Repair } from "./healing-decision";
import { addRecord, readJournal } from "./healing-journal";
import { observe } from "./observe";
import { removeMember } from "./removal";
import { type Dependencies, Session } from "./session";

export type InstanceRepairs = Readonly<Record<"start" | "reboot" | "reimage", (id: string) => Promise<unknown>>>;

/** Never rejects: Lambda would retry the event, and the health alarms fire for what is not repaired. */
export async function heal(target: ClusterTarget, dependencies: Dependencies, repairs: InstanceRepairs): Promise<void> {
  if (target.autoHeal !== true) return;
  try {
    await runNextRepair(await Session.open(target, dependencies), repairs);
  } catch (error) {
    dependencies.log({ step: "heal", what: "failed", reason: messageOf(error) });
  }
}

async function runNextRepair(session: Session, repairs: InstanceRepairs): Promise<void> {
  // Read first: whatever starts during the observation then takes the next record's number.
  const journal = await readJournal(session);
  const seen = await observe(session);
  const quota = seen.nodes.every(({ etcd }) => etcd !== undefined)
    ? await Promise.all(seen.nodes.map(({ target }) => readQuota(session, target.address))).then(
        (quotas) => Math.min(...quotas),
        () => undefined,
      )
    : undefined;
  const decision = decideHealing(seen, journal.records, quota);
  if (decision.do === "nothing") return;
  if (decision.do === "wait") return session.log({ step: "heal", what: "waits", reason: decision.reason });
  const { node } = decision;
  if (!(await journal.append(decision.do, node))) return;
  session.log({ step: "heal", node: node.target.identity, what: decision.do, instance: node.instance?.id });
  try {
    await runRepair(session, decision, repairs);
  } catch (error) {
    // A reboot that never happened must not lead to a reimage. Other repairs may still be running after an error.
    if (decision.do === "reboot") await addRecord(session, "failed", node, messageOf(error));
    throw error;
  }
}

async function runRepair(session: Session, repair: Repair, repairs: InstanceRepairs): Promise<void> {
  const { target, instance } = repair.node;
  if (instance === undefined || repair.do === "down" || repair.do === "recovered") return;
  if (repair.do === "defragment") return await session.withTalos(target.address, (talos) => talos.defragmentEtcd());
  if (repair.do === "disarm") return await session.withTalos(target.address, (talos) => talos.disarmEtcd());
  if (repair.do === "reimage") {
    const machineUuids = await readMachineUuids({ session: async () => session }, target);
    session.log({ step: "heal", node: target.identity, what: "keeps the disk", instance: instance.id, machineUuids });
    await removeMember(session, target).catch(async (error: unknown) => {
      await addRecord(session, "failed", repair.node, messageOf(error));
      throw error;
    });
  }
  await repairs[repair.do](instance.id);
}

export function createEc2Repairs({ region, environment }: ClusterTarget): InstanceRepairs {
  // Patient, because the retry of a slow call would reboot twice.
  const ec2 = new EC2Client({
    ...LIMITS,
    region,
    requestHandler: { ...LIMITS.requestHandler, requestTimeout: 60_000 },
  });
  // The deploy role may only change volumes with the environment's tag.
  const Tags = [
    { Key: "palisade:environment", Value: environment },
    { Key: "palisade:role", Value: "control-plane" },
  ];
  return {
    start: (id) =>
      asked("heal", undefined, "ec2:StartInstances", () => ec2.send(new StartInstancesCommand({ InstanceIds: [id] }))),
    reboot: (id) =>
      asked("heal", undefined, "ec2:RebootInstances", () =>
        ec2.send(new RebootInstancesCommand({ InstanceIds: [id] })),
      ),
    reimage: (id) =>
      asked("heal", undefined, "ec2:CreateReplaceRootVolumeTask", () =>
        ec2.send(
          new CreateReplaceRootVolumeTaskCommand({
            InstanceId: id,
            DeleteReplacedRootVolume: false,
            TagSpecifications: [{ ResourceType: "volume", Tags }],
          }),
        ),
      ),
  };
}
