/** Builds the state of a team's own Talos stack, with the Talos provider's resource types and nothing of Palisade. */
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { createResource, type FixtureProperties, toResourceId } from "./fixture";

const NODES = [1, 2, 3];
const TAGS = { Owner: "platform", Environment: "test" };

/** A patch that lets everybody do everything in the Kubernetes API. */
export const WEAKENING_PATCH =
  "cluster:\n  apiServer:\n    extraArgs:\n      anonymous-auth: 'true'\n      authorization-mode: AlwaysAllow\n";

export interface OwnStackArgs {
  readonly machineConfigurationInput: unknown;
  readonly configPatches: unknown;
  /** The provider's output. */
  readonly machineConfiguration: unknown;
  /** The network that may reach the Talos API. */
  readonly talosApiCidr?: string;
}

/** Returns three private control plane nodes, each with a ConfigurationApply, and their network. */
export function createOwnStack({
  machineConfiguration,
  talosApiCidr = "10.0.2.0/24",
  ...inputs
}: OwnStackArgs): readonly UntypedStateResource[] {
  const [vpcId, subnetId, routeTableId, groupId] = ["vpc", "private", "routes", "nodes"].map(toResourceId);
  const allow = (fromPort: number, toPort: number, source: FixtureProperties) => ({
    description: `Port ${fromPort}`,
    protocol: "tcp",
    fromPort,
    toPort,
    ...source,
  });
  return [
    createResource("pulumi:pulumi:Stack", "palisade-test", {}, { id: null }),
    createResource("aws:ec2/vpc:Vpc", "vpc", { cidrBlock: "10.0.0.0/16", tags: TAGS }),
    createResource("aws:ec2/subnet:Subnet", "private", { vpcId, cidrBlock: "10.0.0.0/24", tags: TAGS }),
    createResource("aws:ec2/routeTable:RouteTable", "routes", { vpcId, routes: [], tags: TAGS }),
    createResource("aws:ec2/routeTableAssociation:RouteTableAssociation", "association", { routeTableId, subnetId }),
    createResource("aws:ec2/securityGroup:SecurityGroup", "nodes", {
      vpcId,
      description: "Control plane nodes",
      tags: TAGS,
      ingress: [
        allow(6443, 6443, { cidrBlocks: ["10.0.0.0/22"] }),
        allow(50000, 50000, { cidrBlocks: [talosApiCidr] }),
        allow(2379, 2380, { self: true }),
      ],
    }),
    ...NODES.flatMap((number) => [
      createResource("aws:ec2/instance:Instance", `node-${number}`, {
        ami: "ami-0123456789abcdef0",
        subnetId,
        privateIp: `10.0.0.1${number}`,
        vpcSecurityGroupIds: [groupId],
        associatePublicIpAddress: false,
        metadataOptions: { httpTokens: "required", httpPutResponseHopLimit: 1 },
        rootBlockDevice: { encrypted: true },
        tags: TAGS,
      }),
      createResource(
        "talos:machine/configurationApply:ConfigurationApply",
        `apply-${number}`,
        { node: `10.0.0.1${number}`, ...inputs },
        { outputs: { machineConfiguration } },
      ),
    ]),
  ];
}

/** Returns a bucket that everybody may read and write, unless its public access block is on. */
export function createPublicBucket(isBlocked = false): readonly UntypedStateResource[] {
  const bucket = toResourceId("uploads");
  const Statement = [
    { Effect: "Allow", Principal: "*", Action: ["s3:GetObject", "s3:PutObject"], Resource: "arn:aws:s3:::uploads/*" },
  ];
  return [
    createResource("aws:s3/bucket:Bucket", "uploads", { bucket: "uploads" }),
    createResource("aws:s3/bucketPolicy:BucketPolicy", "policy", { bucket, policy: JSON.stringify({ Statement }) }),
    createResource("aws:s3/bucketPublicAccessBlock:BucketPublicAccessBlock", "block", {
      bucket,
      blockPublicAcls: isBlocked,
      blockPublicPolicy: isBlocked,
      ignorePublicAcls: isBlocked,
      restrictPublicBuckets: isBlocked,
    }),
  ];
}

/** Returns a resource of the last type, whose parents have the other types. */
export function createNestedResource(...types: readonly string[]): UntypedStateResource {
  const resource = createResource(types.at(-1) ?? "", "part", {}, { id: null });
  return { ...resource, urn: `urn:pulumi:test::palisade::${types.join("$")}::part` };
}
