/**
 * Selects the access rules and roles that a waiting standby no longer declares. Its program ends with an error, so the
 * Pulumi engine deletes nothing by itself.
 */
import { getAtDottedPath } from "../../config/read/schema-walk";
import { DEFAULT_DENY_POLICY_NAME } from "../kubernetes/namespace";
import { keepReferences, type StateResource } from "../state";

const NETWORK_ACL_RULE_TYPE = "aws:ec2/networkAclRule:NetworkAclRule";

/** The types whose resources grant access, and have no data. */
const ACCESS_TYPES: readonly string[] = [
  "aws:iam/instanceProfile:InstanceProfile",
  "aws:iam/role:Role",
  "aws:iam/rolePolicy:RolePolicy",
  "aws:vpc/securityGroupEgressRule:SecurityGroupEgressRule",
  "aws:vpc/securityGroupIngressRule:SecurityGroupIngressRule",
  NETWORK_ACL_RULE_TYPE,
  "aws:ec2clientvpn/authorizationRule:AuthorizationRule",
  "kubernetes:rbac.authorization.k8s.io/v1:ClusterRole",
  "kubernetes:rbac.authorization.k8s.io/v1:ClusterRoleBinding",
  "kubernetes:rbac.authorization.k8s.io/v1:Role",
  "kubernetes:rbac.authorization.k8s.io/v1:RoleBinding",
  "kubernetes:networking.k8s.io/v1:NetworkPolicy",
  "kubernetes:cilium.io/v2:CiliumNetworkPolicy",
  "kubernetes:cilium.io/v2:CiliumClusterwideNetworkPolicy",
];

export interface DroppedAccess {
  /** The resources to delete, as `state` has them. */
  readonly deleted: readonly StateResource[];
  /** The dropped rules and roles that must stay, because something else that stays needs them. */
  readonly needed: readonly StateResource[];
  /** The state in a form in which `pulumi destroy --target` deletes `deleted`, and nothing else. */
  readonly state: readonly StateResource[];
}

/**
 * Finds Palisade's dropped rules and roles in the state after an update.
 *
 * @param registered The URNs that the program registered in that update.
 */
export function findDroppedAccess(after: readonly StateResource[], registered: ReadonlySet<string>): DroppedAccess {
  // The guard is registered after the whole environment. Without it, what is missing may only not have had its turn.
  if (!after.some(({ type, urn }) => type === "palisade:index:DestroyGuard" && registered.has(urn)))
    return { deleted: [], needed: [], state: after };
  // The old copy of a replaced rule gets a URN of its own, because a target selects all copies.
  const state = after.map((resource) =>
    resource.delete && registered.has(resource.urn) && isAccess(resource)
      ? { ...resource, urn: `${resource.urn}-${resource.id}` }
      : resource,
  );
  const dropped = state.filter(({ urn }) => !registered.has(urn));
  const carriesTraffic = createTrafficCheck(state, dropped);
  const deleted: StateResource[] = [];
  const needed: StateResource[] = [];
  const used = new Set<string>();
  // A resource follows those that its inputs come from, so one pass from the end finds all that are in use.
  for (const resource of state.toReversed()) {
    const isDropped = !registered.has(resource.urn) && isAccess(resource);
    if (isDropped && !used.has(resource.urn) && !carriesTraffic(resource)) {
      deleted.unshift(resource);
      continue;
    }
    if (isDropped) needed.unshift(resource);
    for (const urn of Object.values(resource.propertyDependencies ?? {}).flat()) used.add(urn);
  }
  // Pulumi rejects a target on which another resource depends, even if that was only for the order of their creation.
  const urns = new Set(deleted.map(({ urn }) => urn));
  return {
    deleted,
    needed,
    state: state.map((one) => (urns.has(one.urn) ? one : keepReferences(one, (urn) => !urns.has(urn)))),
  };
}

function isAccess({ urn, type, inputs, external }: StateResource): boolean {
  const isDenial = getAtDottedPath(inputs, "metadata.name") === DEFAULT_DENY_POLICY_NAME;
  return urn.includes("palisade:index:Environment$") && ACCESS_TYPES.includes(type) && !external && !isDenial;
}

/**
 * Returns a check for the rules without which the cluster would stop working, because these dropped resources stay:
 *
 * - A network ACL, which denies everything once it has no rules.
 * - The interface endpoints, to which AWS' names still resolve. Their traffic crosses several network ACLs.
 */
function createTrafficCheck(
  state: readonly StateResource[],
  dropped: readonly StateResource[],
): (rule: StateResource) => boolean {
  const listEndpointGroups = (resources: readonly StateResource[]): readonly unknown[] =>
    resources
      .filter(({ type }) => type === "aws:ec2/vpcEndpoint:VpcEndpoint")
      .flatMap(({ inputs }): unknown => inputs?.["securityGroupIds"] ?? []);
  const declaredGroups = listEndpointGroups(state.filter((resource) => !dropped.includes(resource)));
  const groups = listEndpointGroups(dropped).filter((id) => !declaredGroups.includes(id));
  return ({ type, inputs = {} }) =>
    type === NETWORK_ACL_RULE_TYPE
      ? groups.length > 0 || dropped.some(({ id }) => id === inputs["networkAclId"])
      : groups.includes(inputs["securityGroupId"]) || groups.includes(inputs["referencedSecurityGroupId"]);
}
