import * as ec2 from "@pulumi/aws/ec2";
import type * as pulumi from "@pulumi/pulumi";
import { MACHINE_CONFIG_DIGEST_TAG } from "../../model/control-plane/cluster-target";
import type { HostFirewallDocument } from "../../model/network/host-firewall";
import { type ControlPlaneNodePlan, type ControlPlanePlan, encodeControlPlaneUserData } from "../../model/nodes";
import { omitUndefined } from "../../model/optional-properties";
import { Component, planned, tagged } from "../component";
import { describeDeferredPropertyChanges, holdInputs, pairDeployedAndPlannedEbsSettings } from "./held-changes";
import { getSubnetId, INSTANCE_METADATA_OPTIONS, resolveAmiId, type SubnetIdsByTierAndZone } from "./instance";

export interface ControlPlaneArgs {
  /** The plan of the control plane, from `plan.controlPlane`. */
  readonly controlPlane: ControlPlanePlan;
  /**
   * The Talos documents for the instances' user data. They contain the firewall of a node in maintenance mode, and no
   * secret. The machine configuration arrives later, over the Talos API.
   */
  readonly bootFirewall: readonly HostFirewallDocument[];
  /** Subnet IDs by tier and zone letter, such as `worker-a`. */
  readonly subnetIds: SubnetIdsByTierAndZone;
  /** ID of the security group to attach. */
  readonly securityGroupId: pulumi.Input<string>;
  /** Name of the instances' IAM instance profile. */
  readonly instanceProfileName: pulumi.Input<string>;
  /** ARN of the KMS key that encrypts EBS volumes. */
  readonly volumesKeyArn: pulumi.Input<string>;
  /**
   * The resource that stores each node's machine configuration, by node identity (such as "a"). The node's instance is
   * created after this resource.
   *
   * A value can also be a function that stores the configuration. The function gets the resources to wait for, so that
   * it acts only after the previous node's update. It returns the resources that this node's instance must wait for.
   */
  readonly configs: Readonly<
    Record<string, pulumi.Resource | ((after: readonly NodeUpdateDependency[]) => readonly NodeUpdateDependency[])>
  >;
  /**
   * Digests of the machine configurations, by node identity. A changed digest replaces the EC2 instance, because a node
   * is configured only when it starts. There are two exceptions:
   *
   * - a node that this run must not disrupt keeps its instance and its old configuration
   * - the only control plane node of a cluster gets the new configuration in place
   */
  readonly digests?: Readonly<Record<string, string>>;
  /** Tags for every resource: `plan.tags`. */
  readonly tags: Readonly<Record<string, string>>;
  /** Tags by which the AWS cloud controller manager finds the cluster's resources. */
  readonly clusterTags?: Readonly<Record<string, string>>;
  /**
   * Controls the rolling update of the nodes. If it is omitted, a node changes as soon as EC2 reports the previous one
   * as running, which is safe only for a cluster that doesn't exist yet.
   */
  readonly turns?: RollingUpdateControls;
}

/** Controls which control plane nodes change in this run and when, so that etcd keeps its quorum. */
export interface RollingUpdateControls {
  /** The identities (such as "a") of the control plane nodes that must not be replaced or stopped in this run. */
  readonly held: ReadonlySet<string>;
  /**
   * The identities (such as "a") of the nodes, in the order in which they are updated. Defaults to the plan's order.
   */
  readonly order?: readonly string[];
  /**
   * Whether the cluster's only control plane node is changed in place. If true, the node gets a new machine
   * configuration, instance type or volume size without a replacement, and changes that would replace it are ignored.
   */
  readonly inPlace?: boolean;
  /** The resources that must be ready before the first control plane node is updated. */
  readonly first?: readonly NodeUpdateDependency[];
  /** Returns whether a node is known to have no EC2 instance, not even a stopped one. */
  isAbsent?(identity: string): boolean;
  /** Returns the digest of the machine configuration that a control plane node runs now. */
  running?(identity: string): string | undefined;
  /**
   * Returns the dependency that makes the next node of the rolling update wait for this node's instance. In a running
   * cluster, it also waits until this node is a healthy etcd member, unless the node was already down.
   */
  after(identity: string, instance: pulumi.Resource): NodeUpdateDependency;
}

/** A resource, or a promise of one, that the next step of a rolling update must depend on. */
export type NodeUpdateDependency = pulumi.Resource | Promise<pulumi.Resource>;

const DIGEST_TAG_PATH = `tags["${MACHINE_CONFIG_DIGEST_TAG}"]`;

const UNGUARDED_UPDATE: RollingUpdateControls = { held: new Set(), after: (_, instance) => instance };

/**
 * The inputs of an EC2 instance that can change without stopping or replacing it. If this run must not disrupt a node,
 * changes to all other inputs are ignored, and so is the tag with the machine configuration's digest.
 */
const CHANGED_IN_PLACE = ["disableApiTermination", "forceDestroy", "monitoring", "tags"];

/**
 * The control plane nodes. Each node has a network interface with the planned IP address, and an EC2 instance that uses
 * it. A replacement instance takes over the interface, so addresses, load balancer targets and etcd peers stay the
 * same.
 */
export class ControlPlane extends Component {
  /** IDs of the EC2 instances, by node identity (such as "a"). */
  readonly instanceIds: Readonly<Record<string, pulumi.Output<string>>>;
  /** The EC2 instances. */
  readonly instances: readonly ec2.Instance[];
  /** The dependencies for resources that must change after the control plane nodes, such as workers. */
  readonly changed: readonly NodeUpdateDependency[];
  /**
   * Descriptions of the planned changes that were not applied, because this run must neither replace nor stop their
   * nodes.
   */
  readonly heldChanges: pulumi.Output<string[]>[] = [];

  constructor(name: string, args: ControlPlaneArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:ControlPlane", name, opts);
    const { controlPlane } = args;
    const shared: SharedInstanceInputs = {
      ami: resolveAmiId(controlPlane.image, controlPlane.architecture, { parent: this }),
      userData: encodeControlPlaneUserData(args),
    };
    const instances: Record<string, ec2.Instance> = {};
    const changed: NodeUpdateDependency[] = [];
    const order = args.turns?.order ?? [];
    const nodesInOrder = controlPlane.nodes.toSorted((a, b) => order.indexOf(a.identity) - order.indexOf(b.identity));
    for (const node of nodesInOrder) {
      // Nodes change one at a time, so that etcd keeps its quorum while one member is away. The network interface waits
      // for the previous node too, because replacing the interface replaces its instance.
      const before = changed.length === 0 ? (args.turns?.first ?? []) : changed.slice(-1);
      const networkInterface = this.createNetworkInterface(node, args, before);
      const config = planned(args.configs[node.identity], `machine configuration of control plane ${node.identity}`);
      const configured = typeof config === "function" ? config(before) : [config];
      // A node in an unavailable zone is skipped if it has no instance, because EC2 would fail to create one, and that
      // would block the workers and add-ons.
      if (node.isUnavailable && args.turns?.isAbsent?.(node.identity)) continue;
      const instance = this.createInstance(node, networkInterface, args, shared, [...before, ...configured]);
      instances[node.identity] = instance;
      if (isHeld(node, args) && !args.turns?.inPlace)
        this.heldChanges.push(describeHeldNodeChanges(node, instance, networkInterface, args, shared));
      changed.push((args.turns ?? UNGUARDED_UPDATE).after(node.identity, instance));
    }
    this.instances = Object.values(instances);
    this.changed = changed;
    this.instanceIds = Object.fromEntries(Object.entries(instances).map(([identity, { id }]) => [identity, id]));
    this.registerOutputs({ instanceIds: this.instanceIds });
  }

  private createNetworkInterface(
    node: ControlPlaneNodePlan,
    args: ControlPlaneArgs,
    before: readonly NodeUpdateDependency[],
  ): ec2.NetworkInterface {
    return new ec2.NetworkInterface(
      `${this.name}-${node.identity}`,
      {
        description: `Control plane ${node.identity}`,
        subnetId: getSubnetId(args.subnetIds, "control-plane", node.zoneKey),
        privateIps: [node.address],
        securityGroups: [args.securityGroupId],
        // The source/destination check stays on, because pod traffic between nodes goes through an overlay, so every
        // packet leaves a node with the node's own address.
        sourceDestCheck: true,
        tags: this.buildTags(node, args),
      },
      // Only one network interface can have the node's IP address. So if the subnet or a similar setting changes, the
      // old interface must be deleted first.
      this.child({
        deleteBeforeReplace: true,
        dependsOn: [...before],
        ...holdInputs(isHeld(node, args) ? ["privateIps", "subnetId"] : []),
      }),
    );
  }

  private createInstance(
    node: ControlPlaneNodePlan,
    networkInterface: ec2.NetworkInterface,
    args: ControlPlaneArgs,
    shared: SharedInstanceInputs,
    before: readonly NodeUpdateDependency[],
  ): ec2.Instance {
    const inputs = this.buildInstanceInputs(node, networkInterface, args, shared);
    return new ec2.Instance(
      `${this.name}-${node.identity}`,
      inputs,
      this.child({
        // The old instance is deleted first, because a network interface can be attached to only one instance.
        deleteBeforeReplace: true,
        dependsOn: [...before],
        ...selectChangeOptions(node, args, Object.keys(inputs)),
      }),
    );
  }

  private buildInstanceInputs(
    node: ControlPlaneNodePlan,
    networkInterface: ec2.NetworkInterface,
    args: ControlPlaneArgs,
    shared: SharedInstanceInputs,
  ): ec2.InstanceArgs {
    const { instanceType, volume, terminationProtection, liftsProtection } = args.controlPlane;
    return {
      ami: shared.ami,
      instanceType,
      // The subnet, IP address and security groups come with the network interface, and EC2 rejects them as inputs of
      // the instance.
      primaryNetworkInterface: { networkInterfaceId: networkInterface.id },
      iamInstanceProfile: args.instanceProfileName,
      metadataOptions: INSTANCE_METADATA_OPTIONS,
      disableApiTermination: terminationProtection,
      ...(liftsProtection ? { forceDestroy: true } : {}),
      monitoring: true,
      ebsOptimized: true,
      userDataBase64: shared.userData,
      // Talos reads user data only when it first starts, so a change of the user data needs a new instance.
      userDataReplaceOnChange: true,
      rootBlockDevice: {
        volumeType: "gp3",
        volumeSize: volume.sizeGiB,
        iops: volume.iops,
        throughput: volume.throughputMiBps,
        encrypted: true,
        kmsKeyId: args.volumesKeyArn,
        deleteOnTermination: true,
        // The root volume is tagged here instead of with `volumeTags`, which would also take over the volumes that the
        // cluster attaches later.
        tags: this.buildTags(node, args),
      },
      tags: {
        ...this.buildTags(node, args),
        ...args.clusterTags,
        ...omitUndefined({ [MACHINE_CONFIG_DIGEST_TAG]: args.digests?.[node.identity] }),
      },
    };
  }

  private buildTags(node: ControlPlaneNodePlan, args: ControlPlaneArgs): Record<string, string> {
    return tagged(args.tags, node.name, { "palisade:role": "control-plane", "palisade:identity": node.identity });
  }
}

/**
 * Returns the resource options that decide which changes an instance ignores in this run, and which changes replace it.
 * `inputs` are the names of the instance's inputs.
 */
function selectChangeOptions(
  node: ControlPlaneNodePlan,
  args: ControlPlaneArgs,
  inputs: readonly string[],
): pulumi.CustomResourceOptions {
  const disruptive = inputs.filter((name) => !CHANGED_IN_PLACE.includes(name));
  if (args.turns?.inPlace === true) {
    const replacing = disruptive.filter((name) => name !== "instanceType" && name !== "rootBlockDevice");
    return holdInputs([...replacing, "rootBlockDevice.encrypted", "rootBlockDevice.kmsKeyId"]);
  }
  const running = args.turns?.running?.(node.identity);
  return {
    ...holdInputs(isHeld(node, args) ? [...disruptive, DIGEST_TAG_PATH] : []),
    // The instance has a tag with the digest of its machine configuration, and a change of that tag replaces the
    // instance. This is a fallback for `replacementTrigger`, which can be missing: a run that gets no answer from the
    // `reconcile` Lambda function removes the trigger from the Pulumi state, but keeps the tag.
    ...(running === undefined ? {} : { replaceOnChanges: [DIGEST_TAG_PATH] }),
    // The `replacementTrigger` is the digest of the planned machine configuration, so a new configuration replaces the
    // instance. A node that this run must not replace gets the digest of its current configuration instead.
    //
    // Stacks of older Palisade releases have no trigger yet. They keep their instances, because the Pulumi engine
    // replaces nothing when a `replacementTrigger` appears or disappears.
    ...omitUndefined({ replacementTrigger: isHeld(node, args) ? running : args.digests?.[node.identity] }),
  };
}

/**
 * Describes the planned changes that a control plane node doesn't get, because this run must neither replace nor stop
 * it.
 */
function describeHeldNodeChanges(
  { identity, zoneKey }: ControlPlaneNodePlan,
  instance: ec2.Instance,
  { subnetId }: ec2.NetworkInterface,
  args: ControlPlaneArgs,
  shared: SharedInstanceInputs,
): pulumi.Output<string[]> {
  const { instanceType, nodes, volume } = args.controlPlane;
  const running = args.turns?.running?.(identity) ?? instance.tags.apply((tags) => tags?.[MACHINE_CONFIG_DIGEST_TAG]);
  return describeDeferredPropertyChanges(`control plane node ${identity}`, {
    "machine configuration": [running, args.digests?.[identity]],
    "instance type": [instance.instanceType, instanceType],
    ...pairDeployedAndPlannedEbsSettings(instance.rootBlockDevice, volume),
    subnet: [subnetId, getSubnetId(args.subnetIds, "control-plane", zoneKey)],
    // The AMI and the user data are compared only if there are several nodes, because a single control plane node is
    // updated in place, and so keeps its AMI and user data.
    ...(nodes.length > 1 && {
      AMI: [instance.ami, shared.ami],
      "user data": [instance.userDataBase64, shared.userData],
    }),
  });
}

/**
 * Returns whether this run must neither replace nor stop a node. That is the case if the node's zone is marked as
 * unavailable, or if the rolling update defers the node's changes.
 */
function isHeld({ identity, isUnavailable }: ControlPlaneNodePlan, { turns }: ControlPlaneArgs): boolean {
  return isUnavailable === true || turns?.held.has(identity) === true;
}

/** The AMI and the user data, which are the same for all control plane nodes. */
interface SharedInstanceInputs {
  readonly ami: pulumi.Input<string>;
  readonly userData: string;
}
