/** The `doctor` check that compares permissions boundaries managed outside Palisade with what their roles need. */
import { IAM } from "@aws-sdk/client-iam";
import { arnPartition } from "../../../config/schema/regions";
import type { StackConfig } from "../../../config/schema/schema";
import { planSecondAccount } from "../../../model/backups/second-account";
import { ENVIRONMENT_TAG, keyRegions } from "../../../model/deploy-role/grant";
import { grouped } from "../../../model/grouped";
import { ignoreMissing } from "../../../operations/aws-error";
import { type Statement, statementsOf } from "../../../policy/identity/iam";
import { spellCommand } from "../../../policy/spelling";
import { connect } from "../../lib/aws/client";
import {
  type BoundedRole,
  type ForeignBoundary,
  listDeployRoles,
  listForeignBoundaries,
} from "../bootstrap/boundaries";
import { type Document, type ManagedPolicy, parseDocument, toDocument } from "../bootstrap/documents";
import { type Context, combine, type Extent, evaluateBoundary } from "./coverage";
import { gather, type Results, report } from "./result";

/**
 * The maximum number of IAM actions that one message lists, because a longer list would hide the other results.
 * `bootstrap --print` lists all actions.
 */
const MOST_ACTIONS = 12;

/** Reads each external permissions boundary from IAM, and checks that it allows what its roles need. */
export function checkBoundaries(config: StackConfig, policies: readonly ManagedPolicy[]): Promise<Results> {
  const iam = connect(IAM, config.account);
  const check = async (boundary: ForeignBoundary): Promise<Results> => {
    const PolicyArn = boundary.arn;
    const VersionId = (await iam.getPolicy({ PolicyArn }).catch(ignoreMissing))?.Policy?.DefaultVersionId;
    if (VersionId === undefined)
      return report("fail", `${boundary.key}: ${PolicyArn} does not exist; correct the ARN, or have it created`);
    const { PolicyVersion } = await iam.getPolicyVersion({ PolicyArn, VersionId });
    return compareBoundary(config, boundary, parseDocument(PolicyVersion?.Document));
  };
  // A deploy role that `bootstrap` didn't create may have a boundary that the stack file doesn't name.
  const unnamed = config.account.deployBoundaryArn === undefined ? listDeployRoles(config, policies) : [];
  const checkUnnamed = async (role: BoundedRole): Promise<Results> => {
    const found = await iam.getRole({ RoleName: nameRole(role) }).catch(ignoreMissing);
    const arn = found?.Role?.PermissionsBoundary?.PermissionsBoundaryArn;
    return arn === undefined ? [] : check({ key: "the deploy role's boundary", arn, roles: [role] });
  };
  return gather(
    [...listForeignBoundaries(config, policies).map(check), ...unnamed.map(checkUnnamed)],
    "none but those that bootstrap writes",
  );
}

/** Reports the actions of the boundary's roles that the boundary's `document` denies or may deny. */
export function compareBoundary(
  config: StackConfig,
  { key, arn, roles }: ForeignBoundary,
  document: Document,
): Results {
  const name = arn.split("/").at(-1);
  const fix = `ask its owner to allow them (${spellCommand("bootstrap", config.environment, "--print")} lists all)`;
  const measured = roles.map((role) => ({ role, actions: [...measureActions(config, role, document)] }));
  const describe = (extent: Extent, status: "fail" | "warn", verb: string, advice: string): Results => {
    const affectedRoles = measured
      .map(({ role, actions }) => ({
        role,
        list: actions.flatMap(([action, allowed]) => (allowed === extent ? action : [])),
      }))
      .filter(({ list }) => list.length > 0);
    const rolesByActions = grouped(affectedRoles, ({ list }) => abridge(list));
    return [...rolesByActions].flatMap(([actions, group]) => {
      const roleNames = group.map(({ role }) => nameRole(role)).join(", ");
      return report(status, `${key}: ${name} ${verb} ${roleNames}: ${actions}; ${advice}`);
    });
  };
  const results = [
    // A denial by the pod boundary is only a warning, because `account.podPermissions` is an upper limit, and possibly
    // no role needs all of it.
    ...describe("none", key === "account.podBoundaryArn" ? "warn" : "fail", "denies", fix),
    ...describe("some", "warn", "may deny", "that depends on the resource or a condition, so ask its owner"),
  ];
  return results.length > 0 ? results : report("pass", `${key}: ${name} allows all that its roles need`);
}

/**
 * Returns, for each IAM action of the role, whether the boundary allows all, some or none of the role's requests. The
 * map is sorted by action.
 */
export function measureActions(
  config: StackConfig,
  role: BoundedRole,
  boundary: Document,
): ReadonlyMap<string, Extent> {
  const read = (document: Document): readonly Statement[] => statementsOf(JSON.stringify(document)) ?? [];
  const limits = read(boundary);
  const needs = read(toDocument(role.statements)).flatMap(({ actions, resources, conditions }) =>
    actions.flatMap((action) => resources.map((resource) => ({ action, resource: narrowPath(resource), conditions }))),
  );
  const entries = [...grouped(needs, ({ action }) => action)].map(([action, own]) => {
    const extents = own.map((need) =>
      evaluateBoundary(limits, { ...need, context: predictContext(config, role, action, need.resource) }),
    );
    return [action, combine(extents)] as const;
  });
  return new Map(entries.toSorted(([one], [other]) => one.localeCompare(other)));
}

/**
 * Adds the real path to the ARN pattern of a service-linked role. The deploy role's policies have a wildcard in place
 * of that path, which would overlap every role name prefix in a boundary.
 */
function narrowPath(resource: string): string {
  return resource.replace(":role/*AWSServiceRole", ":role/aws-service-role/*/AWSServiceRole");
}

/**
 * Returns the request context of an action: the IAM condition keys that boundaries commonly test, and whose values
 * follow from the stack file.
 */
function predictContext(config: StackConfig, role: BoundedRole, action: string, resource: string): Context {
  const { account, environment } = config;
  const secondAccount = planSecondAccount(config);
  const isOwnKey = role.usesOwnKeys === true && action.startsWith("kms:") && resource !== secondAccount?.keyArn;
  return {
    "aws:principalaccount": [account.id],
    "aws:securetransport": ["true"],
    "aws:requestedregion": predictRequestedRegions(config, action, resource),
    ...(role.arn.includes("*") ? {} : { "aws:principalarn": [role.arn] }),
    ...(account.permissionsBoundaryArn === undefined ? { "iam:permissionsboundary": [] } : {}),
    ...(isOwnKey ? { [`aws:resourcetag/${ENVIRONMENT_TAG}`]: [environment] } : {}),
  };
}

/** Returns the values that `aws:RequestedRegion` may have in the requests for an action on a resource. */
function predictRequestedRegions(config: StackConfig, action: string, resource: string): readonly string[] {
  const secondAccount = planSecondAccount(config);
  const usedRegions = [...keyRegions(config), ...(secondAccount === undefined ? [] : [secondAccount.region])];
  const arnRegion = resource.split(":")[3];
  // A bucket's ARN has no region field, but the names of Palisade's buckets end with their region.
  const resourceRegions = arnRegion ? [arnRegion] : usedRegions.filter((region) => resource.includes(region));
  if (resourceRegions.length > 0) {
    return resourceRegions.flatMap((region) => (region.includes("*") ? usedRegions : region));
  }
  const isGlobalService = /^(?:iam|route53):/.test(action);
  if (!isGlobalService) return [config.account.region];
  return [arnPartition(config.account.region) === "aws" ? "us-east-1" : "us-gov-west-1"];
}

function nameRole({ arn }: BoundedRole): string {
  return arn.slice(arn.lastIndexOf("/") + 1);
}

/** Joins IAM actions into one line. Beyond `MAX_LISTED_ACTIONS`, it gives only their number and their services. */
function abridge(actions: readonly string[]): string {
  const more = actions.length - MOST_ACTIONS;
  if (more <= 0) return actions.join(", ");
  const services = new Set(actions.slice(MOST_ACTIONS).map((action) => action.split(":")[0]));
  return `${actions.slice(0, MOST_ACTIONS).join(", ")} and ${more} more of ${[...services].join(", ")}`;
}
