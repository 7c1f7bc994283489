/** What holds for resources of any service: tags, protection from deletion, and a form that rules can read. */
import {
  type Check,
  eachRule,
  fail,
  inconclusive,
  isNotTrue,
  judged,
  must,
  PASS,
  property,
  resourceRule,
  stackRule,
} from "../rule";
import { decoded } from "./accounts";
import { AWS_PROVIDER, BUCKET, KEY_TYPES, LOG_GROUP, SECRET, SECRET_VERSION, SUBNET, VPC } from "./aws-types";
import { environmentFacts } from "./environment";
import { oncePerStack, type ResourceView, type StackView } from "./stack";
import { TAGGABLE_TYPES } from "./taggable-types";
import { at, isHidden, isObject, type Known, UNKNOWN, type Value } from "./value";

/** What each resource must say, and how people write it: without a prefix, in lower case, the words joined. */
const REQUIRED: readonly (readonly [what: string, spellings: RegExp])[] = [
  ["environment", /^(?:environment|env|stage)$/],
  ["owner", /^(?:owner|team|ownedby)$/],
  ["data class", /^(?:data(?:class|classification|sensitivity)|classification)$/],
  ["cost center", /^cost(?:cent(?:er|re)|code|allocation)?$/],
];

export function isTaggable(type: string): boolean {
  return TAGGABLE_TYPES.has(/^aws:([^:]+):/.exec(type)?.[1] ?? "");
}

export const tags = stackRule({
  id: "CMP-03",
  name: "resources-must-have-required-tags",
  since: "0.2.0",
  statement: "Every AWS resource that can have tags names its environment, owner, data class and cost center",
  severity: "low",
  remediation: "Set them in palisade:tags, and create your own resources with { provider: cluster.aws }.",
  judge: (stack) =>
    stack.resources
      .filter(({ type }) => isTaggable(type))
      // An S3 object can have only ten tags, fewer than an environment. The issuer's bucket carries them for its files.
      .filter(({ urn }) => !urn.includes("$palisade:aws:TokenIssuer$aws:s3/bucketObjectv2:"))
      .flatMap(({ urn, type, props, hasUnlistedProvider }) => {
        // The provider gives Auto Scaling groups no default tags.
        const defaults = hasUnlistedProvider || type === "aws:autoscaling/group:Group" ? [] : defaultTags(stack);
        return judged(urn, [checkTags([tagNames(props["tags"]), tagNames(props["tagsAll"]), defaults])]);
      }),
});

function checkTags(names: readonly Known<readonly string[]>[]): Check {
  const missing = missingTags(names.flatMap((list) => (list === UNKNOWN ? [] : list)));
  if (missing.length === 0) return PASS;
  return names.includes(UNKNOWN)
    ? inconclusive("tags are not known")
    : fail(`must have tags for ${missing.join(", ")}`);
}

/** What tags with these names do not say. */
export function missingTags(names: readonly string[]): readonly string[] {
  const words = names.map((name) =>
    name
      .toLowerCase()
      .replace(/^.*[:/]/, "")
      .replaceAll(/[^a-z]/g, ""),
  );
  return REQUIRED.filter(([, spelling]) => !words.some((word) => spelling.test(word))).map(([what]) => what);
}

/** Names of tags that have a value; auto-scaling groups have a list of blocks. */
function tagNames(value: Value | undefined): Known<readonly string[]> {
  if (isHidden(value)) return UNKNOWN;
  if (Array.isArray(value)) return (value as readonly Value[]).map((tag) => String(at(tag, "key")));
  return isObject(value) ? Object.keys(value).filter((name) => value[name] !== "") : [];
}

/** Tags that every provider of the stack sets: which of several makes a resource is not known here. */
const defaultTags = oncePerStack((stack): Known<readonly string[]> => {
  const all = stack.ofType(AWS_PROVIDER).map(({ props }) => tagNames(at(decoded(props["defaultTags"]), "tags")));
  const [first = []] = all;
  if (first === UNKNOWN || all.includes(UNKNOWN)) return UNKNOWN;
  return first.filter((name) => all.every((names) => names !== UNKNOWN && names.includes(name)));
});

/** What cannot be made again once it is gone: keys, and what holds data. */
const STATEFUL = [
  ...KEY_TYPES,
  BUCKET,
  SECRET,
  LOG_GROUP,
  "aws:dynamodb/table:Table",
  "aws:ebs/volume:Volume",
  "aws:efs/fileSystem:FileSystem",
  "aws:rds/cluster:Cluster",
  "aws:rds/instance:Instance",
  "aws:backup/vault:Vault",
];

export const deletionProtection = eachRule({
  id: "BCK-08",
  name: "stateful-resources-must-be-protected-from-deletion",
  since: "0.2.0",
  statement: "Keys, buckets, secrets and data stores are protected from deletion, unless the environment is disposable",
  severity: "high",
  remediation: "Set the resource option protect: true, and forceDestroy: false on buckets.",
  types: STATEFUL,
  check: (resource, stack) => {
    // Only an environment that says so is disposable.
    if (environmentFacts(stack)?.disposable === true) return undefined;
    return [
      protection(stack, resource),
      property(resource, "forceDestroy", isNotTrue, "be false: it deletes what the bucket holds"),
      // Secrets Manager keeps a deleted secret for a month, unless it is told not to.
      property(resource, "recoveryWindowInDays", (days) => days !== 0, "not be 0: the secret would be gone at once"),
    ];
  },
});

/** A secret whose value the stack writes is no loss: the next run writes it again. */
function protection(stack: StackView, resource: ResourceView): Check {
  const isWritten =
    resource.type === SECRET && stack.referrers(resource, SECRET_VERSION, "secretId").resources.length > 0;
  return must(resource.protect || isWritten, "must have the resource option protect");
}

const ELSEWHERE = "creates or changes resources in a form that no policy can evaluate";
/** What the proof of reachability does not follow. */
const WAY_IN = "allows ingress by a path that no policy can evaluate";

const IPV6 = "has IPv6 addresses, which no policy follows";

/**
 * Another provider for AWS, shell commands, programs that run as resources, templates; instances whose groups and roles rules do not look for there; and networks
 * that AWS made, in which nobody has chosen what is there.
 */
const UNREAD =
  /^(?:aws-native|command|pulumi-(?:nodejs|python)):|^aws:(?:cloudformation\/|ec2\/(?:defaultSubnet|defaultVpc|fleet|launchConfiguration):)/;
const WAYS_IN =
  /^aws:(?:apigateway(?:v2)?\/vpcLink|ec2\/(?:networkInterfaceSecurityGroupAttachment|vpcEndpointService|vpcIpv4CidrBlockAssociation|vpnGatewayRoutePropagation)|ec2transitgateway\/instanceConnectEndpoint|elb\/loadBalancer|globalaccelerator\/endpointGroup|ram\/resourceAssociation):/;

/** Says it once, so that no other rule has to repeat what it could not see. */
export const unreadResources = resourceRule({
  id: "INF-03",
  name: "resources-must-be-in-a-form-that-rules-read",
  since: "0.2.0",
  statement: "Nothing opens the network in a form that policies cannot read: a template, a command, a second provider",
  severity: "high",
  remediation: "Declare it with the AWS provider's own type; or review what it does, and suppress the finding.",
  check: ({ type, props }) => {
    const hasIpv6 =
      (type === VPC || type === SUBNET) &&
      ["ipv6CidrBlock", "assignGeneratedIpv6CidrBlock"].some((name) => (props[name] ?? false) !== false);
    const problem = UNREAD.test(type) ? ELSEWHERE : hasIpv6 ? IPV6 : WAYS_IN.test(type) ? WAY_IN : undefined;
    return problem === undefined ? undefined : [inconclusive(problem)];
  },
});
