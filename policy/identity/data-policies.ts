/**
 * Checks that the resource policies of buckets, secrets, KMS keys, topics and queues admit no other AWS account, and
 * that the cluster's buckets and secrets require TLS.
 */
import { auditBuckets, backupBuckets } from "../backups/buckets";
import { type Check, fail, inconclusive, type Judgement, judged, judgeEach, must, PASS, stackRule } from "../rule";
import { isBlockedInAccount } from "../stack/account-defaults";
import { accountOf, accountsOf } from "../stack/accounts";
import { BUCKET, KEY_TYPES, QUEUE, SECRET, TOPIC } from "../stack/aws-types";
import { isAddedByTeam } from "../stack/origin";
import { type ResourceView, type StackView, tagOf } from "../stack/stack";
import {
  admitsEverybody,
  type Condition,
  deniesEverybody,
  isAboutSecret,
  isBool,
  matchesEveryAction,
  matchesWholeService,
  policyOn,
  type Statement,
  statementsOf,
} from "./iam";

export const dataPolicies = stackRule({
  id: "ACC-12",
  name: "data-must-refuse-plain-text-and-other-accounts",
  since: "0.2.0",
  statement: "The cluster's buckets and secrets require TLS, and no store, key, topic or queue admits other accounts",
  severity: "high",
  references: ["AWS FSBP S3.5", "AWS FSBP S3.6"],
  remediation:
    "Remove statements that allow everybody or another account. The cluster's stores also need two Deny statements: one where aws:SecureTransport is false, one where aws:PrincipalAccount is not the environment's account.",
  judge: (stack) => [
    ...judgeEach(stack.ofType(BUCKET, SECRET), (store) => checkStore(stack, store)),
    ...judgeEach(stack.ofType(...KEY_TYPES, TOPIC, QUEUE), (one) => [checkNamed(stack, one)]),
    ...judgeExternalPolicies(stack),
  ],
});

/**
 * The resource types that set the resource policy of a bucket, secret or KMS key. `property` names that target, and
 * `targets` lists the types that it may have.
 */
const POLICY_RESOURCES = [
  { type: "aws:s3/bucketPolicy:BucketPolicy", property: "bucket", targets: [BUCKET] },
  { type: "aws:secretsmanager/secretPolicy:SecretPolicy", property: "secretArn", targets: [SECRET] },
  { type: "aws:kms/keyPolicy:KeyPolicy", property: "keyId", targets: KEY_TYPES },
] as const;

/**
 * Evaluates the resource policies that a team sets on a bucket, secret or KMS key outside the stack. A resource policy
 * whose target is in the stack is evaluated together with that target instead.
 */
function judgeExternalPolicies(stack: StackView): readonly Judgement[] {
  return POLICY_RESOURCES.flatMap(({ type, property, targets }) =>
    stack
      .ofType(type)
      .filter((one) => isAddedByTeam(stack, one) && stack.refer(one, [property], ...targets).resources.length === 0)
      .flatMap((one) => {
        const statements = statementsOf(one.props["policy"]);
        return judged(one.urn, statements === undefined ? [NOT_KNOWN] : checkTeamStore(stack, one, statements));
      }),
  );
}

const NOT_KNOWN = inconclusive(
  "its policy is not known, is no policy document, or is set twice (AWS keeps the last one)",
);

/**
 * Checks the resource policy of a bucket or secret. Those of the cluster must deny requests without TLS and requests
 * from other accounts. A team's own must only stay closed to the public and to other accounts.
 */
function checkStore(stack: StackView, store: ResourceView): readonly Check[] {
  const statements = policyOn(stack, store);
  if (statements === "unknown") return [NOT_KNOWN];
  if (isAddedByTeam(stack, store) && !isForCluster(stack, store))
    return statements === "absent" ? [PASS] : checkTeamStore(stack, store, statements);
  if (statements === "absent")
    return [fail("must have a policy that denies requests without TLS and from other accounts")];
  const denials = statements.filter((statement) => deniesEverything(statement, store));
  const isPlainText = (condition: Condition) => isBool(condition, "aws:securetransport", "false");
  const deniesPlainText = denials.some(({ conditions }) => conditions.length > 0 && conditions.every(isPlainText));
  return [
    must(deniesPlainText, "its policy must deny everything without TLS (aws:SecureTransport)"),
    checkOtherAccountsDenied(stack, store, statements, denials),
  ];
}

/**
 * Checks that the resource policy of a bucket or secret denies other accounts. The bucket of an OIDC issuer may instead
 * allow reading named objects. `denials` are those of the statements that deny every action to every principal.
 */
function checkOtherAccountsDenied(
  stack: StackView,
  store: ResourceView,
  statements: readonly Statement[],
  denials: readonly Statement[],
): Check {
  const exemptCallers = denials.flatMap(({ conditions }) => sparedCallers(conditions) ?? []);
  if (exemptCallers.length > 0) {
    const withoutOrganizationIds = exemptCallers.filter((caller) => !/^o-[a-z0-9]+$/.test(caller));
    return checkAccounts(stack, withoutOrganizationIds);
  }
  if (isIssuer(stack, store))
    return must(statements.every(opensFilesOnly), "its policy may open nothing but named objects for reading");
  return fail("its policy must deny everything to other accounts (aws:PrincipalAccount)");
}

/**
 * Returns whether a bucket or secret serves the cluster: it has a `palisade:role` tag, or holds backups or audit logs.
 */
function isForCluster(stack: StackView, store: ResourceView): boolean {
  return (
    tagOf(store, "palisade:role") !== undefined || [...backupBuckets(stack).all, ...auditBuckets(stack)].includes(store)
  );
}

/**
 * Checks that the resource policy of a team's own bucket or secret admits neither the public nor another account. No
 * Deny statement is required, because by default a bucket or secret admits only its own account.
 */
function checkTeamStore(stack: StackView, store: ResourceView, statements: readonly Statement[]): readonly Check[] {
  const isBucket = store.type.startsWith("aws:s3/");
  const isHarmless = (statement: Statement): boolean =>
    !admitsEverybody(statement) ||
    (isBucket && (opensDiscoveryOnly(statement) || isBlockedInAccount(stack, "restrictPublicBuckets")));
  return [
    must(statements.every(isHarmless), "its policy allows every principal (*) without a condition on the caller"),
    checkAccounts(stack, statements.flatMap(callersOf)),
  ];
}

/**
 * Returns whether a statement allows at most reading an OIDC issuer's discovery document and signing keys, which are
 * public by design.
 */
function opensDiscoveryOnly(statement: Statement): boolean {
  const isDiscovery = /\/(?:\.well-known\/openid-configuration|jwks(?:\.json)?|keys\.json)$/;
  return opensFilesOnly(statement) && statement.resources.every((name) => isDiscovery.test(name));
}

/**
 * Returns whether a bucket hosts an OIDC issuer's discovery document. Such a bucket holds the issuer's public keys,
 * which everybody must be able to read.
 */
function isIssuer(stack: StackView, store: ResourceView): boolean {
  const objects = ["aws:s3/bucketObject:BucketObject", "aws:s3/bucketObjectv2:BucketObjectv2"].flatMap(
    (type) => stack.referrers(store, type, "bucket").resources,
  );
  return objects.some(({ props }) => props["key"] === ".well-known/openid-configuration");
}

/** Returns whether a statement allows nothing but `s3:GetObject` on objects that it names without wildcards. */
function opensFilesOnly({ effect, actions, allBut, resources, allResourcesBut }: Statement): boolean {
  if (effect === "Deny") return true;
  const isReading = !allBut && actions.every((action) => action.toLowerCase() === "s3:getobject");
  return isReading && !allResourcesBut && resources.every((name) => !/[*?]/.test(name));
}

/**
 * Returns whether a statement denies every action to every principal on the entire secret, or on the bucket and all of
 * its objects. The statement's conditions are ignored.
 */
function deniesEverything(statement: Statement, store: ResourceView): boolean {
  const { actions, allBut, resources, allResourcesBut } = statement;
  if (allBut || allResourcesBut || !deniesEverybody(statement)) return false;
  if (!actions.some((action) => matchesEveryAction(action) || matchesWholeService(action))) return false;
  if (store.type === SECRET) return isAboutSecret(statement, store);
  // "<bucket>*" covers the bucket and its objects. "<bucket>/*" covers only the objects, so the bucket must be listed
  // too. A longer path covers only some of the objects.
  return resources.some((name) => {
    const [, bucket = "", objects] = /^([^/]*?)(\/?)\*+$/.exec(name) ?? [];
    return objects === "" || (objects === "/" && resources.includes(bucket));
  });
}

/** Matches the negated string and ARN condition operators, such as StringNotEquals, in lower case. */
const DIFFERS = /^(?:string|arn)not(?:equals|equalsignorecase|like)(?:ifexists)?$/;

/**
 * Returns the accounts, organizations or principals that the conditions of a Deny statement exempt. Returns undefined
 * unless exactly one condition names callers and any other condition only exempts AWS services.
 */
function sparedCallers(conditions: readonly Condition[]): readonly string[] | undefined {
  const callers = conditions.filter(
    ({ operator, key }) => /^aws:principal(?:account|arn|orgid)$/.test(key) && DIFFERS.test(operator),
  );
  // AWS services may be exempt, because they call without an account of their own and still need an Allow statement.
  const isAboutServices = (one: Condition) =>
    isBool(one, "aws:principalisawsservice", "false") ||
    (one.key === "aws:principalservicename" && DIFFERS.test(one.operator));
  const others = conditions.filter((one) => !callers.includes(one) && !isAboutServices(one));
  return callers.length === 1 && others.length === 0 ? callers[0]?.values : undefined;
}

/**
 * Checks that the resource policy of a KMS key, topic or queue names no other account. No Deny statement is required,
 * because KMS accepts only TLS, and none of the three services admits another account unless the resource policy names
 * it.
 */
function checkNamed(stack: StackView, target: ResourceView): Check {
  const statements = policyOn(stack, target);
  if (statements === "unknown") return NOT_KNOWN;
  return checkAccounts(stack, statements === "absent" ? [] : statements.flatMap(callersOf));
}

/** Returns the principals that an Allow statement names, and the values of its conditions on the caller. */
function callersOf({ effect, principals, conditions }: Statement): readonly string[] {
  const named = conditions.filter(({ key }) =>
    /^(?:aws:(?:principal(?:account|arn)|sourceowner)|kms:calleraccount)$/.test(key),
  );
  return effect === "Deny" ? [] : [...principals.map(({ name }) => name), ...named.flatMap(({ values }) => values)];
}

/** Checks that each account in a list of ARNs and account IDs is one that the stack is deployed to. */
function checkAccounts(stack: StackView, names: readonly string[]): Check {
  const own = accountsOf(stack);
  const accounts = names.flatMap((name) => accountOf(name) ?? []);
  if (accounts.every((account) => own.has(account))) return PASS;
  return own.size === 0
    ? inconclusive("its policy names accounts, and it is not known whether they are the stack's own")
    : fail("its policy allows another account");
}
