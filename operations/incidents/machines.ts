/** An environment's nodes in EC2. */
import { AutoScalingClient, DetachInstancesCommand } from "@aws-sdk/client-auto-scaling";
import { EC2, type Filter, type ResourceType, type TagSpecification } from "@aws-sdk/client-ec2";
import type { StackConfig } from "../../config/schema/schema";
import { ISOLATED_TAG } from "../../model/control-plane/cluster-target";
import { baseTags } from "../../model/names";
import { awsProblem, nameOf, tagOf } from "../aws-call";
import { createClient, PATIENT } from "../aws-client";
import { ExpectedError } from "../expected-error";
import { waitFor } from "./procedure";

/** What people may call a node by. */
export interface NodeNames {
  readonly id: string;
  readonly address: string;
  /** Only control planes have one. */
  readonly identity: string | undefined;
}

export interface Machine extends NodeNames {
  readonly vpc: string;
  /** Its Auto Scaling group. */
  readonly group: string | undefined;
  readonly isIsolated: boolean;
}

export function titleOf({ id, address, identity }: NodeNames): string {
  return `${identity === undefined ? "worker" : `control plane node ${identity}`} (${id}, ${address})`;
}

export function isCalled({ id, address, identity }: NodeNames, name: string): boolean {
  const host = `ip-${address.replaceAll(".", "-")}`;
  return (
    name === address ||
    [id, host].includes(name.split(".")[0] ?? "") ||
    name.replace(/^control-plane-/, "") === identity
  );
}

/** The commands with which a person terminates a protected instance. */
export function terminating(id: string): string {
  return `aws ec2 modify-instance-attribute --no-disable-api-termination --instance-id ${id}; aws ec2 terminate-instances --instance-ids ${id}`;
}

export function filters(values: Readonly<Record<string, string | readonly string[]>>): { Filters: Filter[] } {
  return { Filters: Object.entries(values).map(([Name, value]) => ({ Name, Values: [value].flat() })) };
}

export class Machines {
  readonly config: StackConfig;
  /** Its errors name the action, and say what to do. */
  readonly ec2: EC2;

  constructor(config: StackConfig) {
    this.config = config;
    const explain = (action: string, error: unknown): Error => awsProblem("incident", undefined, action, error);
    this.ec2 = createClient(EC2, config.account, { ...PATIENT, explain });
  }

  /** Filters for resources of this environment. */
  own(values: Parameters<typeof filters>[0] = {}): { Filters: Filter[] } {
    return filters({ "tag:palisade:environment": this.config.environment, ...values });
  }

  tags(type: ResourceType, more: Readonly<Record<string, string>>): { TagSpecifications: TagSpecification[] } {
    const Tags = Object.entries({ ...baseTags(this.config), ...more }).map(([Key, Value]) => ({ Key, Value }));
    return { TagSpecifications: [{ ResourceType: type, Tags }] };
  }

  /** Control planes first. */
  async all(states: readonly string[] = ["pending", "running", "stopping", "stopped"]): Promise<readonly Machine[]> {
    const { Reservations = [] } = await this.ec2.describeInstances(
      this.own({ "tag:palisade:role": ["control-plane", "worker"], "instance-state-name": states }),
    );
    return Reservations.flatMap(({ Instances = [] }) => Instances)
      .map((instance) => ({
        id: instance.InstanceId ?? "",
        address: instance.PrivateIpAddress ?? "",
        identity: tagOf(instance, "palisade:identity"),
        vpc: instance.VpcId ?? "",
        group: tagOf(instance, "aws:autoscaling:groupName"),
        isIsolated: tagOf(instance, ISOLATED_TAG) !== undefined,
      }))
      .toSorted((one, other) => titleOf(one).localeCompare(titleOf(other)));
  }

  /** Its group then starts another one, and no longer terminates this one. */
  async detach({ id, group }: Machine): Promise<void> {
    const command = new DetachInstancesCommand({
      AutoScalingGroupName: group,
      InstanceIds: [id],
      ShouldDecrementDesiredCapacity: false,
    });
    await createClient(AutoScalingClient, this.config.account, PATIENT)
      .send(command)
      .catch((error: Error) => {
        if (nameOf(error) === "ValidationError" && error.message.includes("not part of")) return;
        throw awsProblem("incident", undefined, "autoscaling:DetachInstances", error);
      });
  }

  async terminate(id: string): Promise<void> {
    const find = async (states?: readonly string[]) => (await this.all(states)).find((one) => one.id === id);
    const machine = await find();
    if (machine?.identity !== undefined)
      await this.ec2.modifyInstanceAttribute({ InstanceId: id, DisableApiTermination: { Value: false } });
    if (machine !== undefined) await this.ec2.terminateInstances({ InstanceIds: [id] });
    await waitFor(
      `${id} to terminate`,
      15,
      async () => (await find(["running", "stopped", "shutting-down"])) === undefined,
    );
  }

  /**
   * Restarts an instance with a disk as it was at its launch, and keeps the old one. That works if Talos doesn't
   * answer, and the instance stays the one that Pulumi knows.
   */
  async renewDisk(id: string): Promise<void> {
    const tasks = async () =>
      (await this.ec2.describeReplaceRootVolumeTasks(filters({ "instance-id": id }))).ReplaceRootVolumeTasks ?? [];
    const begun = (await tasks()).find(({ TaskState }) => TaskState === "pending" || TaskState === "in-progress");
    const request = {
      InstanceId: id,
      DeleteReplacedRootVolume: false,
      ...this.tags("volume", { "palisade:role": "control-plane" }),
    };
    const task = begun ?? (await this.ec2.createReplaceRootVolumeTask(request)).ReplaceRootVolumeTask;
    const fix = `if the instance is broken, terminate it: ${terminating(id)}`;
    await waitFor(`the new disk of ${id}; ${fix}`, 15, async () => {
      const state = (await tasks()).find(
        (one) => one.ReplaceRootVolumeTaskId === task?.ReplaceRootVolumeTaskId,
      )?.TaskState;
      if (state?.startsWith("fail")) throw new ExpectedError(`EC2 could not give ${id} a new disk; ${fix}`);
      return state === "succeeded";
    });
  }
}
