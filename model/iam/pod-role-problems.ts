/** Finds what would deny the calls of a `PodRole`. IAM accepts such a policy, so only the running pod would show it. */

import { spellDocs } from "../../policy/spelling";
import { findUncovered, matches, type PodBoundary, readList } from "../deploy-role/pod-boundary";
import type { EndpointsPlan } from "../network/endpoints";
import { IAM_LIMITS, measurePolicy, type Statement } from "./iam-document";

export interface PodLimits extends PodBoundary {
  readonly region: string;
  readonly endpoints?: EndpointsPlan;
  readonly surroundings?: { readonly isolated?: boolean };
}

/** Each problem names the key to change. Those of a secret policy quote no part of it. */
export function findPodRoleProblems(text: string, isSecret: boolean, limits: PodLimits): readonly string[] {
  const size = measurePolicy(text);
  if (size > IAM_LIMITS.inline)
    return [`IAM allows a policy of ${IAM_LIMITS.inline} characters, got ${size}; combine resources with *`];
  const policy = parsePolicy(text);
  if (policy === undefined) return ["its policy is not valid JSON; pass the document as an object"];
  const describe = (who: string, denied: readonly string[], fix: string): readonly string[] =>
    denied.length === 0
      ? []
      : [`${who} does not allow ${isSecret ? "all of its secret policy" : denied.join(", ")}; ${fix}`];
  const { knownBoundary } = limits;
  const blocked = findBlocked(policy, limits).filter((one) => !mayBypassEndpoint(one, limits));
  const listBlocked = (isWanted: (action: string, resource: string) => boolean): readonly string[] =>
    blocked
      .filter(({ action, resource }) => isWanted(action, resource))
      .map((one) => `${one.action} on ${one.resource}`);
  const isS3 = (action: string): boolean => /^s3:/i.test(action);
  return [
    ...describe(
      `the boundary ${knownBoundary?.name}`,
      knownBoundary === undefined ? [] : findUncovered(policy, knownBoundary),
      `${knownBoundary?.isShared ? "set account.podBoundaryArn, " : ""}add that to account.podPermissions and run bootstrap (${spellDocs("docs/guides/iam.md")})`,
    ),
    ...describe(
      "the policy of the VPC's S3 endpoint",
      listBlocked((action, resource) => isS3(action) && resource.includes(":::")),
      "give the bucket a fixed name, and add that to network.workloadBuckets",
    ),
    ...describe(
      "the policy of the VPC's S3 endpoint",
      listBlocked((action, resource) => isS3(action) && !resource.includes(":::")),
      "use the bucket's own ARN, and add its name to network.workloadBuckets",
    ),
    ...describe(
      "the policy of the service's VPC endpoint",
      listBlocked((action) => !isS3(action)),
      "add the resource's account to network.workloadAccounts",
    ),
  ];
}

/** Permissions that work only if their bucket is in another region. */
export function findPodRoleWarnings(text: string, isSecret: boolean, limits: PodLimits): readonly string[] {
  const doubtful = findBlocked(parsePolicy(text) ?? {}, limits).filter((one) => mayBypassEndpoint(one, limits));
  if (doubtful.length === 0) return [];
  const denied = doubtful.map(({ action, resource }) => `${action} on ${resource}`).join(", ");
  return [
    `the policy of the VPC's S3 endpoint does not allow ${isSecret ? "all of its secret policy" : denied}, so calls work only for a bucket outside ${limits.region}; add the bucket's name to network.workloadBuckets`,
  ];
}

function parsePolicy(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** A bucket's ARN has no region, and calls to other regions leave through the NAT gateway instead of the endpoint. */
function mayBypassEndpoint({ resource }: Permission, { surroundings }: PodLimits): boolean {
  return surroundings?.isolated !== true && /^arn:[^:]+:s3::/.test(resource);
}

interface Permission {
  readonly action: string;
  readonly resource: string;
}

/** Permissions of which an endpoint lets no call through. One with a wildcard passes if some call does. */
function findBlocked(policy: unknown, limits: PodLimits): readonly Permission[] {
  return readList(policy, "Statement").flatMap((statement) => {
    // A service that uses a key for the caller does not go through the caller's VPC.
    const isIndirect = /kms:ViaService/i.test(JSON.stringify(readList(statement, "Condition")));
    if (isIndirect || !readList(statement, "Effect").includes("Allow")) return [];
    return readList(statement, "Action")
      .flatMap((action) =>
        readList(statement, "Resource").map((resource) => ({ action: String(action), resource: String(resource) })),
      )
      .filter((permission) => isBlocked(permission, limits));
  });
}

function isBlocked({ action, resource }: Permission, { endpoints, region }: PodLimits): boolean {
  const [prefix] = action.toLowerCase().split(":");
  const [, , service, resourceRegion = "", account = ""] = resource.split(":");
  if (endpoints === undefined || service !== (prefix === "sts" ? "iam" : prefix)) return false;
  if (resourceRegion !== "" && resourceRegion !== region) return false;
  const endpoint =
    prefix === "s3" ? endpoints.s3 : endpoints.interfaces.find((one) => one.service.split(".")[0] === prefix);
  const isOwner = ({ Condition = {} }: Statement): boolean =>
    Object.values(Condition).every((keys) => [keys["aws:ResourceAccount"] ?? account].flat().includes(account));
  // The endpoints' statements treat all objects of a bucket alike.
  const trim = (arn: string): string => (prefix === "s3" ? arn.replace(/\/.*/, "") : arn).replace(/\$\{[^}]*\}/g, "*");
  const allows = (statement: Statement): boolean =>
    overlaps([statement.Action].flat(), action, "i") &&
    overlaps([statement.Resource].flat().map(trim), trim(resource), "") &&
    (!/^\d{12}$/.test(account) || isOwner(statement));
  return endpoint !== undefined && !endpoint.policy.Statement.some(allows);
}

function overlaps(patterns: readonly string[], other: string, flags: string): boolean {
  return patterns.some((pattern) => matches(pattern, other, flags) || matches(other, pattern, flags));
}
