/**
 * Checks that Lambda functions use maintained runtimes, and that Lambda functions, SNS topics and SQS queues are
 * encrypted and open only to named callers.
 */
import { admitsEverybody, matchesEveryResource, statementsOf } from "../identity/iam";
import { secretsIn } from "../keys/plain-secrets";
import {
  type Check,
  eachRule,
  fail,
  inconclusive,
  judgeEach,
  must,
  PASS,
  property,
  resourceRule,
  stackRule,
} from "../rule";
import { accountOf, accountsOf, checkOwner } from "../stack/accounts";
import { FUNCTION, QUEUE, TOPIC } from "../stack/aws-types";
import { isFromStackFile } from "../stack/origin";
import { isGiven, type ResourceView } from "../stack/stack";
import { anyOf, at, flag, isHidden, isObject, type Known, SECRET, UNKNOWN, type Value } from "../stack/value";

/**
 * Matches the Lambda runtimes that get security updates, as AWS lists them in December 2026 (Lambda Developer Guide,
 * "Lambda runtimes"). The next to lose support are ruby3.3 in March and nodejs22.x in spring 2027.
 */
const MAINTAINED =
  /^(?:nodejs(?:22|24|26)\.x|python3\.1[1-5]|java(?:8\.al2(?:023)?|11|11\.al2023|17|17\.al2023|21|25)|dotnet10|ruby(?:3\.[34]|4\.0)|provided\.al2023)$/;
const URL = "aws:lambda/functionUrl:FunctionUrl";

export const functionRuntime = resourceRule({
  id: "MON-11",
  name: "functions-must-be-maintained-and-not-public",
  since: "0.2.0",
  statement: "Lambda functions use a runtime that AWS maintains, and answer signed requests only",
  severity: "high",
  references: ["AWS FSBP Lambda.1", "AWS FSBP Lambda.2"],
  remediation: "Move to a current runtime; set authorizationType AWS_IAM on a function's URL, and name its callers.",
  types: [FUNCTION, URL],
  check: (resource) => {
    if (resource.type === URL) {
      const isSigned = (type: Value | undefined) => type === "AWS_IAM";
      return [property(resource, "authorizationType", isSigned, "be AWS_IAM: the URL is open to the internet")];
    }
    // A Lambda function that is packaged as a container image brings its own runtime, so there is none to check.
    if (at(resource.props, "packageType") === "Image") return [PASS];
    return [property(resource, "runtime", (name) => MAINTAINED.test(String(name)), "be one that AWS maintains")];
  },
});

export const functionCallers = stackRule({
  id: "MON-11",
  name: "functions-must-be-encrypted-and-called-by-named-sources",
  since: "0.2.0",
  statement: "Lambda functions encrypt sensitive variables with a customer-managed key, and allow only named callers",
  severity: "medium",
  references: ["AWS FSBP Lambda.1"],
  remediation: "Set kmsKeyArn on functions with sensitive variables, and sourceArn on permissions of services.",
  judge: (stack) => [
    ...judgeEach(stack.ofType(FUNCTION), (one) => [environment(one)]),
    ...judgeEach(stack.ofType("aws:lambda/permission:Permission"), (one) => {
      // A permission that is limited to an AWS organization may name other accounts, because its members are trusted.
      const names = isGiven(one, "principalOrgId") === true ? [] : ["principal", "sourceArn", "sourceAccount"];
      const own = accountsOf(stack);
      return [permission(one), ...names.map((name) => checkOwner(at(one.props, name), name, own))];
    }),
  ],
});

/**
 * Checks that a Lambda function with sensitive environment variables has its own KMS key. Lambda always encrypts the
 * variables, but with AWS's default key everybody who may view the function can read them.
 */
function environment(resource: ResourceView): Check {
  const variables = at(resource.props, "environment", "variables");
  const entries = isObject(variables) ? Object.entries(variables) : [];
  // Palisade's own Lambda functions need a KMS key for any environment variable, whether or not it looks sensitive.
  const needsKey = isHidden(variables)
    ? UNKNOWN
    : anyOf(entries.map(([name, value]) => isFromStackFile(resource.urn) || isSensitive(name, value)));
  if (needsKey === false) return PASS;
  const hasKey = isGiven(resource, "kmsKeyArn") ?? UNKNOWN;
  return must(
    hasKey === false && needsKey === UNKNOWN ? UNKNOWN : hasKey,
    "kmsKeyArn must name a key: an environment variable may hold a credential",
  );
}

/** Matches the names of environment variables that probably hold a credential. */
const SENSITIVE_NAME =
  /passw|passphrase|secret|token|credential|webhook|connection_?str|key$|(?:^|_)(?:pass|pwd?|auth|dsn|salt|pat)(?:_|$)/i;
/** Matches the names of environment variables that point to a credential instead of holding it, such as SECRET_ARN. */
const REFERENCE_NAME = /_(?:arn|id|name|path|file|param(?:eter)?)$/i;

/**
 * Returns whether an environment variable appears to hold a credential, by its name or its value. A value that is not
 * known yet, such as a new queue's URL, is assessed by the name alone until a later run knows it.
 */
function isSensitive(name: string, value: Value): Known<boolean> {
  if (typeof value === "string" && value.startsWith("arn:")) return false;
  const words = name.replaceAll(/(?<=[a-z])(?=[A-Z])/g, "_");
  if (SENSITIVE_NAME.test(words) && !REFERENCE_NAME.test(words)) return true;
  if (value === SECRET) return UNKNOWN;
  return typeof value === "string" && secretsIn(value).size > 0;
}

/**
 * Checks that a Lambda permission for "*" or for an AWS service is limited to a source ARN, account or organization.
 */
function permission(resource: ResourceView): Check {
  const given = at(resource.props, "principal");
  if (isHidden(given)) return inconclusive("principal is not known");
  const principal = String(given);
  if (principal !== "*" && !principal.endsWith(".amazonaws.com")) return PASS;
  const source = at(resource.props, "sourceArn");
  const isAnybodys = typeof source === "string" && matchesEveryResource(source) && accountOf(source) === undefined;
  const limitingProperties = [...(isAnybodys ? [] : ["sourceArn"]), "sourceAccount", "principalOrgId"];
  const sources = limitingProperties.map((name) => isGiven(resource, name));
  if (sources.includes(true)) return PASS;
  if (sources.includes(undefined)) return inconclusive("sourceArn is not known");
  return principal === "*"
    ? fail("principal allows every caller; name a service, a role or an account")
    : fail("sourceArn must say which resource the service calls for: otherwise any account's resource can invoke it");
}

export const messageEncryption = eachRule({
  id: "MON-09",
  name: "topics-and-queues-must-be-encrypted",
  since: "0.2.0",
  statement: "Topics and queues keep their messages encrypted",
  severity: "medium",
  references: ["AWS FSBP SQS.1"],
  remediation: "Set kmsMasterKeyId, whose key policy allows the services that publish.",
  types: [TOPIC, QUEUE],
  check: (resource) => {
    // SQS encrypts a new queue with an SQS-managed key, unless `sqsManagedSseEnabled` is false.
    const isManaged = resource.type === QUEUE && flag(at(resource.props, "sqsManagedSseEnabled")) !== false;
    const hasKey = isGiven(resource, "kmsMasterKeyId") ?? UNKNOWN;
    return [isManaged ? PASS : must(hasKey, "kmsMasterKeyId must name a key")];
  },
});

export const messagePrincipals = resourceRule({
  id: "MON-09",
  name: "topics-and-queues-must-not-be-public",
  since: "0.2.0",
  statement: "Policies of topics and queues name who may use them",
  severity: "high",
  references: ["AWS FSBP SNS.4", "AWS FSBP SQS.3"],
  remediation: "Name the services and roles that publish or read, with a condition on the source of a service.",
  types: [TOPIC, QUEUE, "aws:sns/topicPolicy:TopicPolicy", "aws:sqs/queuePolicy:QueuePolicy"],
  check: ({ type, props }) => {
    const document = at(props, "policy");
    // A topic or queue without a resource policy passes, because only principals of its own account may use it.
    if (document === undefined && (type === TOPIC || type === QUEUE)) return [PASS];
    const statements = statementsOf(document);
    if (statements === undefined) return [inconclusive("policy is not known or not a policy document")];
    return [
      must(!statements.some(admitsEverybody), "policy allows every principal (*) without a condition on the caller"),
    ];
  },
});
