/** Decides which findings a team may not treat as its own choice, because they concern Palisade's resources. */
import { explainWhyMustNotBePublic, PUBLIC_ENTRY_POINT_TYPES } from "../exposure/declared-public";
import { isFromStackFile } from "../stack/origin";
import { memoizePerStack, type ResourceView, type StackView } from "../stack/stack";
import { listNestedStrings } from "../stack/value";

/**
 * Matches the types of the stack, and of the components of a cluster, which a program can also create without an
 * `Environment`. `ApplicationNamespace` and `PodRole` are the team's, because its arguments decide what they allow.
 */
const CLUSTER_TYPES = /(?:^|\$)palisade:(?:aws:|talos:|kubernetes:AddOns(?:\$|$))|^pulumi:pulumi:Stack$/;

/** Matches the types that change a default of the whole account or region, on which Palisade's resources rely too. */
const ACCOUNT_WIDE_TYPES = /^aws:[^:]*(?:encryptionByDefault|accountPublicAccessBlock|[bB]lockPublicAccess\w*):/;

/** The properties with which an AWS resource, such as a rule or a policy, becomes a part of another resource. */
const ATTACHING_PROPERTIES = [
  "arn",
  "bucket",
  "function",
  "functionName",
  "keyId",
  "listenerArn",
  "loadBalancerArn",
  "queueUrl",
  "resourceArn",
  "role",
  "roles",
  "secretArn",
  "securityGroupId",
];

/**
 * Returns whether a URN is that of the stack or of one of Palisade's resources. No transform changes the answer,
 * because Pulumi lets none change a resource's parent.
 */
export function isPalisadeResource(urn: string): boolean {
  return isFromStackFile(urn) || CLUSTER_TYPES.test(urn.split("::")[2] ?? "");
}

/** Returns whether a policy's finding is about a resource that is Palisade's, or that extends or exposes one. */
export function concernsPalisade(stack: StackView | undefined, policy: string, urn: string): boolean {
  if (isPalisadeResource(urn)) return true;
  const resource = stack?.find(urn);
  if (stack === undefined || resource === undefined) return false;
  const isExposure = Object.hasOwn(PUBLIC_ENTRY_POINT_TYPES, policy);
  return (
    isAttachedToPalisade(stack, resource) || (isExposure && explainWhyMustNotBePublic(stack, resource) !== undefined)
  );
}

/** Returns the URNs, IDs, ARNs and names of Palisade's AWS resources. */
const listOwnIdentifiers = memoizePerStack(
  (stack): ReadonlySet<unknown> =>
    new Set(
      stack.resources
        .filter(({ type, urn }) => type.startsWith("aws:") && isPalisadeResource(urn))
        .flatMap(({ urn, props }) => [urn, props["id"], props["arn"], props["name"], props["bucket"]]),
    ),
);

function isAttachedToPalisade(stack: StackView, { type, props, propertyDependencies }: ResourceView): boolean {
  if (ACCOUNT_WIDE_TYPES.test(type)) return true;
  return (
    type.startsWith("aws:") &&
    ATTACHING_PROPERTIES.some((name) =>
      [...listNestedStrings(props[name]), ...(propertyDependencies[name] ?? [])].some((text) =>
        listOwnIdentifiers(stack).has(text),
      ),
    )
  );
}
