/**
 * Parses IAM policy documents, inspects their statements, and finds the resource policy of a key, bucket, secret, topic
 * or queue.
 */
import { accountOf } from "../stack/accounts";
import { BUCKET, KEY, QUEUE, SECRET, TOPIC } from "../stack/aws-types";
import type { ResourceView, StackView } from "../stack/stack";
import { at, hasHidden, isHidden, listOf, parseJson, type Value } from "../stack/value";
import { matchesWildcard } from "../stack/wildcard";

/**
 * One statement of an IAM policy document, normalized so that actions, resources, principals and conditions are lists.
 */
export interface Statement {
  readonly effect: "Allow" | "Deny";
  readonly actions: readonly string[];
  /** True if the statement has NotAction, and so applies to every action except `actions`. */
  readonly allBut: boolean;
  readonly resources: readonly string[];
  /** True if the statement has NotResource, and so applies to every resource except `resources`. */
  readonly allResourcesBut: boolean;
  /** The principals that a resource policy or trust policy names. The list is empty in an identity-based policy. */
  readonly principals: readonly Principal[];
  /** True if the statement has NotPrincipal, and so applies to every principal except `principals`. */
  readonly allPrincipalsBut: boolean;
  /** The statement's conditions, one for each pair of operator and key. All of them must be true for it to apply. */
  readonly conditions: readonly Condition[];
}

export interface Principal {
  /** The type of the principal: "AWS", "Service", "Federated" or "CanonicalUser", or "*" for `"Principal": "*"`. */
  readonly kind: string;
  /** The principal's account ID, ARN or service name, or "*". */
  readonly name: string;
}

export interface Condition {
  /** The condition operator in lower case, such as "stringequals", "boolifexists" or "foranyvalue:stringlike". */
  readonly operator: string;
  /** The condition key in lower case, such as "aws:securetransport". */
  readonly key: string;
  readonly values: readonly string[];
}

/**
 * Returns the Allow statements of an IAM policy document, or undefined if the value is not known or is not such a
 * document.
 */
export function allowStatements(document: Value | undefined): readonly Statement[] | undefined {
  return statementsOf(document)?.filter(({ effect }) => effect === "Allow");
}

/**
 * Returns the statements of an IAM policy document, which may be JSON text or an object. Returns undefined if the value
 * is not known or is not such a document.
 */
export function statementsOf(document: Value | undefined): readonly Statement[] | undefined {
  if (document === undefined || isHidden(document)) return undefined;
  const parsed = typeof document === "string" ? parseJson(document) : document;
  const statements = listOf(member(parsed, "Statement"));
  // A statement with an unknown or secret value cannot be evaluated, because that value may be "*".
  const isWhole = (one: Value) => typeof one === "object" && one !== null && !hasHidden(one);
  if (statements.length === 0 || !statements.every(isWhole)) return undefined;
  return statements.map(parseStatement);
}

function parseStatement(statement: Value): Statement {
  const getPlainOrNegated = (name: string) => member(statement, name) ?? member(statement, `Not${name}`);
  const isNegated = (name: string) => member(statement, `Not${name}`) !== undefined;
  return {
    effect: member(statement, "Effect") === "Deny" ? "Deny" : "Allow",
    actions: texts(getPlainOrNegated("Action")),
    allBut: isNegated("Action"),
    resources: texts(getPlainOrNegated("Resource")),
    allResourcesBut: isNegated("Resource"),
    principals: parsePrincipals(getPlainOrNegated("Principal")),
    allPrincipalsBut: isNegated("Principal"),
    conditions: parseConditions(member(statement, "Condition")),
  };
}

function parsePrincipals(element: Value | undefined): readonly Principal[] {
  if (typeof element === "string") return [{ kind: "*", name: element }];
  return entriesOf(element).flatMap(([kind, names]) => texts(names).map((name) => ({ kind, name })));
}

function parseConditions(element: Value | undefined): readonly Condition[] {
  return entriesOf(element).flatMap(([operator, keys]) =>
    entriesOf(keys).map(([key, values]) => ({
      operator: operator.toLowerCase(),
      key: key.toLowerCase(),
      values: texts(values),
    })),
  );
}

function entriesOf(value: Value | undefined): readonly (readonly [string, Value])[] {
  return typeof value === "object" && value !== null ? Object.entries(value) : [];
}

/** Returns an element of an IAM policy, such as "Action". The name is matched without regard to case, as in IAM. */
function member(value: Value | undefined, name: string): Value | undefined {
  return entriesOf(value).find(([key]) => key.toLowerCase() === name.toLowerCase())?.[1];
}

function texts(value: Value | undefined): readonly string[] {
  return listOf(value).map(String);
}

/** Returns whether an IAM action pattern consists of wildcards alone, such as "*" or "*:*". */
export function matchesEveryAction(action: string): boolean {
  return /^[*?]*\*[*?]*(?::[*?]*\*[*?]*)?$/.test(action);
}

/** Returns whether an IAM action pattern covers every action of one service ("s3:*") or of several ("s*:*"). */
export function matchesWholeService(action: string): boolean {
  return /^[a-z0-9*?-]+:[*?]*\*[*?]*$/i.test(action);
}

/**
 * Returns whether a resource pattern is "*", or an ARN that leaves the resource open, such as "arn:aws:s3:::*",
 * "arn:*:*:*:*:*" or "arn:aws:*".
 */
export function matchesEveryResource(resource: string): boolean {
  const parts = resource.split(":");
  // A wildcard also matches colons, so the last part of a shortened ARN stands for all the parts that would follow.
  const rest = parts.length > 5 ? parts.slice(5).join(":") : (parts.at(-1) ?? "");
  return (parts.length === 1 || parts[0] !== "") && /^[*?:/]*\*[*?:/]*$/.test(rest);
}

/**
 * Returns the name of the AWS managed policy that an ARN refers to, without its path, or undefined for any other value.
 */
export function awsPolicyOf(arn: Value): string | undefined {
  return typeof arn === "string" ? /^arn:[^:]+:iam::aws:policy\/(?:.*\/)?([^/]+)$/.exec(arn)?.[1] : undefined;
}

/** Returns whether the Action or NotAction element of a statement includes an IAM action, whatever the effect is. */
export function covers({ actions, allBut }: Statement, action: string): boolean {
  return actions.some((pattern) => matchesWildcard(pattern, action)) !== allBut;
}

/**
 * Returns whether a statement denies an IAM action on every resource and without conditions. Such a Deny applies
 * whatever else is allowed, now or later.
 */
export function refuses(statement: Statement, action: string): boolean {
  const { effect, resources, allResourcesBut, conditions } = statement;
  const isEverywhere = !allResourcesBut && resources.includes("*") && conditions.length === 0;
  return effect === "Deny" && isEverywhere && covers(statement, action);
}

/**
 * Returns whether a principal is an entire AWS account, given by its ID or root ARN. Such a principal stands for every
 * identity that the account's own IAM policies allow.
 */
export function isWholeAccount(name: string): boolean {
  return /^(?:\d{12}|arn:[^:]*:iam::\d{12}:root)$/.test(name);
}

/** Returns whether an ARN names one IAM role, and not an account, a user or a wildcard pattern. */
export function isNamedRole(arn: string): boolean {
  return /^arn:[^:*?]+:iam::\d{12}:role\/[^*?$]+$/.test(arn);
}

/**
 * Matches the lower-case IAM condition operators that are true only for the listed values. Operators with IfExists or
 * ForAllValues don't match, because they are also true for a request without the condition key.
 */
export const EQUALS = /^(?:foranyvalue:)?(?:string(?:equals(?:ignorecase)?|like)|arn(?:equals|like))$/;

/**
 * Returns whether a statement applies only to specific values of a condition key. `isKey` selects the keys that count,
 * and receives them in lower case.
 */
export function isBoundBy({ conditions }: Pick<Statement, "conditions">, isKey: (key: string) => boolean): boolean {
  // A value with a wildcard or a policy variable could match anybody, unless it has an account ID or is a path that
  // starts with an organization ID.
  const isFixed = (value: string) =>
    !/[*?$]/.test(value) || accountOf(value) !== undefined || /^o-[a-z0-9]+\//.test(value);
  return conditions.some(
    ({ operator, key, values }) => isKey(key) && EQUALS.test(operator) && values.length > 0 && values.every(isFixed),
  );
}

/** Matches the IAM condition keys that identify the caller, or the resource on whose behalf an AWS service calls. */
const CALLERS =
  /^(?:aws:(?:principal(?:account|arn|orgid|orgpaths)|source(?:account|arn|orgid|owner|vpce?))|kms:calleraccount)$/;

/** Returns whether a condition limits a statement to specific callers, such as an account, an organization or a VPC. */
export function isBoundToCallers(statement: Statement): boolean {
  return isBoundBy(statement, (key) => CALLERS.test(key));
}

/** Returns whether a statement has the principal "*" or uses NotPrincipal. Its conditions are ignored. */
export function namesEverybody({ allPrincipalsBut, principals }: Statement): boolean {
  return allPrincipalsBut || principals.some(({ name }) => name === "*");
}

/**
 * Returns whether a statement is a Deny for every principal. A Deny with NotPrincipal doesn't count, because it exempts
 * some, and neither does a "*" that covers only services or identity providers.
 */
export function deniesEverybody({ effect, allPrincipalsBut, principals }: Statement): boolean {
  const isEverybody = ({ kind, name }: Principal) => name === "*" && (kind === "*" || kind === "AWS");
  return effect === "Deny" && !allPrincipalsBut && principals.some(isEverybody);
}

/** Returns whether a statement allows something to any caller, with or without an AWS account. */
export function admitsEverybody(statement: Statement): boolean {
  return statement.effect === "Allow" && namesEverybody(statement) && !isBoundToCallers(statement);
}

/** Returns whether a condition uses Bool or BoolIfExists to compare the lower-case key `name` with `value`. */
export function isBool({ operator, key, values }: Condition, name: string, value: "true" | "false"): boolean {
  return /^bool(?:ifexists)?$/.test(operator) && key === name && values.length === 1 && values[0] === value;
}

/**
 * For each resource type, the separate resource type that can set its resource policy, and the property with which that
 * resource names its target.
 */
const BESIDE: Readonly<Record<string, readonly [type: string, names: string]>> = {
  [KEY]: ["aws:kms/keyPolicy:KeyPolicy", "keyId"],
  [BUCKET]: ["aws:s3/bucketPolicy:BucketPolicy", "bucket"],
  [SECRET]: ["aws:secretsmanager/secretPolicy:SecretPolicy", "secretArn"],
  [TOPIC]: ["aws:sns/topicPolicy:TopicPolicy", "arn"],
  [QUEUE]: ["aws:sqs/queuePolicy:QueuePolicy", "queueUrl"],
};

/**
 * Returns the statements of the resource policy of a KMS key, bucket, secret, topic or queue.
 *
 * - "absent" means that the program sets no resource policy, so AWS's default applies.
 * - "unknown" means that the value is not known, is not a policy document, or is set by several resources, of which the
 *   last one wins.
 */
export function policyOn(stack: StackView, target: ResourceView): readonly Statement[] | "absent" | "unknown" {
  const [type = "", names = ""] = BESIDE[target.type] ?? [];
  const { resources, unknown } = stack.referrers(target, type, names);
  if (resources.length > 1) return "unknown";
  const document = at((resources[0] ?? target).props, "policy");
  if (document !== undefined && document !== "") return statementsOf(document) ?? "unknown";
  return unknown ? "unknown" : "absent";
}

/** An example of the random suffix that AWS adds to a secret's name in its ARN. */
const ENDING = "-Ab1Cd2";

/**
 * Returns whether a statement in a secret's resource policy applies to that secret. AWS accepts a statement that names
 * a different secret, but it has no effect.
 */
export function isAboutSecret({ resources, allResourcesBut }: Statement, { props }: ResourceView): boolean {
  const arn = at(props, "arn");
  const name = at(props, "name") ?? at(props, "namePrefix");
  const isOwn = (pattern: string) => {
    if (matchesEveryResource(pattern)) return true;
    if (typeof arn === "string") return matchesWildcard(pattern, arn);
    return typeof name !== "string" || matchesWildcard(pattern.split(":").slice(6).join(":"), `${name}${ENDING}`);
  };
  return !allResourcesBut && resources.some(isOwn);
}
