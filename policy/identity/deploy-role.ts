/**
 * Checks that the deploy role cannot become an administrator. The `bootstrap` command creates that role outside the
 * stack, so these policies read its settings in the stack file instead of a resource.
 */
import { eachRule, inconclusive, must } from "../rule";
import { spellDocs } from "../spelling";
import { ENVIRONMENT, isProduction, policyFactsOf } from "../stack/environment";
import { matchesWildcard } from "../stack/wildcard";
import { allowStatements, type Condition, covers, type Statement } from "./iam";
import { escalatingActions, matchesAny } from "./role-permissions";

export const deployBoundary = eachRule({
  id: "ACC-15",
  name: "production-deploy-role-must-be-bounded",
  since: "0.4.0",
  statement: "In production, the deploy role can only create roles that have a permissions boundary",
  severity: "high",
  remediation: `Set account.permissionsBoundaryArn, and run bootstrap (${spellDocs("docs/guides/iam.md#permissions-boundaries")}).`,
  types: [ENVIRONMENT],
  check: ({ urn }, stack) => {
    const { deployRole } = policyFactsOf(stack);
    if (deployRole === undefined || !isProduction(urn)) return undefined;
    return [
      must(
        deployRole.hasBoundary,
        "account.permissionsBoundaryArn is not set, so the deploy role can become an administrator",
      ),
    ];
  },
});

export const deployPermissions = eachRule({
  id: "ACC-15",
  name: "deploy-permissions-must-not-escalate",
  since: "0.4.0",
  statement: "No entry of account.deployPermissions lets the deploy role become an administrator",
  severity: "critical",
  remediation: `Name the actions and resources, and change roles only with a condition on iam:PermissionsBoundary (${spellDocs("docs/guides/iam.md#your-own-aws-resources")}).`,
  types: [ENVIRONMENT],
  check: (_, stack) => {
    const { deployRole } = policyFactsOf(stack);
    if (deployRole?.policy === undefined) return deployRole && [];
    const statements = allowStatements(deployRole.policy);
    if (statements === undefined) return [inconclusive("account.deployPermissions is not known")];
    return statements.map((statement, index) => {
      const found = listEscalations(statement);
      const more = found.length > 3 ? ` and ${found.length - 3} more` : "";
      return must(
        found.length === 0,
        `account.deployPermissions[${index}] allows ${found.slice(0, 3).join(", ")}${more}, so the deploy role can become an administrator`,
      );
    });
  },
});

/** The IAM actions that grant access to accounts or lift the organization's limits, whichever resource they name. */
const ORGANIZATION_ACTIONS = [
  "organizations:AttachPolicy",
  "organizations:DetachPolicy",
  "organizations:LeaveOrganization",
  "organizations:MoveAccount",
  "organizations:UpdatePolicy",
  "sso:AttachManagedPolicyToPermissionSet",
  "sso:CreateAccountAssignment",
  "sso:PutInlinePolicyToPermissionSet",
  "identitystore:CreateGroupMembership",
  "sts:AssumeRoot",
];

/**
 * Matches the IAM actions that write or attach a policy, or delete a permissions boundary. Allowing them on a single
 * identity is enough to escalate, because that identity can be given every permission, whatever its name or tags.
 */
const WRITES_POLICY = /^iam:(?:(?:Attach|Put)\w+Policy|CreatePolicyVersion|Delete\w+Boundary)$/;

/** Returns the actions of an Allow statement with which the deploy role could become an administrator. */
function listEscalations(statement: Statement): readonly string[] {
  const { resources, conditions } = statement;
  const isTagCondition = ({ key }: Condition) => /:resourcetag\//i.test(key);
  const onEveryResource = {
    ...statement,
    resources: ["*"],
    conditions: conditions.filter((condition) => !isTagCondition(condition)),
  };
  const policyWrites = escalatingActions(onEveryResource).filter(
    (action) => WRITES_POLICY.test(action) && hasResourceForAction(statement, action),
  );
  const matchesEveryRole =
    resources.some((pattern) => matchesAny(pattern, "iam::0:role/")) && !conditions.some(isTagCondition);
  const accountAccess = [...ORGANIZATION_ACTIONS, ...(matchesEveryRole ? ["sts:AssumeRole"] : [])].filter(
    (action) => covers(statement, action) && hasResourceForAction(statement, action),
  );
  return [...new Set([...escalatingActions(statement), ...policyWrites, ...accountAccess])];
}

/** Returns whether a statement names a resource of the service that an action works on, which is IAM for STS. */
function hasResourceForAction({ resources }: Statement, action: string): boolean {
  const service = action.replace(/^sts/, "iam").replace(/:.*/, "");
  return resources.some((pattern) => matchesWildcard(pattern.split(":")[2] ?? "*", service));
}
