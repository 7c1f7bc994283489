/** Changes of routes, ACLs, balancers and groups that open a way which no single rule shows, or close one that is needed. */
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import type { FixtureProperties } from "../../support/policy/fixture";
import { EGRESS_RULE_TOKEN, INGRESS_RULE_TOKEN, SECURITY_GROUP_TOKEN } from "../../support/policy/openings";
import type { EditableState } from "../../support/policy/recorded-states";
import { getLogicalResourceName } from "../../support/stack/recorded-environment";
import type { Mutation } from "./mutation";

const MATRIX = "reachability-must-equal-the-port-matrix";
const GUARDED = "guarded-ports-must-not-be-reachable-from-the-internet";

const SUBNET = "aws:ec2/subnet:Subnet";
const ACL = "aws:ec2/networkAcl:NetworkAcl";
const ACL_RULE = "aws:ec2/networkAclRule:NetworkAclRule";
const PREFIX_LIST = "aws:ec2/managedPrefixList:ManagedPrefixList";
const ATTACHMENT = "aws:lb/targetGroupAttachment:TargetGroupAttachment";

const group = (draft: EditableState, role: string) => draft.first(SECURITY_GROUP_TOKEN, { "palisade:role": role });
const findInTier = (draft: EditableState, type: string, tier: string) =>
  draft.first(type, { "palisade:segment": tier });
const cidrOf = ({ inputs }: UntypedStateResource) => inputs["cidrBlock"];
const tcp = (port: number) => ({ ipProtocol: "tcp", fromPort: port, toPort: port, description: "Opened" });

const missing = (at: string, from: string, to: string, why: string) =>
  `${MATRIX} ${at}: ${from} does not reach ${to}, because of ${why}, but the cluster or a setting in the stack file needs that connection`;
const extra = (at: string, from: string, to: string, by: string) =>
  `${MATRIX} ${at}: ${from} reaches ${to}, but neither the cluster nor a setting in the stack file needs that connection; it is allowed by ${by}`;
const NEW_PORT = [extra("in", "worker", "control-plane on 9100/tcp", "out, in")];

/** Out of one group and into another: both have to let it through. */
function connect(
  draft: EditableState,
  from: string,
  to: string,
  inputs: FixtureProperties,
  peers: FixtureProperties = {},
): void {
  const byGroup = Object.keys(peers).length === 0;
  const rule = (type: string, name: string, own: string, other: string) =>
    draft.add(
      type,
      name,
      { ...inputs, ...peers },
      {
        securityGroupId: group(draft, own),
        ...(byGroup ? { referencedSecurityGroupId: group(draft, other) } : {}),
      },
    );
  rule(EGRESS_RULE_TOKEN, "out", from, to);
  rule(INGRESS_RULE_TOKEN, "in", to, from);
}

/** An entry that comes before all others. */
function aclEntry(draft: EditableState, segment: string, name: string, inputs: FixtureProperties): void {
  const first = { ruleNumber: 1, protocol: "tcp", ruleAction: "allow", egress: false };
  draft.add(ACL_RULE, name, { ...first, ...inputs }, { networkAclId: findInTier(draft, ACL, segment) });
}

const controlPlane = (draft: EditableState) =>
  draft.first("aws:ec2/networkInterface:NetworkInterface", { "palisade:role": "control-plane" });

/** Adds it, for others to refer to. */
function added(
  draft: EditableState,
  type: string,
  name: string,
  inputs: FixtureProperties,
  references: Readonly<Record<string, UntypedStateResource>> = {},
): UntypedStateResource {
  draft.add(type, name, inputs, references);
  const last = draft.state.deployment.resources.at(-1);
  if (last === undefined) throw new Error("nothing was added");
  return last;
}

export const REACHABILITY_MUTATIONS: readonly Mutation[] = [
  {
    rule: MATRIX,
    change: "answers of endpoints refused where workers are",
    apply: (draft) => {
      const cidrBlock = cidrOf(findInTier(draft, SUBNET, "endpoints"));
      aclEntry(draft, "worker", "refused", { ruleAction: "deny", fromPort: 32768, toPort: 60999, cidrBlock });
      const why = "ingress rules of network ACL network-acls-worker for return traffic (refused)";
      return [
        missing("refused", "worker", "api-load-balancer on 6443/tcp", why),
        missing("refused", "worker", "endpoint on 443/tcp", why),
      ];
    },
  },
  {
    rule: MATRIX,
    change: "a port between groups that no row has",
    apply: (draft) => {
      connect(draft, "worker", "control-plane", tcp(9100));
      return NEW_PORT;
    },
  },
  {
    rule: MATRIX,
    change: "two halves of the internet as peers, which are the nodes too",
    apply: (draft) => {
      added(draft, EGRESS_RULE_TOKEN, "out", tcp(9100), {
        securityGroupId: group(draft, "worker"),
        referencedSecurityGroupId: group(draft, "control-plane"),
      });
      const own = { securityGroupId: group(draft, "control-plane") };
      added(draft, INGRESS_RULE_TOKEN, "in", { ...tcp(9100), cidrIpv4: "0.0.0.0/1" }, own);
      added(draft, INGRESS_RULE_TOKEN, "high", { ...tcp(9100), cidrIpv4: "128.0.0.0/1" }, own);
      return NEW_PORT;
    },
  },
  {
    rule: MATRIX,
    change: "a prefix list that holds the workers",
    apply: (draft) => {
      const entries = [{ cidr: cidrOf(findInTier(draft, SUBNET, "worker")) }];
      draft.add(PREFIX_LIST, "list", { entries, addressFamily: "IPv4", maxEntries: 1, name: "list" }, {});
      draft.add(INGRESS_RULE_TOKEN, "in", tcp(9100), {
        securityGroupId: group(draft, "control-plane"),
        prefixListId: draft.first(PREFIX_LIST),
      });
      draft.add(EGRESS_RULE_TOKEN, "out", tcp(9100), {
        securityGroupId: group(draft, "worker"),
        referencedSecurityGroupId: group(draft, "control-plane"),
      });
      return NEW_PORT;
    },
  },
  {
    rule: MATRIX,
    change: "the API's targets on another port",
    apply: (draft) => {
      const targets = draft.state.deployment.resources.filter(({ type }) => type === ATTACHMENT);
      for (const target of targets) draft.change(target, { port: 8443 });
      const why = "targets of load balancer api-load-balancer-internal";
      return [missing("api-load-balancer-internal", "api-load-balancer", "control-plane on 6443/tcp", why)];
    },
  },
  {
    rule: GUARDED,
    change: "a balancer on the internet that forwards 443 to the Talos API",
    apply: (draft) => {
      const subnet = findInTier(draft, SUBNET, "public");
      const balancer = {
        loadBalancerType: "network",
        internal: false,
        enableCrossZoneLoadBalancing: true,
        enableDeletionProtection: true,
      };
      const loadBalancerArn = added(draft, "aws:lb/loadBalancer:LoadBalancer", "front", balancer, { subnets: subnet });
      const targets = { port: 50000, protocol: "TCP", targetType: "ip", preserveClientIp: "false" };
      const targetGroupArn = added(draft, "aws:lb/targetGroup:TargetGroup", "talos", targets);
      const listener = { port: 443, protocol: "TCP" };
      added(draft, "aws:lb/listener:Listener", "https", listener, { loadBalancerArn, defaultActions: targetGroupArn });
      const [targetId] = controlPlane(draft).inputs["privateIps"] as readonly string[];
      added(draft, ATTACHMENT, "target", { targetId }, { targetGroupArn });
      const cidr = cidrOf(subnet);
      aclEntry(draft, "control-plane", "entry", { fromPort: 50000, toPort: 50000, cidrBlock: cidr });
      aclEntry(draft, "public", "call", { fromPort: 443, toPort: 443, cidrBlock: "0.0.0.0/0" });
      aclEntry(draft, "public", "forward", { fromPort: 1024, toPort: 65535, cidrBlock: "0.0.0.0/0", egress: true });
      aclEntry(draft, "control-plane", "answer", { fromPort: 1024, toPort: 65535, cidrBlock: cidr, egress: true });
      added(
        draft,
        INGRESS_RULE_TOKEN,
        "in",
        { ...tcp(50000), cidrIpv4: cidr },
        { securityGroupId: group(draft, "control-plane") },
      );
      const nodes = ["control-plane", "worker"].map((role) => {
        const out = `security-groups-${role}-egress-${role}-to-internet-https`;
        return extra(out, role, "front on 443/tcp", `${out}, https`);
      });
      return [
        "talos-api-must-admit-administrators-only in: opens 50000/tcp (Talos API) to a private IPv4 block that is not in the stack file's access settings; only administrators and management functions may reach it",
        `${GUARDED} ${getLogicalResourceName(controlPlane(draft))}: the internet reaches 50000/tcp (Talos API) through https, in`,
        "load-balancer-must-not-lead-to-etcd-or-talos talos: port must not be a port of the Talos API",
        "resources-must-not-be-public front: the value of internal makes the resource public",
        "load-balancer-must-be-protected front: must have subnets in two zones or more",
        ...nodes,
        extra("in", "front", "control-plane on 50000/tcp", "talos, in"),
        extra("https", "internet", "front on 443/tcp", "https"),
      ];
    },
  },
];
