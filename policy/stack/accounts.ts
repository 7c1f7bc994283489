/** Determines the AWS accounts and regions that a stack is deployed to. */
import { type Check, fail, inconclusive, PASS } from "../rule";
import { AWS_PROVIDER } from "./aws-types";
import { oncePerStack, type ResourceView, type StackView } from "./stack";
import { isHidden, parseJson, properties, type Value } from "./value";

/** Returns the 12-digit account ID in an ARN, or in a principal that is just an account ID. */
export function accountOf(name: string): string | undefined {
  return /^(?:arn:[^:]*:[^:]*:[^:]*:)?(\d{12})(?::|$)/.exec(name)?.[1];
}

/**
 * Returns the IDs of the stack's AWS accounts: the providers' `allowedAccountIds`, or, if there are none, the accounts
 * in the ARNs of its resources. The set is empty before the first deployment of a stack whose providers allow any
 * account.
 */
export const accountsOf = oncePerStack((stack): ReadonlySet<string> => {
  const allowed = stack.ofType(AWS_PROVIDER).flatMap((provider) => allowedAccounts(provider) ?? []);
  const arns = stack.resources.flatMap(({ props }) => (typeof props["arn"] === "string" ? [props["arn"]] : []));
  return new Set(allowed.length > 0 ? allowed : arns.flatMap((arn) => accountOf(arn) ?? []));
});

/** Checks that the AWS account that a property names, if any, is one of the stack's own. */
export function checkOwner(value: Value | undefined, property: string, own: ReadonlySet<string>): Check {
  const account = typeof value === "string" ? accountOf(value) : undefined;
  if (account === undefined || own.has(account)) return PASS;
  return own.size === 0
    ? inconclusive(`${property} names an account, and it is not known whether that is the stack's own`)
    : fail(`${property} allows another account`);
}

/** Returns the `allowedAccountIds` of an AWS provider, or undefined if they are not known. */
export function allowedAccounts({ props }: ResourceView): readonly string[] | undefined {
  const ids = decoded(props["allowedAccountIds"]);
  if (isHidden(ids)) return undefined;
  const list = Array.isArray(ids) ? (ids as readonly Value[]) : [];
  return list.some(isHidden) ? undefined : list.filter((id) => typeof id === "string");
}

/** Parses a provider's input that is not a plain string, because the engine stores such inputs as JSON text. */
export function decoded(value: Value | undefined): Value | undefined {
  if (typeof value !== "string") return value;
  const parsed = parseJson(value);
  return parsed === undefined ? undefined : properties({ parsed })["parsed"];
}

/**
 * Returns the region of a resource, from its `region` property, its ARN, or the stack's only AWS provider. Returns
 * undefined if the region is not known.
 */
export function regionOf(stack: StackView, { props }: ResourceView): string | undefined {
  const { region, arn } = props;
  if (typeof region === "string" && region !== "") return region;
  const named = regionIn(arn);
  if (named !== undefined || isHidden(region)) return named;
  const [provider, ...others] = stack.ofType(AWS_PROVIDER);
  const own = others.length === 0 ? provider?.props["region"] : undefined;
  return typeof own === "string" ? own : undefined;
}

/** Returns the region in an ARN, or undefined if it has none, like the ARN of an S3 bucket. */
export function regionIn(arn: unknown): string | undefined {
  return typeof arn === "string" ? /^arn:[\w-]+:[\w-]+:([a-z0-9-]+):/.exec(arn)?.[1] : undefined;
}
