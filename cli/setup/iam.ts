/** Plans the `bootstrap` steps in IAM: the deploy role, its policies and the permissions boundaries. */

import { IAM, paginateListAttachedRolePolicies } from "@aws-sdk/client-iam";
import { formatRedactedValue } from "../../config/read/redacted-text";
import type { StackConfig } from "../../config/schema/schema";
import { listDeployRoleArns } from "../../model/arns";
import { MANAGED_POLICY_LIMITS } from "../../model/deploy-role/policies";
import { buildDeployRoleInlinePolicy, getDeployRoleInlinePolicyName } from "../../model/deploy-role/team-permissions";
import { IAM_LIMITS } from "../../model/iam/iam-document";
import { getPhysicalName } from "../../model/names";
import { ignoreMissingOrDenied, ignoreMissingResource } from "../../operations/aws-error";
import type { CallerIdentity } from "../../operations/aws-identity";
import { formatCliCommand, formatDocsPath } from "../../policy/spelling";
import { collectPageItems, createRetryingAwsClient } from "../lib/aws/client";
import { ExpectedError } from "../lib/exit";
import { PROJECT_FOLDER } from "../lib/root";
import {
  buildTrustStatement,
  dropDeletedPrincipals,
  type IamPolicyJson,
  type IamStatementJson,
  isEquivalentIamJson,
  type ManagedIamPolicy,
  parseIamPolicyJson,
  toIamPolicyJson,
} from "./iam-documents";
import { addPipelineTrust, describeRefProblem, type Pipeline, parsePipeline, planOidcProviderSteps } from "./pipelines";
import { type BootstrapStep, planBootstrapStepIfNeeded } from "./step";
import { formatTrustProblem, listPipelineTrustProblems } from "./trust-problems";

/** The number of versions that IAM allows a managed policy to have. */
const MAX_POLICY_VERSIONS = 5;
/**
 * The deploy role's maximum session duration. It is long enough for users who run `pulumi up` directly, because nothing
 * renews their session.
 */
const MAX_SESSION_SECONDS = 4 * 3600;

/** The IAM users, roles and pipelines that may assume the deploy role. */
export interface TrustedPrincipals {
  /**
   * The ARNs from `--trust`. They are added to the trust policy, also if the role exists already. `bootstrap` removes a
   * principal from a trust policy only if the principal has been deleted.
   */
  readonly named: readonly string[];
  /** The pipelines from `--trust`, which are added in the same way. Their refs replace the trusted ones. */
  readonly pipelines?: readonly Pipeline[];
  /** Returns the ARNs that a new role trusts if `named` is empty. */
  readonly findDefault: () => Promise<readonly string[]>;
}

/** Sorts the values of `--trust` into ARNs and pipelines, without duplicates. Throws `ExpectedError` for any other. */
export function parseTrustOption(
  config: StackConfig,
  values: readonly string[],
  folder?: string,
): Required<Omit<TrustedPrincipals, "findDefault">> {
  const unique = [...new Set(values)];
  const named = unique.filter((value) => /^arn:aws(?:-us-gov)?:iam::\d{12}:(?:user|role)\/[\w+=,.@/-]+$/.test(value));
  const problems = unique
    .filter((value) => !named.includes(value))
    .flatMap((value) => {
      const pipeline = parsePipeline(config, value);
      if (pipeline === undefined)
        return `--trust: must be the ARN of an IAM user or role, or a pipeline, got ${formatRedactedValue(value)}; use the ARN from aws iam get-role, github:OWNER@ID/REPOSITORY@ID[:ENVIRONMENT][:REF] or gitlab:[https://HOST/]GROUP/PROJECT:BRANCH`;
      const problem = describeRefProblem(pipeline);
      return problem === undefined
        ? []
        : `--trust: cannot use the ref ${formatRedactedValue(pipeline.ref)}; ${problem}`;
    });
  if (problems.length > 0) throw new ExpectedError(problems.join("\n"));
  return { named, pipelines: unique.flatMap((value) => parsePipeline(config, value, folder) ?? []) };
}

/**
 * Returns the steps that create or update the managed IAM policies and the deploy roles. Throws `ExpectedError` if the
 * stack file names an external permissions boundary that doesn't exist.
 *
 * @param render Returns the managed policies. It is called again when a step runs, because the ARNs of new KMS keys are
 * known only then.
 */
export async function planIamSteps(
  config: StackConfig,
  render: () => readonly ManagedIamPolicy[],
  trust: TrustedPrincipals,
): Promise<readonly BootstrapStep[]> {
  const iam = createRetryingAwsClient(IAM, config.account);
  const policies = render();
  const attached = policies.filter(({ isBoundary }) => !isBoundary).map(({ arn }) => arn);
  const { permissionsBoundaryArn, podBoundaryArn, deployBoundaryArn } = config.account;
  const issuers = [...new Set(trust.pipelines?.map(({ issuer }) => issuer))];
  if (issuers.length > 0 && listDeployRoleArns(config).every(isIdentityCenterRole)) {
    throw new ExpectedError(
      "--trust: every deploy role belongs to IAM Identity Center, and a CI pipeline cannot assume such a role",
      {
        next: "add an ordinary IAM role to account.deployRoleArns",
      },
    );
  }
  if (trust.pipelines?.some(({ environment }) => environment === `${config.environment}-patches`)) {
    throw new ExpectedError(
      `--trust: the GitHub environment ${config.environment}-patches must not get the deploy role, because that environment has no rules, and only looks up AMIs`,
      {
        next: `create a separate role for the workflow that proposes patch upgrades (${formatDocsPath("docs/guides/pull-requests.md#patches")})`,
      },
    );
  }
  const steps = await Promise.all([
    ...issuers.map((issuer) => planOidcProviderSteps(iam, config, issuer)),
    ...policies.map((policy, index) =>
      planManagedPolicySteps(iam, policy, () => JSON.stringify(render()[index]?.document)),
    ),
    ...listDeployRoleArns(config).map((role) => planDeployRoleSteps(iam, config, role, attached, trust)),
    ...[permissionsBoundaryArn, podBoundaryArn, deployBoundaryArn].map(async (PolicyArn) => {
      if (PolicyArn === undefined || policies.some(({ arn }) => arn === PolicyArn)) return [];
      if (await iam.getPolicy({ PolicyArn }).catch(ignoreMissingResource)) return [];
      throw new ExpectedError(`the IAM permissions boundary ${PolicyArn} does not exist`, {
        next: `create it, or change the ARN in the stack file to that of a boundary that bootstrap creates (${formatDocsPath("docs/guides/iam.md")})`,
      });
    }),
  ]);
  return steps.flat();
}

/**
 * Returns the caller's ARN in the form that a trust policy needs. For a session, it looks up the role, because a
 * session's ARN lacks the role's path.
 */
export async function findCallerPrincipalArn(
  account: { readonly region: string },
  { arn, type, name }: CallerIdentity,
): Promise<string> {
  if (type === "user") return arn;
  if (type === "assumed-role")
    return (await createRetryingAwsClient(IAM, account).getRole({ RoleName: name })).Role?.Arn ?? "";
  throw new ExpectedError(`${arn} cannot assume the deploy role, because it is not an IAM user or role`, {
    next: "add --trust with the ARN of the IAM user or role that will deploy",
  });
}

/**
 * Returns the step that creates or updates a managed IAM policy, or no step if the policy is current. At IAM's limit of
 * versions, an update first deletes the oldest version that isn't the default.
 */
async function planManagedPolicySteps(
  iam: IAM,
  { name, arn: PolicyArn, document, isBoundary }: ManagedIamPolicy,
  render: () => string,
): Promise<readonly BootstrapStep[]> {
  const VersionId = (await iam.getPolicy({ PolicyArn }).catch(ignoreMissingResource))?.Policy?.DefaultVersionId;
  if (VersionId === undefined) {
    return [
      {
        text: `Create the policy ${name}`,
        run: () => iam.createPolicy({ PolicyName: name, PolicyDocument: render() }),
      },
    ];
  }
  const current = parseIamPolicyJson((await iam.getPolicyVersion({ PolicyArn, VersionId })).PolicyVersion?.Document);
  return planBootstrapStepIfNeeded(
    !isEquivalentIamJson(current, document),
    `Update the policy ${name} (${describeChange(current, document)})`,
    async () => {
      const { Versions = [] } = await iam.listPolicyVersions({ PolicyArn });
      if (Versions.length >= MAX_POLICY_VERSIONS) {
        const unused = Versions.filter((version) => !version.IsDefaultVersion);
        const oldestNumber = Math.min(...unused.map((version) => Number(version.VersionId?.slice(1))));
        await iam.deletePolicyVersion({ PolicyArn, VersionId: `v${oldestNumber}` });
      }
      await iam.createPolicyVersion({ PolicyArn, PolicyDocument: render(), SetAsDefault: true });
    },
  ).map((step) => ({
    ...step,
    mayRemovePermissions: true,
    ...(isBoundary ? { boundary: { arn: PolicyArn, current } } : { rolePolicy: { current, wanted: document } }),
  }));
}

/** Summarizes which allowed actions a new version of an IAM policy adds and removes. */
function describeChange(before: IamPolicyJson, after: IamPolicyJson): string {
  const changes = [...describeExtraActions("adds", after, before), ...describeExtraActions("removes", before, after)];
  return changes.join("; ") || "other resources, conditions or denials";
}

/**
 * Returns a phrase such as "adds s3:GetObject", with the IAM actions that `document` allows and `baseline` doesn't. It
 * names at most four actions, and counts the rest. The result is empty if there are no such actions.
 */
function describeExtraActions(verb: string, document: IamPolicyJson, baseline: IamPolicyJson): readonly string[] {
  const baselineActions = listAllowedActions(baseline);
  const actions = [...listAllowedActions(document)].filter((action) => !baselineActions.has(action));
  if (actions.length === 0) return [];
  const more = actions.length > 4 ? ` and ${actions.length - 4} more` : "";
  return [`${verb} ${actions.slice(0, 4).join(", ")}${more}`];
}

function listAllowedActions(document: IamPolicyJson): ReadonlySet<string> {
  return new Set(document.Statement.flatMap(({ Effect, Action = [] }) => (Effect === "Allow" ? Action : [])));
}

/**
 * Returns the steps that create or update one deploy role: its trust policy, its boundary, and its managed and inline
 * policies.
 */
async function planDeployRoleSteps(
  iam: IAM,
  config: StackConfig,
  arn: string,
  policies: readonly string[],
  trust: TrustedPrincipals,
): Promise<readonly BootstrapStep[]> {
  const [, Path = "/", RoleName = ""] = /:role(.*\/)(.+)$/.exec(arn) ?? [];
  const role = (await iam.getRole({ RoleName }).catch(ignoreMissingResource))?.Role;
  // IAM looks up a role by its name alone, so the role is found even if its ARN in the stack file has the wrong path.
  // That mistake is rejected here. The KMS key policy lets only the ARNs from the stack file decrypt, so with a wrong
  // path nobody could decrypt the stack's secrets.
  if (role !== undefined && role.Arn !== arn) {
    throw new ExpectedError(`account.deployRoleArns: must include the role's IAM path, got ${arn}`, {
      next: `write ${role.Arn}`,
    });
  }
  const attached = role === undefined ? [] : await listAttachedPolicyArns(iam, RoleName);
  const missing = policies.filter((policy) => !attached.includes(policy));
  const quotaWarnings = await checkAttachmentQuota(iam, RoleName, attached.length, missing.length);
  const { kept: current, deleted } = dropDeletedPrincipals(
    parseIamPolicyJson(role?.AssumeRolePolicyDocument).Statement,
  );
  const wanted = role === undefined && trust.named.length === 0 ? await trust.findDefault() : trust.named;
  const pipelines = isIdentityCenterRole(arn) ? [] : (trust.pipelines ?? []);
  const principals = wanted
    .map((principal) => ({
      name: principal.includes(":user/") ? `${principal} (with MFA)` : principal,
      advice: [],
      statement: buildTrustStatement(config, principal),
    }))
    .filter(({ statement }) => !current.some(({ Sid: _, ...other }) => isEquivalentIamJson(other, statement)));
  // A new statement replaces one that differs only by lacking sts:SetSourceIdentity.
  const isReplaced = ({ Sid: _, ...other }: IamStatementJson): boolean =>
    principals.some(({ statement }) => isEquivalentIamJson(other, { ...statement, Action: "sts:AssumeRole" }));
  const { statements, changes } = addPipelineTrust(
    config,
    [...current.filter((statement) => !isReplaced(statement)), ...principals.map(({ statement }) => statement)],
    pipelines,
  );
  const added = [...principals, ...changes];
  if (deleted.length > 0 && added.length === 0 && !current.some(({ Effect }) => Effect === "Allow")) {
    throw new ExpectedError(
      `the deploy role ${RoleName} trusts only principals that no longer exist (${deleted.join(", ")})`,
      {
        next: `trust another user or role with ${formatCliCommand("bootstrap", config.environment, "--trust")} ARN`,
      },
    );
  }
  const document = JSON.stringify(toIamPolicyJson(statements));
  const sizeWarnings = added.length > 0 ? await checkTrustPolicyQuota(iam, RoleName, document) : [];
  const addedPrincipalsText = added.map(({ name }) => name).join(", ");
  const refWarnings = listPipelineTrustProblems(statements)
    .filter(({ lacksRef }) => lacksRef)
    .map((problem) => `Warning: ${formatTrustProblem(config, RoleName, problem, PROJECT_FOLDER)}`);
  const details = [...new Set(added.flatMap(({ advice }) => advice)), ...refWarnings, ...sizeWarnings];
  const trustedPrincipalsText = current.map(describeTrustedPrincipals).join(", ");
  const PermissionsBoundary = config.account.deployBoundaryArn;
  const boundary = role?.PermissionsBoundary?.PermissionsBoundaryArn;
  const boundaryText = PermissionsBoundary === undefined ? "" : `, with the boundary ${PermissionsBoundary}`;
  const writeTrust = () => iam.updateAssumeRolePolicy({ RoleName, PolicyDocument: document });
  const rejectReserved = (fix: string): void => {
    if (isIdentityCenterRole(arn))
      throw new ExpectedError(
        `the deploy role ${RoleName} belongs to IAM Identity Center, so bootstrap cannot change it`,
        {
          next: `in its permission set, add ${fix}`,
        },
      );
  };
  return [
    ...planBootstrapStepIfNeeded(
      role === undefined,
      `Create the role ${RoleName}${addedPrincipalsText && ` for ${addedPrincipalsText}`}${boundaryText}`,
      () =>
        iam.createRole({
          RoleName,
          Path,
          Description: `Runs Pulumi for ${getPhysicalName(config)}`,
          AssumeRolePolicyDocument: document,
          MaxSessionDuration: MAX_SESSION_SECONDS,
          PermissionsBoundary,
        }),
    ).map((step) => ({ ...step, details })),
    // The boundary is set before the policies are attached, because an organization may allow attaching policies only
    // to a role that has its boundary.
    ...planBootstrapStepIfNeeded(
      role !== undefined && PermissionsBoundary !== undefined && boundary !== PermissionsBoundary,
      `Set the boundary of ${RoleName} to ${PermissionsBoundary}${boundary === undefined ? "" : `, in place of ${boundary}`}`,
      async () => {
        rejectReserved(`the permissions boundary ${PermissionsBoundary}`);
        await iam.putRolePermissionsBoundary({ RoleName, PermissionsBoundary });
      },
    ),
    ...planBootstrapStepIfNeeded(
      role !== undefined && added.length > 0,
      `Let ${addedPrincipalsText} assume ${RoleName}`,
      writeTrust,
    ).map((step) => ({ ...step, details })),
    ...planBootstrapStepIfNeeded(
      deleted.length > 0,
      `Remove principals that no longer exist from the trust policy of ${RoleName}: ${deleted.join(", ")}`,
      writeTrust,
    ).map((step) => ({ ...step, isOptional: true })),
    ...planBootstrapStepIfNeeded(
      missing.length > 0,
      `Attach ${missing.length} of its policies to ${RoleName}${trustedPrincipalsText && `, which trusts ${trustedPrincipalsText}`}`,
      async () => {
        rejectReserved(`the customer managed policies ${missing.map((policy) => policy.split("/").at(-1)).join(", ")}`);
        for (const PolicyArn of missing) await iam.attachRolePolicy({ RoleName, PolicyArn });
      },
    ).map((step) => ({ ...step, details: quotaWarnings })),
    ...(await planInlinePolicySteps(iam, config, RoleName)),
  ];
}

/**
 * Throws `ExpectedError` if the role can't take the missing managed policies. Returns a warning if that depends on a
 * quota that the caller may not read.
 */
async function checkAttachmentQuota(
  iam: IAM,
  role: string,
  attached: number,
  missing: number,
): Promise<readonly string[]> {
  const total = attached + missing;
  if (missing === 0 || total <= MANAGED_POLICY_LIMITS.perRole) return [];
  const quota = await readQuota(iam, "AttachedPoliciesPerRoleQuota");
  if (quota === undefined) return [`Warning: this fails unless the account allows ${total} managed policies per role.`];
  if (total <= quota) return [];
  throw new ExpectedError(
    `cannot attach policies to the deploy role ${role}: it would have ${total} managed policies (${attached} now), but the account allows ${quota} per role`,
    {
      next: `detach ${total - quota}, name another role in account.deployRoleArns, or raise IAM's quota L-0DA4ABF3 in Service Quotas`,
    },
  );
}

/** Throws `ExpectedError` if a trust policy is too long. Returns a warning if the caller may not read the quota. */
async function checkTrustPolicyQuota(iam: IAM, role: string, document: string): Promise<readonly string[]> {
  const size = document.replace(/\s/g, "").length;
  if (size <= IAM_LIMITS.trust) return [];
  const quota = await readQuota(iam, "AssumeRolePolicySizeQuota");
  if (quota === undefined)
    return [`Warning: this fails unless the account allows ${size} characters in a trust policy.`];
  if (size <= quota) return [];
  throw new ExpectedError(
    `--trust: the trust policy of ${role} would have ${size} characters, but the account allows ${quota}`,
    { next: `delete an unused statement in IAM, or raise IAM's quota "Role trust policy length" in Service Quotas` },
  );
}

/** Returns one of the account's IAM quotas, or undefined if the caller may not read it. */
async function readQuota(iam: IAM, name: string): Promise<number | undefined> {
  // IAM returns these quotas, although the SDK's type of the map lacks them.
  const summary: Readonly<Record<string, number>> | undefined = (
    await iam.getAccountSummary().catch(ignoreMissingOrDenied)
  )?.SummaryMap;
  return summary?.[name];
}

function isIdentityCenterRole(arn: string): boolean {
  return arn.includes(":role/aws-reserved/");
}

function listAttachedPolicyArns(iam: IAM, RoleName: string): Promise<readonly string[]> {
  return collectPageItems(paginateListAttachedRolePolicies({ client: iam }, { RoleName }), (page) =>
    page.AttachedPolicies?.flatMap(({ PolicyArn }) => PolicyArn ?? []),
  );
}

function describeTrustedPrincipals({ Principal, Condition }: IamStatementJson): string {
  const principals = Object.values(Principal ?? {}).join(", ");
  return Condition ? `${principals} (with conditions)` : principals;
}

/**
 * Returns the step that creates, updates or deletes the deploy role's inline policy for `account.deployPermissions`.
 * The role's other inline policies are the team's own, and are left unchanged.
 */
async function planInlinePolicySteps(
  iam: IAM,
  config: StackConfig,
  RoleName: string,
): Promise<readonly BootstrapStep[]> {
  const target = { RoleName, PolicyName: getDeployRoleInlinePolicyName(config) };
  const current = (await iam.getRolePolicy(target).catch(ignoreMissingResource))?.PolicyDocument;
  const wanted = buildDeployRoleInlinePolicy(config)?.document;
  const verb = current === undefined ? "Create" : "Update";
  if (wanted === undefined) {
    const text = `Update ${RoleName}: delete its inline policy ${target.PolicyName}`;
    return current === undefined ? [] : [{ text, mayRemovePermissions: true, run: () => iam.deleteRolePolicy(target) }];
  }
  if (isEquivalentIamJson(parseIamPolicyJson(current), wanted)) return [];
  return [
    {
      text: `${verb} the inline policy ${target.PolicyName} of ${RoleName}`,
      mayRemovePermissions: current !== undefined,
      // `bootstrap` prints every statement of this inline policy before it asks for confirmation. The permissions were
      // chosen by whoever edited the stack file, so the administrator has to review them.
      details: wanted.Statement.map(
        ({ Action, Resource, Condition }) =>
          `${[Action].flat().join(", ")} on ${[Resource].flat().join(", ")}${Condition ? " (with conditions)" : ""}`,
      ),
      run: () => iam.putRolePolicy({ ...target, PolicyDocument: JSON.stringify(wanted) }),
    },
  ];
}
