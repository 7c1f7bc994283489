/** Secrets with the keys of the cluster's CAs: who may read them, and whether each read is recorded and raises an alarm. */
import {
  allowStatements,
  covers,
  deniesEverybody,
  isAboutSecret,
  isNamedRole,
  policyOn,
  type Statement,
} from "../identity/iam";
import { asksSecondFactor } from "../identity/role-trust";
import { alarmOn, rulesFor, silences, worst } from "../monitoring/security-alarms";
import { OWN, readsOf } from "../monitoring/security-events";
import { isLogging, recordsManagement } from "../monitoring/trail";
import { type Check, fail, inconclusive, judged, judgeEach, must, PASS, stackRule } from "../rule";
import { ROLE, SECRET, SECRET_VERSION, TRAIL } from "../stack/aws-types";
import { clusterOf } from "../stack/cluster";
import { oncePerStack, type ResourceView, type StackView, tagOf } from "../stack/stack";
import { allOf, anyOf, at, isHidden } from "../stack/value";
import { isAwsKey, keysAt } from "./kms-keys";
import { secretsIn } from "./plain-secrets";

/** Names of secrets with a CA's key, for secrets whose value is hidden. */
const NAME = /talos|machine[-_]?config|(?:kubernetes|k8s|cluster)[-_/]?ca\b|secrets[-_]?bundle/i;

/** Secrets with a private key, and hidden ones with a name or tag of the cluster: before deployment and in an exported state all are hidden. */
export const authoritySecrets = oncePerStack((stack): readonly ResourceView[] => {
  if (clusterOf(stack) === undefined) return [];
  return stack.ofType(SECRET).filter((secret) => {
    const values = stack
      .referrers(secret, SECRET_VERSION, "secretId")
      .resources.flatMap(({ props }) => [at(props, "secretString"), at(props, "secretBinary")]);
    const known = values.filter((value) => typeof value === "string");
    if (known.some((value) => secretsIn(value).has("private key"))) return true;
    const names = [secret.name, at(secret.props, "name"), at(secret.props, "namePrefix")];
    const isOfCluster = tagOf(secret, "palisade:role") !== undefined || names.some((name) => NAME.test(String(name)));
    return known.length === 0 && isOfCluster;
  });
});

/** Judges nothing without a trail in the stack: another rule reports a missing one, and nobody knows here what another stack's trail records. */
export const recordedAuthorityUse = stackRule({
  id: "CRT-04",
  name: "reads-of-the-authority-must-be-recorded",
  since: "0.2.0",
  statement: "CloudTrail records each read of a secret with the keys of the cluster's CAs",
  severity: "high",
  remediation: "Let CloudTrail record all management events, including those of KMS and Secrets Manager.",
  judge: (stack) => {
    const trails = stack.ofType(TRAIL).map((trail) => allOf([isLogging(trail), recordsManagement(trail)]));
    const cluster = clusterOf(stack);
    if (trails.length === 0 || cluster === undefined || authoritySecrets(stack).length === 0) return [];
    return judged(cluster.urn, [
      must(anyOf(trails), "a trail must record all management events, which show who reads the CAs' keys"),
    ]);
  },
});

export const alarmedAuthorityUse = stackRule({
  id: "CRT-04",
  name: "reads-of-the-authority-by-others-must-raise-an-alarm",
  since: "0.2.0",
  statement: "An alarm is raised when anybody but the listed readers reads a secret with the keys of the cluster's CAs",
  severity: "high",
  remediation:
    "Add an aws.cloudwatch.EventRule that matches GetSecretValue of the secret, by name and by ARN, for every principal except its readers. Its state must include calls that only read.",
  judge: (stack) => {
    const cluster = clusterOf(stack);
    const secrets = authoritySecrets(stack);
    if (cluster === undefined || secrets.length === 0) return [];
    const rules = readsOf(OWN).flatMap((event) => rulesFor(stack, event));
    const checks = secrets.map((secret) => ({
      what: secret.name,
      check: alarmOnReads(stack, secret, [...new Set(rules)]),
    }));
    return judged(cluster.urn, silences(checks, "when somebody else reads"));
  },
});

/** Readers name a secret by its name or its ARN, and the record has what they wrote. */
function alarmOnReads(stack: StackView, { props }: ResourceView, rules: ReturnType<typeof rulesFor>): Check {
  const [name, prefix, arn] = ["name", "namePrefix", "arn"].map((property) => at(props, property));
  const text = typeof name === "string" ? name : typeof prefix === "string" ? `${prefix}example` : undefined;
  if (text === undefined) return inconclusive("its name is not known");
  const ids = [text, ...(typeof arn === "string" ? [arn] : [])];
  // Where each secret has a rule of its own, asking every rule about every secret would take quadratic time.
  const own = rules.filter(({ rule }) => String(at(rule.props, "eventPattern")).includes(text));
  const checks = ids.flatMap(readsOf).map((event) => {
    const near = alarmOn(stack, event, own);
    return near.outcome === "pass" ? near : alarmOn(stack, event, rules);
  });
  return worst(checks);
}

/** Reading a batch of secrets needs the right to read each. */
const READ = "secretsmanager:GetSecretValue";
/** Each gives the plain text, or lets the caller pass the right on. */
const DECRYPT = ["kms:Decrypt", "kms:ReEncryptFrom", "kms:CreateGrant"];

export const authorityReaders = stackRule({
  id: "CRT-05",
  name: "authority-must-be-read-by-named-roles-only",
  since: "0.2.0",
  statement: "Only named roles can read secrets with a CA's key, and users need MFA to assume them",
  severity: "high",
  remediation:
    "Deny secretsmanager:GetSecretValue unless aws:PrincipalArn is one of the listed roles. In the key's policy let only these roles decrypt, and leave administration to the account root.",
  judge: (stack) =>
    judgeEach(authoritySecrets(stack), (secret) => [...checkReaders(stack, secret), ...checkKeyOf(stack, secret)]),
});

function checkReaders(stack: StackView, secret: ResourceView): readonly Check[] {
  const statements = policyOn(stack, secret);
  if (statements === "unknown") return [inconclusive("its policy is not known or not a policy document")];
  const spared = statements === "absent" ? [] : statements.flatMap((one) => sparedReaders(one, secret) ?? []);
  if (spared.length === 0)
    return [fail("its policy must deny reading to all principals except named roles (aws:PrincipalArn)")];
  // A role's ARN may not be known yet; its name and path are.
  const readers = stack.ofType(ROLE).filter(({ props }) => {
    const name = at(props, "name");
    return typeof name === "string" && spared.some((arn) => arn.endsWith(`/${name}`));
  });
  return [
    must(spared.every(isNamedRole), "its policy lets more than named roles read it"),
    ...readers.map(secondFactor),
  ];
}

/** Whom a Deny of reading leaves out; undefined where it denies something else, or leaves out more than it names. */
function sparedReaders(statement: Statement, secret: ResourceView): readonly string[] | undefined {
  const { allBut, conditions } = statement;
  const [condition, ...others] = conditions;
  const isDenial = !allBut && deniesEverybody(statement) && isAboutSecret(statement, secret) && covers(statement, READ);
  if (!isDenial || condition?.key !== "aws:principalarn" || others.length > 0) return undefined;
  return /^(?:arn|string)not(?:equals|like)(?:ifexists)?$/.test(condition.operator) ? condition.values : undefined;
}

/** A role's session says nothing about MFA, so the trust policy has to require it. An identity provider asks for it itself. */
function secondFactor(role: ResourceView): Check {
  const statements = allowStatements(at(role.props, "assumeRolePolicy"));
  if (statements === undefined) return inconclusive(`it is not known who may assume role ${role.name}, which reads it`);
  const people = statements.filter(({ principals }) =>
    principals.some(({ kind, name }) => kind !== "Service" && kind !== "Federated" && !isNamedRole(name)),
  );
  return must(
    people.every(asksSecondFactor),
    `users may assume role ${role.name}, which reads it, without MFA (aws:MultiFactorAuthPresent)`,
  );
}

function checkKeyOf(stack: StackView, secret: ResourceView): readonly Check[] {
  const given = at(secret.props, "kmsKeyId");
  // With the AWS managed key, everybody who may read the secret can decrypt it, and nobody else.
  if (isAwsKey(given)) return [PASS];
  const [key] = keysAt(stack, { on: secret, path: ["kmsKeyId"] }).resources;
  if (key === undefined)
    return [inconclusive(isHidden(given) ? "kmsKeyId is not known" : "kmsKeyId names no key of the stack")];
  const statements = policyOn(stack, key);
  if (statements === "unknown") return [inconclusive(`the policy of its key ${key.name} is not known`)];
  const isNamed = statements !== "absent" && statements.every(isForNamedRoles);
  return [must(isNamed, `its key ${key.name} lets more than named roles decrypt`)];
}

/** Decrypts nothing, or for roles by name, or for a part of the account that a condition narrows to them. */
function isForNamedRoles(statement: Statement): boolean {
  const { effect, principals, allPrincipalsBut, conditions } = statement;
  const isNarrowed = conditions.some(
    ({ operator, key, values }) =>
      key === "aws:principalarn" && /^(?:arn|string)(?:equals|like)$/.test(operator) && values.every(isNamedRole),
  );
  const decrypts = effect === "Allow" && DECRYPT.some((action) => covers(statement, action));
  return !decrypts || isNarrowed || (!allPrincipalsBut && principals.every(({ name }) => isNamedRole(name)));
}
