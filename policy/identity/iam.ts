/** IAM policy documents as rules read them, and the policies that stand on resources. */
import { accountOf } from "../stack/accounts";
import { BUCKET, KEY, QUEUE, SECRET, TOPIC } from "../stack/aws-types";
import type { ResourceView, StackView } from "../stack/stack";
import { at, hasHidden, isHidden, listOf, parseJson, type Value } from "../stack/value";
import { matchesWildcard } from "../stack/wildcard";

export interface Statement {
  readonly effect: "Allow" | "Deny";
  readonly actions: readonly string[];
  /** NotAction: everything but these. */
  readonly allBut: boolean;
  readonly resources: readonly string[];
  /** NotResource: every resource but these. */
  readonly allResourcesBut: boolean;
  /** Of resource policies and trust policies; empty in a policy of an identity. */
  readonly principals: readonly Principal[];
  /** NotPrincipal: everybody but these. */
  readonly allPrincipalsBut: boolean;
  /** One for each operator and key; all must hold. */
  readonly conditions: readonly Condition[];
}

export interface Principal {
  /** "AWS", "Service", "Federated", "CanonicalUser"; "*" for `"Principal": "*"`. */
  readonly kind: string;
  /** Account, ARN, service name or "*". */
  readonly name: string;
}

export interface Condition {
  /** In lower case: "stringequals", "boolifexists", "foranyvalue:stringlike". */
  readonly operator: string;
  /** In lower case: "aws:securetransport". */
  readonly key: string;
  readonly values: readonly string[];
}

/** The Allow statements of a document; undefined where it is not known or not a policy document. */
export function allowStatements(document: Value | undefined): readonly Statement[] | undefined {
  return statementsOf(document)?.filter(({ effect }) => effect === "Allow");
}

/** Every statement of a document, text or object; undefined where it is not known or not a policy document. */
export function statementsOf(document: Value | undefined): readonly Statement[] | undefined {
  if (document === undefined || isHidden(document)) return undefined;
  const parsed = typeof document === "string" ? parseJson(document) : document;
  const statements = listOf(member(parsed, "Statement"));
  // A value that is not shown may be "*".
  const isWhole = (one: Value) => typeof one === "object" && one !== null && !hasHidden(one);
  if (statements.length === 0 || !statements.every(isWhole)) return undefined;
  return statements.map((statement) => {
    const given = (name: string) => member(statement, name) ?? member(statement, `Not${name}`);
    const isNot = (name: string) => member(statement, `Not${name}`) !== undefined;
    const principal = given("Principal");
    return {
      effect: member(statement, "Effect") === "Deny" ? "Deny" : "Allow",
      actions: texts(given("Action")),
      allBut: isNot("Action"),
      resources: texts(given("Resource")),
      allResourcesBut: isNot("Resource"),
      principals:
        typeof principal === "string"
          ? [{ kind: "*", name: principal }]
          : entriesOf(principal).flatMap(([kind, names]) => texts(names).map((name) => ({ kind, name }))),
      allPrincipalsBut: isNot("Principal"),
      conditions: entriesOf(member(statement, "Condition")).flatMap(([operator, keys]) =>
        entriesOf(keys).map(([key, values]) => ({
          operator: operator.toLowerCase(),
          key: key.toLowerCase(),
          values: texts(values),
        })),
      ),
    };
  });
}

function entriesOf(value: Value | undefined): readonly (readonly [string, Value])[] {
  return typeof value === "object" && value !== null ? Object.entries(value) : [];
}

/** IAM reads the names of elements without regard to case. */
function member(value: Value | undefined, name: string): Value | undefined {
  return entriesOf(value).find(([key]) => key.toLowerCase() === name.toLowerCase())?.[1];
}

function texts(value: Value | undefined): readonly string[] {
  return listOf(value).map(String);
}

/** "*", "*:*" and any other pattern of wildcards alone. */
export function matchesEveryAction(action: string): boolean {
  return /^[*?]*\*[*?]*(?::[*?]*\*[*?]*)?$/.test(action);
}

/** "s3:*": every action of a service; "s*:*": of several. */
export function matchesWholeService(action: string): boolean {
  return /^[a-z0-9*?-]+:[*?]*\*[*?]*$/i.test(action);
}

/** "*", and ARNs that leave the resource open: "arn:aws:s3:::*", "arn:*:*:*:*:*", "arn:aws:*". */
export function matchesEveryResource(resource: string): boolean {
  const parts = resource.split(":");
  // A wildcard also takes colons, so the last part of a short ARN stands for all that would follow.
  const rest = parts.length > 5 ? parts.slice(5).join(":") : (parts.at(-1) ?? "");
  return (parts.length === 1 || parts[0] !== "") && /^[*?:/]*\*[*?:/]*$/.test(rest);
}

/** Name of the policy that an ARN means, without its path, where it is one of AWS's own. */
export function awsPolicyOf(arn: Value): string | undefined {
  return typeof arn === "string" ? /^arn:[^:]+:iam::aws:policy\/(?:.*\/)?([^/]+)$/.exec(arn)?.[1] : undefined;
}

export function covers({ actions, allBut }: Statement, action: string): boolean {
  return actions.some((pattern) => matchesWildcard(pattern, action)) !== allBut;
}

/** Denies it on every resource: that holds whatever else is allowed, now or later. */
export function refuses(statement: Statement, action: string): boolean {
  const { effect, resources, allResourcesBut, conditions } = statement;
  const isEverywhere = !allResourcesBut && resources.includes("*") && conditions.length === 0;
  return effect === "Deny" && isEverywhere && covers(statement, action);
}

/** An account as principal stands for everybody in it whom IAM there allows. */
export function isWholeAccount(name: string): boolean {
  return /^(?:\d{12}|arn:[^:]*:iam::\d{12}:root)$/.test(name);
}

/** A role by its name: no account, no user, no wildcard. */
export function isNamedRole(arn: string): boolean {
  return /^arn:[^:*?]+:iam::\d{12}:role\/[^*?$]+$/.test(arn);
}

/** Holds for some values only; with IfExists or ForAllValues it would hold for a request without the key, too. */
export const EQUALS = /^(?:foranyvalue:)?(?:string(?:equals(?:ignorecase)?|like)|arn(?:equals|like))$/;

/** The statement holds only where a key, in lower case, has a value that is listed. */
export function isBoundBy({ conditions }: Pick<Statement, "conditions">, isKey: (key: string) => boolean): boolean {
  // A wildcard or a variable leaves open who is meant, unless the account is there, or the organisation that a path begins with.
  const isFixed = (value: string) =>
    !/[*?$]/.test(value) || accountOf(value) !== undefined || /^o-[a-z0-9]+\//.test(value);
  return conditions.some(
    ({ operator, key, values }) => isKey(key) && EQUALS.test(operator) && values.length > 0 && values.every(isFixed),
  );
}

/** Keys that say who calls, or for whose resource a service does. */
const CALLERS =
  /^(?:aws:(?:principal(?:account|arn|orgid|orgpaths)|source(?:account|arn|orgid|owner|vpce?))|kms:calleraccount)$/;

export function isBoundToCallers(statement: Statement): boolean {
  return isBoundBy(statement, (key) => CALLERS.test(key));
}

export function namesEverybody({ allPrincipalsBut, principals }: Statement): boolean {
  return allPrincipalsBut || principals.some(({ name }) => name === "*");
}

/** A Deny for every caller. NotPrincipal leaves some out, and a service or identity provider is not everybody. */
export function deniesEverybody({ effect, allPrincipalsBut, principals }: Statement): boolean {
  const isEverybody = ({ kind, name }: Principal) => name === "*" && (kind === "*" || kind === "AWS");
  return effect === "Deny" && !allPrincipalsBut && principals.some(isEverybody);
}

/** Allows something to every caller, with an AWS account or without. */
export function admitsEverybody(statement: Statement): boolean {
  return statement.effect === "Allow" && namesEverybody(statement) && !isBoundToCallers(statement);
}

/** "Bool" and "BoolIfExists" of a key. */
export function isBool({ operator, key, values }: Condition, name: string, value: "true" | "false"): boolean {
  return /^bool(?:ifexists)?$/.test(operator) && key === name && values.length === 1 && values[0] === value;
}

/** Resources that set the policy of another one, and the property that names it. */
const BESIDE: Readonly<Record<string, readonly [type: string, names: string]>> = {
  [KEY]: ["aws:kms/keyPolicy:KeyPolicy", "keyId"],
  [BUCKET]: ["aws:s3/bucketPolicy:BucketPolicy", "bucket"],
  [SECRET]: ["aws:secretsmanager/secretPolicy:SecretPolicy", "secretArn"],
  [TOPIC]: ["aws:sns/topicPolicy:TopicPolicy", "arn"],
  [QUEUE]: ["aws:sqs/queuePolicy:QueuePolicy", "queueUrl"],
};

/**
 * The statements of a resource's policy. "absent": the program sets none, so AWS's default holds. "unknown": it is not known, is no policy document, or
 * several resources set it and the last one wins.
 */
export function policyOn(stack: StackView, target: ResourceView): readonly Statement[] | "absent" | "unknown" {
  const [type = "", names = ""] = BESIDE[target.type] ?? [];
  const { resources, unknown } = stack.referrers(target, type, names);
  if (resources.length > 1) return "unknown";
  const document = at((resources[0] ?? target).props, "policy");
  if (document !== undefined && document !== "") return statementsOf(document) ?? "unknown";
  return unknown ? "unknown" : "absent";
}

/** The suffix that AWS adds to the name of a secret. */
const ENDING = "-Ab1Cd2";

/** Whether a statement of a secret's own policy is about that secret: AWS accepts one that names another, and it does nothing. */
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
