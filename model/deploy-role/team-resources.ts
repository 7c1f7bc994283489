/** Finds a team's resources that the deploy role lacks permissions for, and the entries that would give them. */
import type { StackConfig } from "../../config/schema/schema";
import { allowActions } from "../iam/iam-document";
import { evaluatePermissionAgainstPolicy, type NeededPermission } from "../iam/policy-coverage";
import { type ParsedIamStatement, parseIdentityPolicy } from "../iam/policy-statements";
import { getLogGroupOrSecretName } from "../names";
import { getResourceNameFromUrn } from "../state";
import { buildClusterAccessGrants } from "./access-grants";
import { buildResourceArn, CREATION_BY_TYPE, describeCreation } from "./creations";
import { buildIncidentGrants } from "./incident-grants";
import { buildGrantsForAllAwsServices } from "./policies";
import { buildStateBackendGrants } from "./state-grants";
import {
  isInPalisadeComponent,
  lacksEntryForService,
  listServicePrefixes,
  type Permissions,
  toAllowStatements,
  toServicePrefix,
} from "./team-permissions";

/** A resource of the program, as an offline preview records it. */
export interface NamedResource {
  readonly type: string;
  readonly urn: string;
  readonly inputs: Readonly<Record<string, unknown>>;
  readonly propertyDependencies?: Readonly<Record<string, readonly string[]>> | undefined;
  readonly importID?: string;
}

/** Permissions that the deploy role lacks for a resource. */
export interface MissingPermissions {
  readonly urn: string;
  /** What is missing, as the end of a sentence that begins with "the deploy role". */
  readonly problem: string;
  /** Whether IAM is certain to deny the resource's creation to the role that `bootstrap` writes. */
  readonly isCertain: boolean;
  /** The input whose change makes a deployed resource need the permissions too. */
  readonly input?: string;
  /** The entries to add to `account.deployPermissions`, as far as they are known. */
  readonly entries: Permissions;
}

type Policy = readonly ParsedIamStatement[];

const DB_INSTANCE = "aws:rds/instance:Instance";

/**
 * Lists the permissions that the deploy role lacks for a team's resources. Whatever isn't known counts as allowed: a
 * computed or secret name, the region, the account and conditions.
 *
 * @param hasDefaultAutoNames False if Pulumi's `autonaming` configuration may change the names that it generates.
 */
export function findMissingPermissions(
  config: StackConfig,
  resources: readonly NamedResource[],
  hasDefaultAutoNames = true,
): readonly MissingPermissions[] {
  const team = parseIdentityPolicy({ Statement: toAllowStatements(config.account.deployPermissions ?? []) });
  let own: Policy | undefined;
  return resources.flatMap((resource): readonly MissingPermissions[] => {
    const { type, urn, inputs, importID, propertyDependencies } = resource;
    if (isInPalisadeComponent(urn)) return [];
    const lacksService = lacksEntryForService(config, type, resources);
    const isNamed = type in CREATION_BY_TYPE && !importID;
    if (!lacksService && !isNamed) return [];
    own ??= listOwnStatements(config);
    const general = `has no IAM permissions for your ${type}`;
    const reportService = (isSure: boolean) => [{ urn, problem: general, isCertain: isSure && !importID, entries: [] }];
    const readFixed = (key: string): unknown => (propertyDependencies?.[key]?.length ? undefined : inputs[key]);
    const creation = describeCreation(type, { ...inputs, name: readFixed("name") });
    if (creation === undefined) return reportService(!hasSimilarWrite([...own, ...team], type));
    const { action, input, toPath, toRequest } = creation;
    const [written, prefix] = [input, `${input}Prefix`].map(readFixed);
    const isAutoNamed = isNamed && (inputs[input] ?? inputs[`${input}Prefix`]) === undefined;
    const pattern = isAutoNamed ? predictAutoName(resource) : `${typeof prefix === "string" ? prefix : ""}*`;
    const name = typeof written === "string" ? written : pattern;
    const request = toRequest(config.account, name);
    const isCertain = (!isAutoNamed || hasDefaultAutoNames) && deniesAll([...own, ...team], request);
    if (!isNamed) return reportService(isCertain);
    const further = listFurtherEntries(config, resource).filter((entry) => lacksEntry(team, entry));
    if (deniesAll(team, request)) {
      if (!isCertain && name === written) return [];
      const known = name === "*" || (isAutoNamed && !hasDefaultAutoNames) ? undefined : name;
      const problem = lacksService ? general : `lacks ${action}${known === undefined ? "" : ` for the name ${known}`}`;
      const entries = [...proposeEntries(config, resource, action, known && toPath(known)), ...further];
      return [{ urn, problem, isCertain, input, entries }];
    }
    // The account may have the service-linked role already.
    const actions = further.flatMap((entry) => entry.actions).filter((one) => one !== "iam:CreateServiceLinkedRole");
    if (actions.length === 0) return [];
    const problem = `lacks permissions that are needed beside ${action}`;
    const lacksSecret = actions.includes("secretsmanager:CreateSecret");
    return [{ urn, problem, isCertain: lacksSecret, input: "manageMasterUserPassword", entries: further }];
  });
}

/** Returns a pattern for the name that a resource gets if it has none. The source is resources.go of pulumi-aws. */
function predictAutoName({ type, urn }: NamedResource): string {
  if (type.startsWith("aws:rds/cluster")) return "*";
  const pattern = getResourceNameFromUrn(urn) + (type === DB_INSTANCE ? "*" : "-*");
  return /^aws:(?:elasticache|rds|s3)\//.test(type) ? pattern.toLowerCase() : pattern;
}

/** Returns whether the policy denies the request in every region and account. */
function deniesAll(policy: Policy, request: NeededPermission): boolean {
  const resource = request.resource.replace(/^arn:[^:]*:([^:]*):[^:]*:[^:]*:/, "arn:*:$1:*:*:");
  return evaluatePermissionAgainstPolicy(policy, { ...request, resource }) === "none";
}

/** Returns whether the policy lacks an action of the entry. Only a statement for all names matches the name "~". */
function lacksEntry(policy: Policy, { actions, resources }: Permissions[number]): boolean {
  const arns = resources.map((arn) => (arn === "*" ? "arn:*:*:*:*:~" : arn.replace(/:db:\*$/, ":db:~")));
  return actions.some((action) =>
    arns.every((resource) => deniesAll(policy, { action, resource, conditions: [], context: {} })),
  );
}

/** Returns every Allow statement that `bootstrap` may write beside the team's entries. */
function listOwnStatements(config: StackConfig): Policy {
  const grants = [
    ...buildGrantsForAllAwsServices(config),
    ...buildClusterAccessGrants(config),
    ...buildIncidentGrants(config),
    ...buildStateBackendGrants(config, {}),
  ].filter(({ effect }) => effect !== "Deny");
  const Statement = grants.map(({ actions, resources, condition }) => allowActions("", actions, resources, condition));
  return parseIdentityPolicy({ Statement });
}

/**
 * Returns whether the policy may allow a type whose action isn't known. Any write in a service of a similar name may be
 * the one, such as in s3express for the module s3.
 */
function hasSimilarWrite(policy: Policy, type: string): boolean {
  const writes = policy.flatMap(({ actions }) => actions).filter((one) => !/:(?:Describe|Get|List)/.test(one));
  const prefixes = listServicePrefixes(type);
  return (
    prefixes.length === 0 || writes.some((one) => prefixes.some((start) => toServicePrefix(one).startsWith(start)))
  );
}

/**
 * Proposes an entry with all actions of the service on the one resource. There is none for IAM, where that would let the
 * role become an administrator.
 */
function proposeEntries(config: StackConfig, resource: NamedResource, action: string, path?: string): Permissions {
  const [service = ""] = action.split(":");
  const toArn = (rest: string): string => buildResourceArn(config.account, resource.inputs, service, rest);
  if (action === "logs:PutSubscriptionFilter") {
    const { destinationArn } = resource.inputs;
    const groups = toArn(path ?? `log-group:${getLogGroupOrSecretName(config, "*")}`);
    const destinations = String(destinationArn).includes(":logs:") ? [String(destinationArn)] : [];
    return [{ actions: ["logs:*SubscriptionFilter*"], resources: [groups, ...destinations] }];
  }
  if (path === undefined || service === "iam") return [];
  const { finalSnapshotIdentifier: snapshot } = resource.inputs;
  const snapshots = path.startsWith("db:") && typeof snapshot === "string" ? [`snapshot:${snapshot}`] : [];
  const objects = service === "s3" ? [`${path}/*`] : [];
  return [{ actions: [`${service}:*`], resources: [path, ...snapshots, ...objects].map(toArn) }];
}

/** Lists the entries that a resource needs on other resources than itself, as in examples/shop. */
function listFurtherEntries(config: StackConfig, { type, inputs }: NamedResource): Permissions {
  if (type === "aws:ssm/parameter:Parameter") return [{ actions: ["ssm:DescribeParameters"], resources: ["*"] }];
  if (type !== DB_INSTANCE) return [];
  const allow = (service: string, actions: readonly string[], ...paths: readonly string[]): Permissions[number] => ({
    actions: actions.map((action) => `${service}:${action}`),
    resources: paths.map((path) => buildResourceArn(config.account, inputs, service, path)),
  });
  const forPassword = [
    allow("secretsmanager", ["CreateSecret", "TagResource"], "secret:rds!db-*"),
    allow("kms", ["DescribeKey"], "key/*"),
  ];
  return [
    ...(inputs["optionGroupName"] && inputs["parameterGroupName"]
      ? []
      : [allow("rds", ["CreateDBInstance", "ModifyDBInstance"], "og:default*", "pg:default*")]),
    allow("rds", ["DescribeDBInstances"], "db:*"),
    ...(inputs["manageMasterUserPassword"] === true ? forPassword : []),
    allow("iam", ["CreateServiceLinkedRole"], "role/aws-service-role/rds.amazonaws.com/*"),
  ];
}
