/** Stack files of environments whose network another team manages, and changes to them that policies must reject. */
import { join } from "node:path";
import type { State } from "../../../cli/evaluate/judge";
import { ROOT } from "../../../cli/lib/root";
import { readStackFile, type StackFile } from "../../../config/read/stack-file";
import { changed } from "../stack/changed-settings";
import { ownStackFile } from "../stack/own-environments";
import { recordedStack } from "../stack/recorded-environment";
import type { Inputs } from "./fixture";
import { EGRESS_RULE, GROUP, INGRESS_RULE } from "./openings";
import type { Draft, IDS } from "./recorded";

export const EXISTING_VPC = readStackFile(join(ROOT, "examples", "existing-vpc"), "prod");

const { vpcId, subnets } = JSON.parse(EXISTING_VPC.values["palisade:network"] ?? "") as {
  readonly vpcId: string;
  readonly subnets: readonly { readonly tier: string; readonly id: string }[];
};
const findSubnet = (tier: string): string => subnets.find((subnet) => subnet.tier === tier)?.id ?? "";

export const CENTRAL_EGRESS = changed(ownStackFile("staging"), "network", { nat: "transit-gateway" });

export async function record(stackFile: StackFile, ids: (typeof IDS)[number]): Promise<State> {
  return (await recordedStack(stackFile, ids)).judged;
}

export interface NetworkChange {
  readonly change: string;
  apply(draft: Draft): void;
  /** The pattern that one of the findings must match, in the form "<policy> <resource>: <message>". */
  readonly finding: RegExp;
}

function allow(type: string, role: string, port: number, peer: Inputs): NetworkChange["apply"] {
  const inputs = { ipProtocol: "tcp", fromPort: port, toPort: port, description: "Opened", ...peer };
  return (draft) =>
    draft.add(type, "opened", inputs, { securityGroupId: draft.first(GROUP, { "palisade:role": role }) });
}

export const OPENINGS: readonly NetworkChange[] = [
  {
    change: "a port for a private network that has no declared route",
    apply: allow(INGRESS_RULE, "worker", 8080, { cidrIpv4: "172.20.0.0/16" }),
    finding: /^reachability-must-equal-the-port-matrix opened: other-networks reaches worker on 8080\/tcp/,
  },
  {
    change: "the Talos API for the internet, which the company's network may forward",
    apply: allow(INGRESS_RULE, "control-plane", 50000, { cidrIpv4: "0.0.0.0/0" }),
    finding: /^guarded-ports-must-not-be-reachable-from-the-internet .*: the internet reaches 50000\/tcp/,
  },
  {
    change: "another port to any address",
    apply: allow(EGRESS_RULE, "worker", 8080, { cidrIpv4: "0.0.0.0/0" }),
    finding: /^reachability-must-equal-the-port-matrix opened: worker reaches internet on 8080\/tcp/,
  },
  {
    change: "443 to a private network from a role without internet access",
    apply: allow(EGRESS_RULE, "management-function", 443, { cidrIpv4: "172.20.0.0/16" }),
    finding: /^reachability-must-equal-the-port-matrix opened: management-function reaches other-networks on 443/,
  },
  {
    change: "a port for the addresses of a worker subnet, where others may have hosts",
    apply: allow(INGRESS_RULE, "control-plane", 8080, { cidrIpv4: "10.60.1.0/24" }),
    finding: /^reachability-must-equal-the-port-matrix opened: other-hosts reaches control-plane on 8080\/tcp/,
  },
  {
    change: "a port for a part of the VPC that the stack file doesn't name",
    apply: allow(INGRESS_RULE, "worker", 8080, { cidrIpv4: "10.60.0.224/27" }),
    finding: /^reachability-must-equal-the-port-matrix opened: other-hosts reaches worker on 8080\/tcp/,
  },
  {
    change: "a missing security group rule",
    apply: (draft) =>
      draft.remove(draft.named(INGRESS_RULE, "security-groups-control-plane-ingress-worker-to-control-plane-trustd")),
    finding: /^reachability-must-equal-the-port-matrix .*: worker does not reach control-plane on 50001\/tcp/,
  },
  {
    change: "a function in a provisioning subnet",
    apply: (draft) =>
      draft.add("aws:lambda/function:Function", "own", { vpcConfig: { subnetIds: [findSubnet("provisioning")] } }, {}),
    finding: /^maintenance-mode-must-admit-only-provisioning /,
  },
  {
    change: "the bastion in a subnet of the control plane",
    apply: (draft) =>
      draft.change(draft.first("aws:ec2/instance:Instance", { "palisade:role": "bastion" }), {
        subnetId: findSubnet("control-plane"),
      }),
    finding: /^parts-of-a-cluster-must-be-apart .*: subnet-\w+ is shared by administration and control plane nodes/,
  },
  {
    change: "an instance in a subnet that the stack file doesn't name",
    apply: (draft) => draft.add("aws:ec2/instance:Instance", "own", { subnetId: "subnet-0fffffff" }, {}),
    finding: /^nodes-must-be-in-private-subnets own: is in a subnet that is not in the stack/,
  },
];

export const VPC_CHANGES: readonly NetworkChange[] = (
  [
    ["route:Route", { routeTableId: "rtb-0fffffff", destinationCidrBlock: "172.20.0.0/16" }],
    ["routeTable:RouteTable", { vpcId }],
    ["routeTableAssociation:RouteTableAssociation", { subnetId: findSubnet("worker") }],
    ["networkAclRule:NetworkAclRule", { networkAclId: "acl-0fffffff" }],
    ["networkAclAssociation:NetworkAclAssociation", { subnetId: findSubnet("worker") }],
    ["defaultSecurityGroup:DefaultSecurityGroup", { vpcId }],
    ["defaultRouteTable:DefaultRouteTable", { defaultRouteTableId: "rtb-0fffffff" }],
    ["subnet:Subnet", { vpcId, cidrBlock: "10.60.0.224/27" }],
    ["vpcEndpoint:VpcEndpoint", { vpcId, routeTableIds: ["rtb-0fffffff"] }],
    ["tag:Tag", { resourceId: findSubnet("endpoints"), key: "kubernetes.io/role/internal-elb" }],
  ] as const
).map(([type, inputs]) => ({
  change: type,
  apply: (draft) => draft.add(`aws:ec2/${type}`, "own", inputs, {}),
  finding: /^existing-vpc-must-not-be-changed own: \w+ names a part of a VPC that the stack doesn't own$/,
}));
