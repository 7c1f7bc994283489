import * as ec2 from "@pulumi/aws/ec2";
import * as ssm from "@pulumi/aws/ssm";
import type * as pulumi from "@pulumi/pulumi";
import type { BastionPlan } from "../../model/access";
import { Component, planned, tagged } from "../component";
import type { BaseInfrastructure } from "../foundation";
import { getSubnetId, INSTANCE_METADATA_OPTIONS, resolveAmiId, type SubnetIdsByTierAndZone } from "../nodes/instance";

export interface BastionArgs {
  /** The bastion's plan, from `plan.access.bastion`. */
  readonly bastion: BastionPlan;
  /** Subnet IDs by tier and zone letter, such as `worker-a`. */
  readonly subnetIds: SubnetIdsByTierAndZone;
  /** ID of the `admin` security group, which has no inbound rule. */
  readonly securityGroupId: pulumi.Input<string>;
  /** Name of the instances' IAM instance profile. */
  readonly instanceProfileName: pulumi.Input<string>;
  /** ARN of the KMS key that encrypts EBS volumes. */
  readonly volumesKeyArn: pulumi.Input<string>;
  /**
   * Resources that must exist before the bastion, because its SSM agent needs them when it starts. If the agent's first
   * registration fails, it retries with ever longer delays.
   */
  readonly after: readonly pulumi.Resource[];
  /** Tags for every resource: `plan.tags`. */
  readonly tags: Readonly<Record<string, string>>;
}

/**
 * A bastion host that users reach through Session Manager. It connects out to SSM and accepts no inbound connections.
 * Its disk contains nothing that needs to be kept.
 */
export class Bastion extends Component {
  /** ID of the EC2 instance. */
  readonly instanceId: pulumi.Output<string>;
  /**
   * ID of the standby instance in another zone, if the plan has one. The standby always runs, so that access doesn't
   * depend on a launch while a zone is down.
   */
  readonly standbyInstanceId: pulumi.Output<string> | undefined;
  /** The EC2 instances. */
  readonly instances: readonly ec2.Instance[];

  constructor(name: string, args: BastionArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:Bastion", name, opts);
    const { bastion } = args;
    const ami = resolveAmiId(bastion.image, undefined, { parent: this });
    const createInstance = (suffix: string, zoneKey: string, otherZoneKey = zoneKey): ec2.Instance => {
      // The stack file's `account.unavailableZone` names a zone with an outage, in which EC2 may be unable to change or
      // create an instance. That would also block the Kubernetes provider, which depends on the bastion. So an existing
      // bastion in that zone keeps its AMI, instance type, subnet and security groups, and a terminated one is
      // recreated in the other bastion's zone, if there is one.
      const isUnavailable = zoneKey === bastion.unavailableZoneKey;
      const tags = tagged(args.tags, bastion.name + suffix, { "palisade:role": "bastion" });
      return new ec2.Instance(
        name + suffix,
        {
          ami,
          instanceType: bastion.instanceType,
          subnetId: getSubnetId(args.subnetIds, "management", isUnavailable ? otherZoneKey : zoneKey),
          vpcSecurityGroupIds: [args.securityGroupId],
          associatePublicIpAddress: false,
          iamInstanceProfile: args.instanceProfileName,
          metadataOptions: INSTANCE_METADATA_OPTIONS,
          monitoring: true,
          rootBlockDevice: {
            volumeType: "gp3",
            encrypted: true,
            kmsKeyId: args.volumesKeyArn,
            deleteOnTermination: true,
            tags,
          },
          tags,
        },
        this.child({
          dependsOn: [...args.after],
          // The provider would change the groups on the instance's network interface. The deploy role may not do that,
          // because the provider gives that interface no tags.
          replaceOnChanges: ["vpcSecurityGroupIds"],
          ...(bastion.deleteBeforeReplace && { deleteBeforeReplace: true }),
          ...(isUnavailable ? { ignoreChanges: ["ami", "instanceType", "subnetId", "vpcSecurityGroupIds"] } : {}),
        }),
      );
    };
    const { zoneKey, standbyZoneKey } = bastion;
    const instance = createInstance("", zoneKey, standbyZoneKey);
    const standby = standbyZoneKey === undefined ? undefined : createInstance("-standby", standbyZoneKey, zoneKey);
    this.instanceId = instance.id;
    this.standbyInstanceId = standby?.id;
    this.instances = standby === undefined ? [instance] : [instance, standby];
    for (const document of bastion.sessionDocuments) {
      new ssm.Document(
        `${name}-${document.key}`,
        {
          name: document.name,
          documentType: "Session",
          documentFormat: "JSON",
          content: JSON.stringify(document.content),
          tags: tagged(args.tags, document.name, { "palisade:role": "bastion" }),
        },
        this.child(),
      );
    }
    this.registerOutputs({ instanceId: this.instanceId });
  }
}

/**
 * Creates the bastion, or returns undefined if the plan has none. `awsApiPrerequisites` are the resources that the
 * bastion's SSM agent needs to call AWS when it starts.
 */
export function createBastion(
  { plan, network, securityGroups, roles, keyArns }: BaseInfrastructure,
  awsApiPrerequisites: readonly pulumi.Resource[],
  opts: pulumi.ComponentResourceOptions,
): Bastion | undefined {
  const { bastion } = plan.access;
  if (bastion === undefined) return undefined;
  return new Bastion(
    "bastion",
    {
      bastion,
      subnetIds: network.subnetIds,
      securityGroupId: securityGroups.id("admin"),
      instanceProfileName: planned(roles.instanceProfileNames.bastion, "instance profile bastion"),
      volumesKeyArn: keyArns.volumes,
      after: [...awsApiPrerequisites, ...(roles.policies.bastion ?? [])],
      tags: plan.tags,
    },
    opts,
  );
}
