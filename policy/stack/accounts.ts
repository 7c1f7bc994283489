/** AWS accounts and regions that a stack is deployed to. */
import { type Check, fail, inconclusive, PASS } from "../rule";
import { AWS_PROVIDER } from "./aws-types";
import { oncePerStack, type ResourceView, type StackView } from "./stack";
import { isHidden, parseJson, properties, type Value } from "./value";

/** Twelve digits: of an ARN, or of an account that is a principal itself. */
export function accountOf(name: string): string | undefined {
  return /^(?:arn:[^:]*:[^:]*:[^:]*:)?(\d{12})(?::|$)/.exec(name)?.[1];
}

/**
 * Accounts that the providers admit; where none says so, those in the ARNs that resources were given. Empty before the first deployment of a stack
 * whose providers take whatever account the credentials belong to.
 */
export const accountsOf = oncePerStack((stack): ReadonlySet<string> => {
  const allowed = stack.ofType(AWS_PROVIDER).flatMap((provider) => allowedAccounts(provider) ?? []);
  const arns = stack.resources.flatMap(({ props }) => (typeof props["arn"] === "string" ? [props["arn"]] : []));
  return new Set(allowed.length > 0 ? allowed : arns.flatMap((arn) => accountOf(arn) ?? []));
});

/** Whether the account that a property names, if it does, is one of the stack's own. */
export function checkOwner(value: Value | undefined, property: string, own: ReadonlySet<string>): Check {
  const account = typeof value === "string" ? accountOf(value) : undefined;
  if (account === undefined || own.has(account)) return PASS;
  return own.size === 0
    ? inconclusive(`${property} names an account, and it is not known whether that is the stack's own`)
    : fail(`${property} allows another account`);
}

/** `allowedAccountIds` of a provider; undefined where they are not known. */
export function allowedAccounts({ props }: ResourceView): readonly string[] | undefined {
  const ids = decoded(props["allowedAccountIds"]);
  if (isHidden(ids)) return undefined;
  const list = Array.isArray(ids) ? (ids as readonly Value[]) : [];
  return list.some(isHidden) ? undefined : list.filter((id) => typeof id === "string");
}

/** The engine keeps a provider's inputs as JSON, unless they are texts. */
export function decoded(value: Value | undefined): Value | undefined {
  if (typeof value !== "string") return value;
  const parsed = parseJson(value);
  return parsed === undefined ? undefined : properties({ parsed })["parsed"];
}

/** Region of a resource: its own, that of its ARN, or that of the stack's only provider; undefined: not known. */
export function regionOf(stack: StackView, { props }: ResourceView): string | undefined {
  const { region, arn } = props;
  if (typeof region === "string" && region !== "") return region;
  const named = regionIn(arn);
  if (named !== undefined || isHidden(region)) return named;
  const [provider, ...others] = stack.ofType(AWS_PROVIDER);
  const own = others.length === 0 ? provider?.props["region"] : undefined;
  return typeof own === "string" ? own : undefined;
}

/** ARNs of buckets have none. */
export function regionIn(arn: unknown): string | undefined {
  return typeof arn === "string" ? /^arn:[\w-]+:[\w-]+:([a-z0-9-]+):/.exec(arn)?.[1] : undefined;
}
