/** A stack as many teams have it: one VPC, security groups with their rules inline, instances that get their Talos configuration as plain user data. */
import { idOf, resource, stateOf } from "../../support/policy/fixture";
import { hardened, yamlOf } from "../../support/policy/machine-config-fixture";

const GROUP = "aws:ec2/securityGroup:SecurityGroup";
const anywhere = { protocol: "-1", fromPort: 0, toPort: 0, cidrBlocks: ["0.0.0.0/0"] };

const controlPlane = (name: string, inputs: Readonly<Record<string, unknown>> = {}) =>
  resource(
    "aws:ec2/instance:Instance",
    name,
    {
      ami: "ami-0a1b2c3d4e5f60718",
      instanceType: "m5.large",
      subnetId: idOf("public-a"),
      vpcSecurityGroupIds: [idOf("masters")],
      userData: yamlOf(hardened("1.13")),
      rootBlockDevice: { encrypted: true, kmsKeyId: "alias/disks" },
      metadataOptions: { httpTokens: "required", httpPutResponseHopLimit: 1 },
      tags: { Name: name },
      ...inputs,
    },
    { protect: true },
  );

export const INLINE_RULES = stateOf(
  resource("pulumi:pulumi:Stack", "k8s-live", {}, { id: null }),
  resource("aws:ec2/vpc:Vpc", "net", { cidrBlock: "172.20.0.0/16", enableDnsSupport: true }),
  resource("aws:ec2/internetGateway:InternetGateway", "igw", { vpcId: idOf("net") }),
  resource("aws:ec2/subnet:Subnet", "public-a", {
    vpcId: idOf("net"),
    cidrBlock: "172.20.1.0/24",
    mapPublicIpOnLaunch: true,
  }),
  resource("aws:ec2/routeTable:RouteTable", "out", {
    vpcId: idOf("net"),
    routes: [{ cidrBlock: "0.0.0.0/0", gatewayId: idOf("igw") }],
  }),
  resource("aws:ec2/routeTableAssociation:RouteTableAssociation", "out-a", {
    subnetId: idOf("public-a"),
    routeTableId: idOf("out"),
  }),
  resource(GROUP, "masters", {
    vpcId: idOf("net"),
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
