/** Checks that IAM policies are not overly broad, and collects the permissions of a role for other checks. */
import { type Check, fail, inconclusive, must, resourceRule } from "../rule";
import { ROLE } from "../stack/aws-types";
import type { ResourceView, StackView } from "../stack/stack";
import { at, elements, isHidden, listOf, type Value } from "../stack/value";
import { matchesWildcard } from "../stack/wildcard";
import {
  allowStatements,
  awsPolicyOf,
  covers,
  isBoundBy,
  matchesEveryAction,
  matchesEveryResource,
  matchesWholeService,
  refuses,
  type Statement,
  statementsOf,
} from "./iam";
import { ANY_NAME } from "./sensitive-actions";

/** The resource types whose `policy` property is an identity-based IAM policy document. */
const DOCUMENTS = [
  "aws:iam/policy:Policy",
  "aws:iam/rolePolicy:RolePolicy",
  "aws:iam/userPolicy:UserPolicy",
  "aws:iam/groupPolicy:GroupPolicy",
];
const EXCLUSIVE = "aws:iam/rolePolicyAttachmentsExclusive:RolePolicyAttachmentsExclusive";
/** The resource types that attach managed IAM policies, each with the property that holds the policy ARNs. */
const ATTACHMENTS: Readonly<Record<string, string>> = {
  [ROLE]: "managedPolicyArns",
  "aws:iam/rolePolicyAttachment:RolePolicyAttachment": "policyArn",
  [EXCLUSIVE]: "policyArns",
  "aws:iam/userPolicyAttachment:UserPolicyAttachment": "policyArn",
  "aws:iam/groupPolicyAttachment:GroupPolicyAttachment": "policyArn",
  "aws:iam/policyAttachment:PolicyAttachment": "policyArn",
};

export const rolePermissions = resourceRule({
  id: "ACC-04",
  name: "permissions-must-be-named",
  since: "0.2.0",
  statement: "No IAM policy allows everything, a whole service, privilege escalation, or reading every secret",
  severity: "critical",
  references: ["AWS FSBP IAM.1", "AWS FSBP IAM.21", "AWS FSBP KMS.1", "AWS FSBP KMS.2"],
  remediation: "List the actions that are needed, and their resources.",
  types: [...DOCUMENTS, ...Object.keys(ATTACHMENTS)],
  check: (resource) => {
    const { type, props } = resource;
    if (DOCUMENTS.includes(type)) return checkDocument(at(props, "policy"), "policy");
    const inline = elements(at(props, "inlinePolicies"));
    if (isHidden(inline)) return [inconclusive("inlinePolicies is not known")];
    return [
      ...inline.flatMap((item, index) => checkDocument(at(item, "policy"), `inlinePolicies.${index}.policy`)),
      ...checkAttached(resource, ATTACHMENTS[type] ?? ""),
    ];
  },
});

function checkDocument(document: Value | undefined, path: string): readonly Check[] {
  const statements = allowStatements(document);
  if (statements === undefined) return [inconclusive(`${path} is not known or not a policy document`)];
  return statements.flatMap((statement) => checkStatement(statement, path));
}

/**
 * Returns whether `permissions-must-be-named` rejects an Allow statement, so that other policies need not report it
 * again.
 */
export function isRejectedOutright(statement: Statement): boolean {
  return checkStatement(statement, "").some(({ outcome }) => outcome === "fail");
}

function checkStatement(statement: Statement, path: string): readonly Check[] {
  const { actions, allBut, resources, allResourcesBut } = statement;
  if (allBut) return [fail(`${path} allows every action but a few (NotAction); list those that are needed`)];
  if (actions.some(matchesEveryAction)) return [fail(`${path} allows every action`)];
  const services = allResourcesBut || resources.some(matchesEveryResource) ? actions.filter(matchesWholeService) : [];
  const named = { ...statement, actions: actions.filter((action) => !services.includes(action)) };
  const escalating = escalatingActions(named);
  const reading = readingActions(named);
  return [
    must(services.length === 0, `${path} allows every action of a service on every resource`),
    must(
      escalating.length === 0,
      `${path} allows ${escalating.join(", ")} on any identity, which leads to every other right`,
    ),
    must(reading.length === 0, `${path} allows ${reading.join(", ")} on every resource, which reads every secret`),
  ];
}

/** The IAM actions that lead to every other permission, directly or through a machine that has it. */
const ESCALATING = [
  "iam:AddUserToGroup",
  "iam:AttachGroupPolicy",
  "iam:AttachRolePolicy",
  "iam:AttachUserPolicy",
  "iam:CreateAccessKey",
  "iam:CreateLoginProfile",
  "iam:CreatePolicyVersion",
  "iam:DeleteRolePermissionsBoundary",
  "iam:DeleteUserPermissionsBoundary",
  "iam:PassRole",
  "iam:PutGroupPolicy",
  "iam:PutRolePermissionsBoundary",
  "iam:PutRolePolicy",
  "iam:PutUserPermissionsBoundary",
  "iam:PutUserPolicy",
  "iam:SetDefaultPolicyVersion",
  "iam:UpdateAssumeRolePolicy",
  "iam:UpdateLoginProfile",
];

/**
 * Returns whether an ARN pattern matches every resource of one type, in whichever partition, region and account. A
 * pattern that names a path or the start of a name does not.
 *
 * @param kind The ARN from the service up to the resource's name, such as "iam::0:role/".
 */
export function matchesAny(pattern: string, kind: string): boolean {
  const [arn, , service, , , ...name] = pattern.split(":");
  const anywhere = name.length === 0 ? pattern : [arn, "*", service, "*", "*", ...name].join(":");
  return matchesWildcard(anywhere, `arn:aws:${kind}${ANY_NAME}`);
}

/**
 * Returns the actions with which a statement allows taking over the account. Returns none if the statement names the
 * identities that it applies to, or if a condition limits those identities or what they can be given.
 */
export function escalatingActions(statement: Statement): readonly string[] {
  const { resources, allResourcesBut } = statement;
  const isAnybody = (pattern: string) =>
    ["role", "user", "group", "policy"].some((kind) => matchesAny(pattern, `iam::0:${kind}/`));
  // A condition that permits attaching a broad AWS managed policy, such as AdministratorAccess, is no real limit.
  const conditions = statement.conditions.filter(
    ({ values }) => !values.some((arn) => WIDE.test(awsPolicyOf(arn) ?? "")),
  );
  const isLimit = (key: string) => /^(?:iam:permissionsboundary|iam:policyarn|(?:aws|iam):resourcetag\/.+)$/.test(key);
  const appliesToAnyIdentity = allResourcesBut || resources.some(isAnybody);
  if (!appliesToAnyIdentity || isBoundBy({ conditions }, isLimit)) return [];
  return ESCALATING.filter((action) => covers(statement, action));
}

/** The IAM actions that expose other users' secrets if they are allowed on every KMS key or on every secret. */
const READING = [
  { action: "kms:Decrypt", kind: "kms:r:0:key/" },
  { action: "kms:ReEncryptFrom", kind: "kms:r:0:key/" },
  { action: "secretsmanager:GetSecretValue", kind: "secretsmanager:r:0:secret:" },
] as const;

/**
 * Returns the actions with which a statement allows reading every secret. Returns none for a statement with any
 * condition, because that may select the secrets or the service through which they are read.
 */
function readingActions(statement: Statement): readonly string[] {
  const { resources, allResourcesBut, conditions } = statement;
  if (conditions.length > 0) return [];
  return READING.filter(
    ({ action, kind }) =>
      covers(statement, action) && (allResourcesBut || resources.some((pattern) => matchesAny(pattern, kind))),
  ).map(({ action }) => action);
}

/** Matches the names of AWS managed policies that grant entire services, every secret, or administrator access. */
const WIDE =
  /(?:Full_?Access(?:_?V\d+)?|PowerUser(?:Access)?|ReadWrite|Administrators?(?:Access)?(?:-\w+)?)$|SecretsManager/;

/** Checks that a resource attaches no overly broad AWS managed policy. `property` holds the policy ARNs. */
function checkAttached({ props }: ResourceView, property: string): readonly Check[] {
  const arns = elements(at(props, property));
  if (isHidden(arns) || arns.some(isHidden)) return [inconclusive(`${property} is not known`)];
  return arns.map((arn) => {
    const name = awsPolicyOf(arn) ?? "";
    return must(!WIDE.test(name), `${property} has the AWS managed policy ${name}`);
  });
}

const MANAGED = "aws:iam/policy:Policy";

/** The permissions of an IAM role, as far as the stack shows them. */
export interface RoleStatements {
  readonly statements: readonly Statement[];
  /** The names of the AWS managed policies that are attached to the role. */
  readonly ofAws: readonly string[];
  /** True if the role may have more permissions, from IAM policies that are not known or not in the stack. */
  readonly isPartial: boolean;
}

/** Collects the permissions of an IAM role from its inline policies and from the managed policies attached to it. */
export function statementsOfRole(stack: StackView, role: ResourceView): RoleStatements {
  const beside = stack.referrers(role, "aws:iam/rolePolicy:RolePolicy", "role");
  const attached = [
    attachedPolicies(stack, role, "managedPolicyArns"),
    ...[
      ...stack.referrers(role, "aws:iam/rolePolicyAttachment:RolePolicyAttachment", "role").resources,
      ...stack.referrers(role, "aws:iam/policyAttachment:PolicyAttachment", "roles").resources,
    ].map((attachment) => attachedPolicies(stack, attachment, "policyArn")),
    ...stack.referrers(role, EXCLUSIVE, "roleName").resources.map((one) => attachedPolicies(stack, one, "policyArns")),
  ];
  const documents: readonly (Value | undefined)[] = [
    ...listOf(at(role.props, "inlinePolicies")).map((one) => at(one, "policy")),
    ...beside.resources.map(({ props }) => at(props, "policy")),
    ...attached.flatMap((one) => one.documents),
  ];
  const read = documents.map(statementsOf);
  return {
    statements: read.flatMap((statements) => statements ?? []),
    ofAws: attached.flatMap((one) => one.ofAws),
    isPartial: read.includes(undefined) || beside.unknown || attached.some((one) => one.isPartial),
  };
}

/**
 * Returns the managed IAM policies that a property names: the documents of those in the stack, and the names of AWS's
 * own.
 */
function attachedPolicies(stack: StackView, resource: ResourceView, property: string) {
  const { resources, externalIds, unknown } = stack.refer(resource, [property], MANAGED);
  const ofAws = externalIds.flatMap((arn) => awsPolicyOf(arn) ?? []);
  return {
    documents: resources.map(({ props }) => at(props, "policy")),
    ofAws,
    isPartial: unknown || ofAws.length < externalIds.length,
  };
}

/** Returns whether an IAM role may perform an action on at least one resource, under at least some conditions. */
export function mayDo({ statements }: Pick<RoleStatements, "statements">, action: string): boolean {
  const isAllowed = statements.some((statement) => statement.effect === "Allow" && covers(statement, action));
  return isAllowed && !statements.some((statement) => refuses(statement, action));
}
