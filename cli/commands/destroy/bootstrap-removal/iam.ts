/** Plans the deletion of the permissions boundaries, the deploy role's policies and the deploy role, in that order. */
import { IAM, type Role } from "@aws-sdk/client-iam";
import { BOUNDARY_KEYS, getDefaultBoundaryArn } from "../../../../config/schema/boundaries";
import type { StackConfig } from "../../../../config/schema/schema";
import { listDeployRoleArns } from "../../../../model/arns";
import { DEPLOY_ROLE_POLICY_NAME_SUFFIXES } from "../../../../model/deploy-role/grant";
import { getDeployRoleInlinePolicyName } from "../../../../model/deploy-role/team-permissions";
import { buildArn, getPhysicalName, PROJECT_NAME } from "../../../../model/names";
import type { StateResource } from "../../../../model/state";
import { ignoreMissingResource } from "../../../../operations/aws-error";
import { createRetryingAwsClient } from "../../../lib/aws/client";
import { describeDeployRole } from "../../../setup/iam";
import { parseIamPolicyJson } from "../../../setup/iam-documents";
import { planBootstrapStepIfNeeded } from "../../../setup/step";
import { describeUsers, type OtherStacks } from "./other-stacks";
import { joinPlans, type RemovalPlan } from "./plan";

/** Matches the name of a policy that `bootstrap` attaches to the deploy roles of any environment. */
const DEPLOY_POLICY_NAME = new RegExp(
  `^(${PROJECT_NAME}-.+)-deploy-(?:${DEPLOY_ROLE_POLICY_NAME_SUFFIXES.join("|")})$`,
);

/** @param resources The stack's resources. The roles among them are gone before a step runs. */
export async function planIamRemoval(
  config: StackConfig,
  resources: readonly StateResource[],
  others: OtherStacks,
): Promise<RemovalPlan> {
  const shared = describeUsers(others.namesakes);
  if (shared !== undefined) return joinPlans({ free: [`the deploy role, its policies and the boundaries, ${shared}`] });
  const iam = createRetryingAwsClient(IAM, config.account);
  // The default role may remain from before `account.deployRoleArns` was set.
  const roleNames = new Set([...listDeployRoleArns(config).map(getName), getPhysicalName(config, "deploy")]);
  const found = await Promise.all(
    [...roleNames].map((RoleName) => iam.getRole({ RoleName }).catch(ignoreMissingResource)),
  );
  const roles = found.flatMap((response) => response?.Role ?? []);
  const policies = DEPLOY_ROLE_POLICY_NAME_SUFFIXES.map((suffix) =>
    buildArn(config, "iam", `policy/${getPhysicalName(config, "deploy", suffix)}`, ""),
  );
  const boundaries = BOUNDARY_KEYS.map((key) => getDefaultBoundaryArn(key, config.account, config.environment));
  const destroyed = resources
    .filter(({ type, external, retainOnDelete }) => type === "aws:iam/role:Role" && !external && !retainOnDelete)
    .flatMap(({ id }) => id ?? []);
  // Only IAM Identity Center can change its roles.
  const detachable = roles
    .filter(({ Path }) => !Path?.startsWith("/aws-reserved/"))
    .flatMap(({ RoleName }) => RoleName ?? []);
  const plans = await Promise.all([
    ...boundaries.map((arn) => planPolicyRemoval(iam, arn, { destroyed, detachable: [] }, others)),
    ...policies.map((arn) => planPolicyRemoval(iam, arn, { destroyed, detachable }, others)),
    ...roles.map((role) => planRoleRemoval(iam, config, role, others)),
  ]);
  const providers = [...new Set(roles.flatMap(listTrustedProviders))];
  return joinPlans(...plans, {
    free: providers.map((name) => `the OIDC provider ${name}, which other pipelines may use`),
  });
}

function getName(arn: string): string {
  return arn.slice(arn.lastIndexOf("/") + 1);
}

function listTrustedProviders({ AssumeRolePolicyDocument }: Role): readonly string[] {
  return parseIamPolicyJson(AssumeRolePolicyDocument)
    .Statement.flatMap(
      (statement) => (statement?.Principal as { readonly Federated?: string | string[] } | undefined)?.Federated ?? [],
    )
    .flatMap((arn) => arn.split(":oidc-provider/")[1] ?? []);
}

async function planPolicyRemoval(
  iam: IAM,
  PolicyArn: string,
  { destroyed, detachable }: Readonly<Record<"destroyed" | "detachable", readonly string[]>>,
  others: OtherStacks,
): Promise<Partial<RemovalPlan>> {
  if (!(await iam.getPolicy({ PolicyArn }).catch(ignoreMissingResource))) return {};
  const name = getName(PolicyArn);
  // Without a filter, the list also has the users and roles whose permissions boundary the policy is.
  const { PolicyRoles = [], PolicyUsers = [], PolicyGroups = [] } = await iam.listEntitiesForPolicy({ PolicyArn });
  const roles = PolicyRoles.flatMap(({ RoleName }) => RoleName ?? []).filter((role) => !destroyed.includes(role));
  const reason = describeUsers([
    ...roles.filter((role) => !detachable.includes(role)).map((role) => `the role ${role}`),
    ...PolicyUsers.map(({ UserName }) => `the user ${UserName}`),
    ...PolicyGroups.map(({ GroupName }) => `the group ${GroupName}`),
    ...others.findUsers(name),
  ]);
  if (reason !== undefined) return { free: [`the policy ${name}, ${reason}`] };
  const run = async (): Promise<void> => {
    for (const RoleName of roles) await iam.detachRolePolicy({ RoleName, PolicyArn }).catch(ignoreMissingResource);
    const { Versions = [] } = await iam.listPolicyVersions({ PolicyArn });
    for (const { VersionId } of Versions.filter(({ IsDefaultVersion }) => !IsDefaultVersion))
      await iam.deletePolicyVersion({ PolicyArn, VersionId }).catch(ignoreMissingResource);
    await iam.deletePolicy({ PolicyArn });
  };
  return { steps: [{ text: `Delete the policy ${name}`, run }] };
}

async function planRoleRemoval(
  iam: IAM,
  config: StackConfig,
  { RoleName = "", Description }: Role,
  others: OtherStacks,
): Promise<Partial<RemovalPlan>> {
  const prefix = getPhysicalName(config);
  const [{ AttachedPolicies = [] }, { PolicyNames = [] }, { InstanceProfiles = [] }] = await Promise.all([
    iam.listAttachedRolePolicies({ RoleName }),
    iam.listRolePolicies({ RoleName }),
    iam.listInstanceProfilesForRole({ RoleName }),
  ]);
  const attached = AttachedPolicies.map(({ PolicyName = "" }) => ({
    name: PolicyName,
    owner: DEPLOY_POLICY_NAME.exec(PolicyName)?.[1],
  }));
  const reason =
    Description === describeDeployRole(config)
      ? describeUsers([
          ...others.findUsers(RoleName),
          ...attached.flatMap(({ owner }) => (owner === undefined || owner === prefix ? [] : owner)),
          ...InstanceProfiles.map(({ InstanceProfileName }) => `the instance profile ${InstanceProfileName}`),
        ])
      : "which bootstrap has not created for this environment";
  const deleteInline = (PolicyName: string) =>
    iam.deleteRolePolicy({ RoleName, PolicyName }).catch(ignoreMissingResource);
  const ownInline = getDeployRoleInlinePolicyName(config);
  if (reason !== undefined) {
    const text = `Delete the inline policy ${ownInline} of ${RoleName}`;
    return {
      steps: planBootstrapStepIfNeeded(PolicyNames.includes(ownInline), text, () => deleteInline(ownInline)),
      free: [`the role ${RoleName}, ${reason}`],
    };
  }
  const details = [
    ...PolicyNames.map((name) => `with its inline policy ${name}`),
    ...attached.filter(({ owner }) => owner === undefined).map(({ name }) => `without its policy ${name}, which stays`),
  ];
  const run = async (): Promise<void> => {
    for (const { PolicyArn } of (await iam.listAttachedRolePolicies({ RoleName })).AttachedPolicies ?? [])
      await iam.detachRolePolicy({ RoleName, PolicyArn }).catch(ignoreMissingResource);
    for (const name of PolicyNames) await deleteInline(name);
    await iam.deleteRole({ RoleName });
  };
  return { steps: [{ text: `Delete the role ${RoleName}`, details, run }] };
}
