/** Reads the policies of an IAM role. */
import type { IAM } from "@aws-sdk/client-iam";
import { type ParsedIamStatement, parseIdentityPolicy } from "../model/iam/policy-statements";

export interface RolePolicies {
  /** The statements of all managed and inline policies. */
  readonly statements: readonly ParsedIamStatement[];
  readonly boundaryArn: string | undefined;
}

/** Returns a role's policies. Rejects if one can't be read, because it might allow what the others don't. */
export async function readRolePolicies(iam: IAM, RoleName: string): Promise<RolePolicies> {
  const { Role } = await iam.getRole({ RoleName });
  const [{ AttachedPolicies = [] }, { PolicyNames = [] }] = await Promise.all([
    iam.listAttachedRolePolicies({ RoleName }),
    iam.listRolePolicies({ RoleName }),
  ]);
  const policies = await Promise.all([
    ...AttachedPolicies.map(({ PolicyArn = "" }) => readManagedPolicy(iam, PolicyArn)),
    ...PolicyNames.map(async (PolicyName) =>
      parseEncodedPolicy((await iam.getRolePolicy({ RoleName, PolicyName })).PolicyDocument),
    ),
  ]);
  return { statements: policies.flat(), boundaryArn: Role?.PermissionsBoundary?.PermissionsBoundaryArn };
}

/** Returns the statements of a managed policy's default version. */
export async function readManagedPolicy(iam: IAM, PolicyArn: string): Promise<readonly ParsedIamStatement[]> {
  const VersionId = (await iam.getPolicy({ PolicyArn })).Policy?.DefaultVersionId;
  return parseEncodedPolicy((await iam.getPolicyVersion({ PolicyArn, VersionId })).PolicyVersion?.Document);
}

function parseEncodedPolicy(text = ""): readonly ParsedIamStatement[] {
  return parseIdentityPolicy(JSON.parse(decodeURIComponent(text)));
}
