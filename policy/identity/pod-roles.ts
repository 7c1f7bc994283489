/** The roles that a team's pods assume. Whoever takes over a pod has them, so they must name their resources. */
import { type Check, fail, judged, stackRule } from "../rule";
import { FUNCTION, ROLE } from "../stack/aws-types";
import { policyFactsOf } from "../stack/environment";
import { isFromStackFile } from "../stack/origin";
import type { ResourceView, StackView } from "../stack/stack";
import { at } from "../stack/value";
import { allowStatements, covers, EQUALS, matchesWholeService, refuses, type Statement } from "./iam";
import { isRejectedOutright, statementsOfRole } from "./role-permissions";
import { ANY_NAME, FUNCTION_CODE, matchesNamed, SENSITIVE_ACTIONS, type SensitiveActions } from "./sensitive-actions";

export const podRoles = stackRule({
  id: "ACC-04",
  name: "pod-roles-must-name-their-resources",
  since: "0.3.0",
  statement:
    "No role of a pod has data, code or session access to every resource of a service, or to all of Palisade's",
  severity: "high",
  remediation: "Name the resources by ARN or by a prefix of your own, or add a condition on their tags.",
  judge: (stack) => listPodRoles(stack).flatMap((role) => judged(role.urn, checkRole(stack, role))),
});

/** Roles that trust a service account, and those that such a role may assume in turn. */
function listPodRoles(stack: StackView): readonly ResourceView[] {
  const roles = stack.ofType(ROLE).filter(({ urn }) => !isFromStackFile(urn));
  const found = new Set(roles.filter((role) => readTrust(role).some((one) => trustsPods(stack, one))));
  // The loop also visits the roles that it adds.
  for (const caller of found) for (const role of roles) if (trustsRole(role, caller)) found.add(role);
  return [...found];
}

/** ACC-05 reports a trust policy that is not known. */
function readTrust({ props }: ResourceView): readonly Statement[] {
  return allowStatements(at(props, "assumeRolePolicy")) ?? [];
}

function trustsPods(stack: StackView, { principals, conditions }: Statement): boolean {
  const issuers = stack
    .ofType("aws:iam/openIdConnectProvider:OpenIdConnectProvider")
    .filter(({ urn }) => isFromStackFile(urn))
    .map(({ props }) => `:oidc-provider/${String(props["url"]).replace("https://", "")}`);
  return (
    principals.some(({ name }) => name === "pods.eks.amazonaws.com" || issuers.some((end) => name.endsWith(end))) ||
    conditions.some(({ key, values }) => key.endsWith(":sub") && values.some((one) => one.startsWith("system:")))
  );
}

function trustsRole(role: ResourceView, caller: ResourceView): boolean {
  const isCaller = (arn: string): boolean => arn.includes(":role/") && arn.split("/").at(-1) === caller.props["name"];
  return readTrust(role).some(({ principals, conditions }) =>
    [...principals.map(({ name }) => name), ...conditions.flatMap(({ values }) => values)].some(isCaller),
  );
}

/**
 * AWS managed policies whose documents, as moto 5.2.1 ships them, fail this policy. A stack does not show those
 * documents, so this is a selection of the common ones. `permissions-must-be-named` rejects the wider ones.
 */
const WIDE_POLICIES: ReadonlySet<string> = new Set(
  `AWSBackupServiceRolePolicyForBackup AWSBackupServiceRolePolicyForS3Backup AWSCodeBuildAdminAccess
  AWSCodeBuildDeveloperAccess AWSGlueServiceRole AWSIoTRuleActions AWSLambdaDynamoDBExecutionRole AWSLambdaExecute
  AWSLambdaInvocation-DynamoDB AWSLambdaKinesisExecutionRole AWSLambdaRole AWSLambdaSQSQueueExecutionRole
  AWSLambda_ReadOnlyAccess AmazonCognitoReadOnly AmazonDynamoDBFullAccess_v2
  AmazonDynamoDBFullAccesswithDataPipeline AmazonDynamoDBReadOnlyAccess AmazonEBSCSIDriverPolicy
  AmazonEC2ReadOnlyAccess AmazonEC2RoleforAWSCodeDeploy AmazonEC2RoleforSSM
  AmazonElasticFileSystemClientReadOnlyAccess AmazonElasticFileSystemClientReadWriteAccess
  AmazonElasticMapReduceforEC2Role AmazonGrafanaCloudWatchAccess AmazonKinesisReadOnlyAccess
  AmazonRDSReadOnlyAccess AmazonS3ReadOnlyAccess AmazonSSMAutomationRole AmazonSSMMaintenanceWindowRole
  AmazonSSMManagedInstanceCore AmazonSSMReadOnlyAccess AutoScalingNotificationAccessRole
  CloudWatchLogsReadOnlyAccess CloudWatchReadOnlyAccess DataScientist EC2InstanceConnect ReadOnlyAccess
  SecurityAudit SupportUser`.split(/\s+/),
);

/** `permissions-must-be-named` reports a document that is not known. */
function checkRole(stack: StackView, role: ResourceView): readonly Check[] {
  const { statements, ofAws } = statementsOfRole(stack, role);
  const isDenied = (action: string): boolean => statements.some((statement) => refuses(statement, action));
  const grants = statements
    .filter((one) => one.effect === "Allow" && !isLimitedByCondition(one) && !isRejectedOutright(one))
    .flatMap((statement) => describeGrants(stack, statement, isDenied));
  const problems = [
    ...new Set(grants),
    ...ofAws
      .filter((name) => WIDE_POLICIES.has(name))
      .map((name) => `what the AWS managed policy ${name} does, on every resource`),
  ];
  return problems.map((problem) => fail(`allows ${problem}`));
}

function describeGrants(
  stack: StackView,
  statement: Statement,
  isDenied: (action: string) => boolean,
): readonly string[] {
  const grants = SENSITIVE_ACTIONS.flatMap((group) => {
    const actions = group.actions.filter((action) => covers(statement, action) && !isDenied(action));
    const reach = actions.length === 0 ? undefined : describeReach(stack, statement, group);
    return reach === undefined ? [] : [{ actions, reach }];
  });
  if (grants.length === 0)
    return allowsWholeType(statement) ? ["every action of a service on every resource of a type"] : [];
  return [...new Set(grants.map(({ reach }) => reach))].map((reach) => {
    const actions = [...new Set(grants.flatMap((grant) => (grant.reach === reach ? grant.actions : [])))];
    const more = actions.length > 3 ? ` and ${actions.length - 3} more` : "";
    return `${actions.slice(0, 3).join(", ")}${more} on ${reach}`;
  });
}

/** Undefined if the statement names resources of the team's. */
function describeReach(stack: StackView, statement: Statement, group: SensitiveActions): string | undefined {
  const { resources, allResourcesBut } = statement;
  const reaches = (name: string): boolean =>
    group.formats.some((format) => resources.some((pattern) => matchesNamed(pattern, format, name)));
  if (allResourcesBut || reaches(ANY_NAME)) return `every ${group.noun}`;
  const { environment } = policyFactsOf(stack);
  // The prefixes of model/names.ts. A parameter's ARN drops the first slash.
  const prefixes = [`palisade-${environment}-`, `palisade/${environment}/`, `/palisade/${environment}/`];
  if (environment !== undefined && prefixes.some((prefix) => reaches(`${prefix}${ANY_NAME}`)))
    return `every ${group.noun} of Palisade`;
  const functions = group === FUNCTION_CODE ? stack.ofType(FUNCTION).filter(({ urn }) => isFromStackFile(urn)) : [];
  return functions.some(({ props }) => reaches(String(props["name"]))) ? "a function of Palisade" : undefined;
}

/** For services that the table lacks: "timestream:*" on "database/*". */
function allowsWholeType({ actions, resources }: Statement): boolean {
  const services = actions.filter(matchesWholeService).map((action) => action.toLowerCase().split(":")[0]);
  return resources.some((pattern) => {
    const [, , service, , , ...rest] = pattern.split(":");
    // In S3 the first part is the name of a bucket, not a type.
    return service !== "s3" && services.includes(service) && /^[\w-]+[/:]\*$/.test(rest.join(":"));
  });
}

/** Keys that select some resources of a type, or the service on whose behalf a key is used. */
const SELECTING_KEYS =
  /^(?:[\w-]+:resourcetag\/.+|s3:(?:existingobjecttag\/.+|dataaccesspointarn)|kms:(?:viaservice|resourcealiases|requestalias|encryptioncontext:.+)|secretsmanager:secretid|ecs:cluster|elasticfilesystem:accesspointarn)$/;

function isLimitedByCondition({ conditions }: Statement): boolean {
  return conditions.some(
    ({ operator, key, values }) =>
      SELECTING_KEYS.test(key) &&
      EQUALS.test(operator) &&
      values.length > 0 &&
      values.every((one) => /[^*?]/.test(one)),
  );
}
