/**
 * Policies for the secrets with the keys of the cluster's CAs: who may read them, and whether reads are recorded and
 * raise an alarm.
 */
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
import { allOf, anyOf, at, isHidden, type Properties } from "../stack/value";
import { isAwsKey, keysAt } from "./kms-keys";
import { secretsIn } from "./plain-secrets";

/** Matches the names that suggest a secret with a CA's key. It is used if the secret's value is hidden. */
const NAME = /talos|machine[-_]?config|(?:kubernetes|k8s|cluster)[-_/]?ca\b|secrets[-_]?bundle/i;

/**
 * Returns the Secrets Manager secrets that may contain a key of the cluster's CAs: those with a private key, and those
 * with a hidden value and a name or tag of the cluster. All values are hidden before deployment and in an exported
 * state.
 */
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

/**
 * Requires that CloudTrail records reads of the CA secrets. It has no result if the stack has no trail: another policy
 * reports a missing trail, and what another stack's trail records is not known.
 */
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

/**
 * Checks that an event rule raises an alarm when a secret is read. Both the name and the ARN are tried, because a
 * reader may use either, and CloudTrail records the one that was used.
 */
function alarmOnReads(stack: StackView, { props }: ResourceView, rules: ReturnType<typeof rulesFor>): Check {
  const text = findSampleName(props);
  const arn = at(props, "arn");
  if (text === undefined) return inconclusive("its name is not known");
  const ids = [text, ...(typeof arn === "string" ? [arn] : [])];
  // The rules that mention this secret are tried first. If each secret has its own rule, testing every rule for every
  // secret would take quadratic time.
  const own = rules.filter(({ rule }) => String(at(rule.props, "eventPattern")).includes(text));
  const checks = ids.flatMap(readsOf).map((event) => {
    const near = alarmOn(stack, event, own);
    return near.outcome === "pass" ? near : alarmOn(stack, event, rules);
  });
  return worst(checks);
}

/** Returns a secret's name, or an example of a name if only `namePrefix` is known. */
function findSampleName(props: Properties): string | undefined {
  const name = at(props, "name");
  if (typeof name === "string") return name;
  const prefix = at(props, "namePrefix");
  return typeof prefix === "string" ? `${prefix}example` : undefined;
}

/** The IAM action that reads a secret. Reading a batch of secrets also needs this permission for each one. */
const READ = "secretsmanager:GetSecretValue";
/** The KMS actions that reveal the plain text, or that let the caller pass on the permission to decrypt. */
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

/**
 * Checks that a secret's resource policy lets only named roles read it, and that users need MFA to assume those roles.
 */
function checkReaders(stack: StackView, secret: ResourceView): readonly Check[] {
  const statements = policyOn(stack, secret);
  if (statements === "unknown") return [inconclusive("its policy is not known or not a policy document")];
  const spared = statements === "absent" ? [] : statements.flatMap((one) => sparedReaders(one, secret) ?? []);
  if (spared.length === 0)
    return [fail("its policy must deny reading to all principals except named roles (aws:PrincipalArn)")];
  // Roles are matched by name, because a role's ARN may not be known yet, while its name and path are.
  const readers = stack.ofType(ROLE).filter(({ props }) => {
    const name = at(props, "name");
    return typeof name === "string" && spared.some((arn) => arn.endsWith(`/${name}`));
  });
  return [
    must(spared.every(isNamedRole), "its policy lets more than named roles read it"),
    ...readers.map(secondFactor),
  ];
}

/**
 * Returns the principal ARNs that a statement exempts from its denial to read the secret. Returns undefined if the
 * statement denies something else, or exempts more principals than it names.
 */
function sparedReaders(statement: Statement, secret: ResourceView): readonly string[] | undefined {
  const { allBut, conditions } = statement;
  const [condition, ...others] = conditions;
  const isDenial = !allBut && deniesEverybody(statement) && isAboutSecret(statement, secret) && covers(statement, READ);
  if (!isDenial || condition?.key !== "aws:principalarn" || others.length > 0) return undefined;
  return /^(?:arn|string)not(?:equals|like)(?:ifexists)?$/.test(condition.operator) ? condition.values : undefined;
}

/**
 * Checks that a role's trust policy requires MFA from users, because a role's session has no information about MFA.
 * Federated principals are exempt, because the identity provider asks for MFA itself.
 */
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

/** Checks that the KMS key of a secret lets only named roles decrypt. */
function checkKeyOf(stack: StackView, secret: ResourceView): readonly Check[] {
  const given = at(secret.props, "kmsKeyId");
  // The AWS managed key passes, because exactly those who may read the secret can decrypt with it.
  if (isAwsKey(given)) return [PASS];
  const [key] = keysAt(stack, { on: secret, path: ["kmsKeyId"] }).resources;
  if (key === undefined)
    return [inconclusive(isHidden(given) ? "kmsKeyId is not known" : "kmsKeyId names no key of the stack")];
  const statements = policyOn(stack, key);
  if (statements === "unknown") return [inconclusive(`the policy of its key ${key.name} is not known`)];
  const isNamed = statements !== "absent" && statements.every(isForNamedRoles);
  return [must(isNamed, `its key ${key.name} lets more than named roles decrypt`)];
}

/**
 * Returns whether a key policy's statement lets only named roles decrypt. That is so if it allows no decryption, if its
 * principals are named roles, or if a condition narrows them to named roles.
 */
function isForNamedRoles(statement: Statement): boolean {
  const { effect, principals, allPrincipalsBut, conditions } = statement;
  const isNarrowed = conditions.some(
    ({ operator, key, values }) =>
      key === "aws:principalarn" && /^(?:arn|string)(?:equals|like)$/.test(operator) && values.every(isNamedRole),
  );
  const decrypts = effect === "Allow" && DECRYPT.some((action) => covers(statement, action));
  return !decrypts || isNarrowed || (!allPrincipalsBut && principals.every(({ name }) => isNamedRole(name)));
}
