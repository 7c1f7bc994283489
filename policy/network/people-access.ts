/** Checks the access methods for users, which must be a Client VPN endpoint or a bastion behind Session Manager. */

import { cidrOf } from "../reachability/network";
import { opens, opensEverything, ports } from "../reachability/traffic";
import {
  type Check,
  fail,
  inconclusive,
  isNotTrue,
  isTrue,
  type Judgement,
  judged,
  judgeEach,
  must,
  PASS,
  property,
  resourceRule,
  stackRule,
} from "../rule";
import { CLIENT_VPN, INSTANCE, VPC, VPN_AUTHORIZATION } from "../stack/aws-types";
import { clusterFacts } from "../stack/environment";
import type { ResourceView, StackView } from "../stack/stack";
import { at, flag, isHidden, type Known, listOf, UNKNOWN, type Value } from "../stack/value";
import { yamlDocuments } from "../stack/yaml-documents";
import { blockContains, parseBlock } from "./block";
import { isBastion, partInterfaces } from "./interfaces";
import { type GroupRule, groupRules } from "./security-group-rules";

const SESSION_DOCUMENT = "aws:ssm/document:Document";
const CERTIFICATE = ["certificate-authentication"];
/** The Client VPN authentication types that identify the user and the user's groups. */
const SIGN_ON = ["federated-authentication", "directory-service-authentication"];
/** Returns whether a Client VPN endpoint requires one of the given authentication types. */
function authenticatesBy({ props }: ResourceView, types: readonly string[]): Known<boolean> {
  const given = listOf(at(props, "authenticationOptions")).map((option) => at(option, "type"));
  if (given.some((type) => typeof type === "string" && types.includes(type))) return true;
  return given.some(isHidden) ? UNKNOWN : false;
}

export const signOn = resourceRule({
  id: "INF-15",
  name: "way-in-must-ask-who-comes",
  since: "0.2.0",
  statement: "Users connect through a VPN with single sign-on and logs, or through Session Manager",
  severity: "high",
  references: ["AWS FSBP EC2.51"],
  remediation:
    "Give the Client VPN certificate-authentication and federated-authentication, a connection log and splitTunnel: true; give a bastion an instance profile for Session Manager and no public address.",
  types: [CLIENT_VPN, INSTANCE],
  check: (resource) => {
    if (resource.type === CLIENT_VPN) return checkVpn(resource);
    return isBastion(resource) ? checkBastion(resource) : undefined;
  },
});

function checkVpn(endpoint: ResourceView): readonly Check[] {
  const asks = (types: readonly string[], what: string) => {
    const asked = authenticatesBy(endpoint, types);
    if (asked === UNKNOWN) return inconclusive(`it is not known whether authenticationOptions ask for ${what}`);
    return must(asked, `authenticationOptions must ask for ${what}`);
  };
  return [
    asks(CERTIFICATE, "a client certificate"),
    asks(SIGN_ON, "a sign-on (federated or by a directory)"),
    property(endpoint, ["connectionLogOptions", "enabled"], isTrue, "be true"),
    // A `splitTunnel` of false fails even if it is intended, because the provider also fills in false when the program
    // sets nothing.
    property(endpoint, "splitTunnel", isTrue, "be true: all traffic of a client would go through the VPC"),
  ];
}

function checkBastion(bastion: ResourceView): readonly Check[] {
  const isGiven = (profile: Value | undefined) => profile !== undefined;
  return [
    property(bastion, "associatePublicIpAddress", isNotTrue, "be false: Session Manager needs no public address"),
    isHidden(at(bastion.props, "iamInstanceProfile"))
      ? PASS
      : property(bastion, "iamInstanceProfile", isGiven, "be set: Session Manager needs it"),
  ];
}

export const connectionLogs = resourceRule({
  id: "MON-10",
  name: "connections-of-people-must-be-logged",
  since: "0.2.0",
  statement: "VPN connections and Session Manager shells are logged",
  severity: "medium",
  references: ["AWS FSBP EC2.51"],
  remediation: "Set connectionLogOptions, and a log group or bucket in the inputs of a session document.",
  types: [CLIENT_VPN, SESSION_DOCUMENT],
  check: (resource) => {
    if (resource.type === CLIENT_VPN) return [checkVpnLog(resource)];
    return at(resource.props, "documentType") === "Session" ? [checkSession(resource)] : undefined;
  },
});

function checkVpnLog({ props }: ResourceView): Check {
  const enabled = flag(at(props, "connectionLogOptions", "enabled"));
  if (isHidden(enabled)) return inconclusive("connectionLogOptions.enabled is not known");
  return must(
    enabled === true && (at(props, "connectionLogOptions", "cloudwatchLogGroup") ?? "") !== "",
    "connectionLogOptions must be enabled and name a log group",
  );
}

/**
 * Checks that a Session Manager document logs sessions to a log group or a bucket. Port forwarding is exempt, because
 * it has no text to log and CloudTrail records who opened it.
 */
function checkSession({ props }: ResourceView): Check {
  const content = at(props, "content");
  const read = typeof content === "string" ? yamlDocuments(content) : { problem: "is not known" };
  if ("problem" in read) return inconclusive(`content ${read.problem}`);
  const [document] = read.documents;
  const places = ["cloudWatchLogGroupName", "s3BucketName"].map((name) => at(document, "inputs", name) ?? "");
  return must(
    at(document, "sessionType") === "Port" || places.some((place) => place !== ""),
    "content must name a log group or bucket for what is typed",
  );
}

/**
 * The shortest prefix length that a VPN authorization rule may name. A wider CIDR block is more than one environment.
 */
const WIDEST_PREFIX = 16;
const LOGINS = [
  { name: "SSH (22/tcp)", port: 22 },
  { name: "Remote Desktop (3389/tcp)", port: 3389 },
] as const;

export const narrowAccess = stackRule({
  id: "INF-15",
  name: "way-in-must-be-narrow",
  since: "0.2.0",
  statement: "A VPN admits named groups to named networks, bastions have no ingress, and nothing opens SSH or RDP",
  severity: "high",
  remediation:
    "Authorize one group for single subnet tiers; remove rules to bastions and SSH: Session Manager needs none.",
  judge: (stack) => {
    const rules = groupRules(stack).filter(({ direction }) => direction === "ingress");
    return [
      ...judgeEach(stack.ofType(VPN_AUTHORIZATION), (rule) => [checkNetwork(stack, rule), checkPeople(stack, rule)]),
      ...bastions(stack, rules),
      ...rules.flatMap((rule) => judged(rule.resource.urn, checkLogins(rule))),
    ];
  },
});

/**
 * Checks that a VPN authorization rule names a network that is no wider than /16 and does not contain an entire VPC.
 */
function checkNetwork(stack: StackView, rule: ResourceView): Check {
  const block = parseBlock(rule.props["targetNetworkCidr"]);
  if (block === undefined) return inconclusive("targetNetworkCidr is not known");
  const vpcs = [clusterFacts(stack).vpcBlock ?? [], ...stack.ofType(VPC).map(cidrOf)].flat();
  return must(
    block.prefix >= WIDEST_PREFIX && !vpcs.some((vpc) => blockContains(block, vpc)),
    "targetNetworkCidr must be a part of the VPC, not all of it or more",
  );
}

/**
 * Checks that a VPN authorization rule names a user group. A VPN with only certificates passes here, because
 * certificates carry no group and its missing sign-on is reported on the VPN endpoint.
 */
function checkPeople(stack: StackView, rule: ResourceView): Check {
  const group = at(rule.props, "accessGroupId");
  if (isHidden(group)) return inconclusive("accessGroupId is not known");
  if (group !== undefined && group !== "") return PASS;
  const [endpoint] = stack.refer(rule, ["clientVpnEndpointId"], CLIENT_VPN).resources;
  const signsOn = endpoint === undefined ? UNKNOWN : authenticatesBy(endpoint, SIGN_ON);
  if (signsOn === UNKNOWN)
    return inconclusive(
      "has no accessGroupId, and it is not known whether its VPN asks for a sign-on, which has groups",
    );
  return must(!signsOn, "accessGroupId must name a group: without it everybody who can sign on is let in");
}

/**
 * Checks that no security group of an administration instance, such as a bastion, has an ingress rule with a source.
 */
function bastions(stack: StackView, rules: readonly GroupRule[]): readonly Judgement[] {
  const open = new Set(rules.filter(({ peers }) => peers.length > 0).map(({ group }) => group));
  return partInterfaces(stack)
    .filter(({ part, kind }) => part === "administration" && kind === "node")
    .flatMap(({ resources, groups }) =>
      judged(resources.at(-1)?.urn ?? "", [
        ...(groups?.resources ?? [])
          .filter((group) => open.has(group))
          .map(({ name }) => fail(`its security group ${name} lets somebody in; Session Manager needs no rule`)),
        ...(groups?.external || groups?.unknown
          ? [inconclusive("a security group of it is not in the stack or not known")]
          : []),
      ]),
    );
}

/**
 * Checks that an ingress rule opens neither SSH nor Remote Desktop. A rule that opens every port passes here, because
 * `ingress-must-list-its-ports` evaluates it.
 */
function checkLogins(rule: GroupRule): readonly Check[] {
  if (rule.peers.length === 0 || opensEverything(rule.ports) === true) return [PASS];
  return LOGINS.map(({ name, port }) => {
    const open = opens(rule.ports, ports("tcp", port, port));
    if (open === undefined) return inconclusive(`protocol or ports are not known, so ${name} may be open`);
    return must(!open, `opens ${name}; users connect by VPN or Session Manager`);
  });
}
