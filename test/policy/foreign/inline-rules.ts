/** A stack as many teams have it: one VPC, security groups with their rules inline, instances that get their Talos configuration as plain user data. */
import { createResource, createState, toResourceId } from "../../support/policy/fixture";
import { createHardenedDocuments, toMachineConfigYaml } from "../../support/policy/machine-config-fixture";

const GROUP = "aws:ec2/securityGroup:SecurityGroup";
const anywhere = { protocol: "-1", fromPort: 0, toPort: 0, cidrBlocks: ["0.0.0.0/0"] };

const controlPlane = (name: string, inputs: Readonly<Record<string, unknown>> = {}) =>
  createResource(
    "aws:ec2/instance:Instance",
    name,
    {
      ami: "ami-0a1b2c3d4e5f60718",
      instanceType: "m5.large",
      subnetId: toResourceId("public-a"),
      vpcSecurityGroupIds: [toResourceId("masters")],
      userData: toMachineConfigYaml(createHardenedDocuments("1.13")),
      rootBlockDevice: { encrypted: true, kmsKeyId: "alias/disks" },
      metadataOptions: { httpTokens: "required", httpPutResponseHopLimit: 1 },
      tags: { Name: name },
      ...inputs,
    },
    { protect: true },
  );

export const INLINE_RULES = createState(
  createResource("pulumi:pulumi:Stack", "k8s-live", {}, { id: null }),
  createResource("aws:ec2/vpc:Vpc", "net", { cidrBlock: "172.20.0.0/16", enableDnsSupport: true }),
  createResource("aws:ec2/internetGateway:InternetGateway", "igw", { vpcId: toResourceId("net") }),
  createResource("aws:ec2/subnet:Subnet", "public-a", {
    vpcId: toResourceId("net"),
    cidrBlock: "172.20.1.0/24",
    mapPublicIpOnLaunch: true,
  }),
  createResource("aws:ec2/routeTable:RouteTable", "out", {
    vpcId: toResourceId("net"),
    routes: [{ cidrBlock: "0.0.0.0/0", gatewayId: toResourceId("igw") }],
  }),
  createResource("aws:ec2/routeTableAssociation:RouteTableAssociation", "out-a", {
    subnetId: toResourceId("public-a"),
    routeTableId: toResourceId("out"),
  }),
  createResource(GROUP, "masters", {
    vpcId: toResourceId("net"),
    description: "masters",
    ingress: [
      // Meant for the Kubernetes API; the range holds Talos' and trustd's ports, too.
      { protocol: "tcp", fromPort: 6443, toPort: 50001, cidrBlocks: ["0.0.0.0/1", "128.0.0.0/1"] },
      { protocol: "tcp", fromPort: 2379, toPort: 2380, self: true },
    ],
    egress: [anywhere],
  }),
  controlPlane("master-1"),
  controlPlane("master-2", { metadataOptions: { httpTokens: "optional" }, keyName: "ops" }),
);
