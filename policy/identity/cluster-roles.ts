/**
 * Checks that the IAM roles of nodes, Lambda functions and add-ons have only the permissions that the stack file gives
 * them.
 */
import { type Check, eachRule, fail, inconclusive, PASS } from "../rule";
import { spellDocs } from "../spelling";
import { ROLE } from "../stack/aws-types";
import { policyFactsOf } from "../stack/environment";
import { isAddedByTeam, isFromStackFile } from "../stack/origin";
import type { ResourceView, StackView } from "../stack/stack";
import { at } from "../stack/value";
import { allowStatements } from "./iam";

const INLINE = "aws:iam/rolePolicy:RolePolicy";

/**
 * The resource types that change the permissions of an IAM role, each with the property that names the role. The
 * "Exclusive" types also remove IAM policies from the role, including Palisade's Deny statements.
 */
export const ROLE_PROPERTIES: Readonly<Record<string, string>> = {
  [INLINE]: "role",
  "aws:iam/rolePolicyAttachment:RolePolicyAttachment": "role",
  "aws:iam/policyAttachment:PolicyAttachment": "roles",
  "aws:iam/rolePolicyAttachmentsExclusive:RolePolicyAttachmentsExclusive": "roleName",
  "aws:iam/rolePoliciesExclusive:RolePoliciesExclusive": "roleName",
};

export const clusterRoles = eachRule({
  id: "ACC-06",
  name: "roles-of-the-cluster-must-not-be-widened",
  since: "0.3.0",
  statement: "No resource of the team's adds permissions to a role of the nodes, functions, add-ons or deployments",
  severity: "high",
  remediation: `Give pods a PodRole. Add what the deploy role needs to account.deployPermissions (${spellDocs("docs/guides/iam.md")}).`,
  types: Object.keys(ROLE_PROPERTIES),
  check: (resource, stack) => (isAddedByTeam(stack, resource) ? checkTarget(stack, resource) : [PASS]),
});

/** Checks that a team's inline policy or policy attachment changes none of Palisade's IAM roles. */
function checkTarget(stack: StackView, resource: ResourceView): readonly Check[] {
  if (onlyDenies(stack, resource)) return [PASS];
  const property = ROLE_PROPERTIES[resource.type] ?? "";
  const { resources, externalIds, unknown } = stack.refer(resource, [property], ROLE);
  // Role names are compared in lower case, because IAM ignores their case.
  const named = new Set(externalIds.map((name) => name.toLowerCase()));
  const own = stack
    .ofType(ROLE)
    .filter((role) => isFromStackFile(role.urn) && (resources.includes(role) || named.has(String(role.props["name"]))))
    .map(({ name }) => name);
  // The deploy role is recognized by its name, because the `bootstrap` command creates it outside the stack.
  const deploy = named.has(`palisade-${policyFactsOf(stack).environment}-deploy`) ? ["deploy"] : [];
  const changed = [...own, ...deploy];
  if (changed.length > 0) return [fail(`changes the permissions of Palisade's role ${changed.join(", ")}`)];
  return [unknown && resources.length === 0 ? inconclusive(`${property} is not known, and may be Palisade's`) : PASS];
}

/**
 * Returns whether a resource is an inline IAM policy that can only take permissions away. It must have no Allow
 * statement, and must not have the name of one of Palisade's inline policies, which it would replace.
 */
function onlyDenies(stack: StackView, { type, props }: ResourceView): boolean {
  if (type !== INLINE || allowStatements(at(props, "policy"))?.length !== 0) return false;
  return !stack.ofType(INLINE).some((other) => isFromStackFile(other.urn) && other.props["name"] === props["name"]);
}
