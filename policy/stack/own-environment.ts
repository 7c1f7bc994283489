/** Policies that keep environments separate: each has its own account, stack, network, secrets, keys and buckets. */
import {
  type Check,
  fail,
  inconclusive,
  type Judgement,
  judged,
  judgeEach,
  must,
  PASS,
  property,
  resourceRule,
  stackRule,
} from "../rule";
import { accountOf, accountsOf, allowedAccounts } from "./accounts";
import { AWS_PROVIDER, SUBNET, VPC } from "./aws-types";
import { clusterOf } from "./cluster";
import { ENVIRONMENT, isProduction, policyFactsOf } from "./environment";
import type { ResourceView, StackView } from "./stack";
import { at, isHidden, type Value } from "./value";

/** Matches any URL except an HTTPS URL in one of AWS's own domains. */
const FOREIGN_URL = /https?:\/\/(?!(?<=https:\/\/)[\w.-]+\.(?:amazonaws\.com(?:\.cn)?|api\.aws)[/"\\])/;

export const ownAccount = resourceRule({
  id: "ACC-11",
  name: "provider-must-admit-one-account",
  since: "0.2.0",
  statement: "The AWS provider works in the environment's account only, whatever credentials it is given",
  severity: "high",
  remediation: "Set allowedAccountIds of the provider to the environment's account, and use no default provider.",
  types: [AWS_PROVIDER],
  check: (provider) => {
    const accounts = allowedAccounts(provider);
    const isOfAws = (endpoints: Value | undefined) => !FOREIGN_URL.test(`${JSON.stringify(endpoints)}"`);
    return [
      accounts === undefined
        ? inconclusive("allowedAccountIds is not known")
        : must(accounts.length === 1, "allowedAccountIds must name one account"),
      property(provider, "endpoints", isOfAws, "be AWS's own: whoever answers there gets every secret of the stack"),
    ];
  },
});

/** Matches a stack name that contains a common name for an environment. */
const WORDS =
  /(?:^|[^a-z])(?:dev|development|live|prd|preprod|prod|production|qa|sandbox|staging|stage|stg|test|uat)(?:[^a-z]|$)/i;

export const separateEnvironments = stackRule({
  id: "ACC-11",
  name: "environments-must-have-a-stack-and-network-each",
  since: "0.2.0",
  statement: "A stack is one environment, in a network of its own, and reads no other environment's state",
  severity: "high",
  remediation: "Give each environment a stack, with its own state and passphrase, that creates its own VPC.",
  judge: (stack) => {
    if (clusterOf(stack) === undefined) return [];
    return [
      ...evaluateEnvironmentCount(stack),
      ...evaluateProviderAccounts(stack),
      ...evaluateEnvironmentTags(stack),
      ...judgeEach(stack.ofType(SUBNET), (subnet) => [checkOwnVpc(stack, subnet)]),
      ...judgeEach(stack.ofType("pulumi:pulumi:StackReference"), (reference) => [
        checkStackReference(stack, reference),
      ]),
    ];
  },
});

function evaluateEnvironmentCount(stack: StackView): readonly Judgement[] {
  return stack
    .ofType(ENVIRONMENT)
    .flatMap(({ urn }, index) =>
      judged(urn, [must(index === 0, "shares a stack, its state and passphrase with another environment")]),
    );
}

/**
 * Checks that all AWS providers use the first provider's account. Other policies treat the account of every provider as
 * the stack's own, so a second account would be trusted everywhere.
 */
function evaluateProviderAccounts(stack: StackView): readonly Judgement[] {
  const providers = stack
    .ofType(AWS_PROVIDER)
    .map((provider) => ({ urn: provider.urn, accounts: allowedAccounts(provider) ?? [] }));
  const ownAccounts = providers.find(({ accounts }) => accounts.length > 0)?.accounts ?? [];
  return providers.flatMap(({ urn, accounts }) => {
    const usesOwnAccounts = accounts.every((account) => ownAccounts.includes(account));
    return judged(urn, [must(usesOwnAccounts, "works in another account than the stack's first provider")]);
  });
}

/** Checks that environment tags name the stack's environment or, if that isn't known, the same as the first tag. */
function evaluateEnvironmentTags(stack: StackView): readonly Judgement[] {
  const tagged = stack.resources.flatMap((resource) => {
    const values = ["palisade:environment", "environment", "env"].map((name) => at(resource.props, "tags", name));
    const [tagValue] = values.filter((value) => typeof value === "string");
    return tagValue === undefined ? [] : [{ urn: resource.urn, tagValue }];
  });
  const environment = policyFactsOf(stack).environment ?? tagged[0]?.tagValue;
  return tagged.flatMap(({ urn, tagValue }) =>
    judged(urn, [must(tagValue === environment, "has the tag of another environment")]),
  );
}

function checkOwnVpc(stack: StackView, subnet: ResourceView): Check {
  if (stack.refer(subnet, ["vpcId"], VPC).resources.length > 0) return PASS;
  return inconclusive("is in a VPC that the stack does not create, so others may be in it");
}

/** Checks that a StackReference doesn't read a stack whose name suggests another environment. */
function checkStackReference(stack: StackView, { urn, props }: ResourceView): Check {
  const name = at(props, "name");
  if (typeof name !== "string") return inconclusive("which stack it reads is not known");
  const referencedStack = name.split("/").at(-1) ?? "";
  const areBothProduction = isProduction(urn) && isProduction(`::${referencedStack}`);
  const isOtherEnvironment =
    referencedStack !== policyFactsOf(stack).environment && WORDS.test(referencedStack) && !areBothProduction;
  return must(!isOtherEnvironment, "reads the state of another environment");
}

export const ownSecrets = stackRule({
  id: "CRT-03",
  name: "secrets-keys-and-buckets-must-be-of-the-environment",
  since: "0.2.0",
  statement: "No resource names a secret, key or bucket of another environment or account",
  severity: "high",
  remediation: "Make a secret, key or bucket for each environment, and name that one.",
  judge: (stack) => {
    const accounts = accountsOf(stack);
    const own = policyFactsOf(stack).environment;
    const check = ({ path, kind, name }: NamedThing): Check => {
      if (name === undefined) return inconclusive(`${path} is not known, and with it whose ${kind} it names`);
      const account = accountOf(name);
      if (account !== undefined && accounts.size > 0 && !accounts.has(account))
        return fail(`${path} names a ${kind} of another account`);
      return must(!isOfAnother(own, name), `${path} names a ${kind} of another environment`);
    };
    const resources = stack.resources.filter(({ type }) => !/^(?:pulumi|palisade):/.test(type));
    return judgeEach(resources, (resource) => {
      const things = Object.entries(resource.props).flatMap(([name, value]) => thingsIn(resource, value, [name]));
      if (things.length === 0) return undefined;
      return things.map((thing) => (isBackupCopy(stack, resource, thing) ? PASS : check(thing)));
    });
  },
});

/**
 * Returns whether a reference is to the backup copy in the declared second account. That account and its key may appear
 * in a role's IAM policy, and in a replication rule for that account's bucket.
 */
function isBackupCopy(stack: StackView, { type, props }: ResourceView, { path, name }: NamedThing): boolean {
  const { backupCopy } = policyFactsOf(stack);
  if (backupCopy === undefined || (name !== backupCopy.keyArn && name !== backupCopy.id)) return false;
  if (type === "aws:iam/rolePolicy:RolePolicy") return true;
  const rule = /^rules\.(\d+)\.destination\./.exec(path)?.[1];
  return rule !== undefined && at(props, "rules", Number(rule), "destination", "bucket") === backupCopy.bucket.arn;
}

/**
 * Returns whether the name of a secret, key or bucket belongs to another Palisade environment. The environment follows
 * "palisade" in the name. Names of "prod-eu" cannot be distinguished from names of "prod".
 */
function isOfAnother(own: string | undefined, name: string): boolean {
  const after = /(?:^|[/:])palisade[-/](.*)$/.exec(name)?.[1];
  if (after === undefined || own === undefined) return false;
  return !(after === own || (after.startsWith(own) && /^[-/]/.test(after.slice(own.length))));
}

/** A secret, key or bucket that a resource's property names. */
interface NamedThing {
  readonly path: string;
  readonly kind: string;
  /** The ARN, alias or name, or undefined if it is not known. */
  readonly name: string | undefined;
}

const KINDS: Readonly<Record<string, string>> = { secretsmanager: "secret", kms: "key", s3: "bucket" };
/**
 * Matches the ARN of a secret, key or bucket anywhere in a text, such as a policy document. It also matches a KMS alias
 * without an ARN.
 */
const NAMED = /arn:[\w*-]*:(secretsmanager|kms|s3):[^"\s,\\]+|(?<![\w:/-])alias\/[^"\s,\\]+/g;
/** The properties whose whole value names a secret or bucket, each with that kind. */
const NAMING: Readonly<Record<string, string>> = { secretId: "secret", secretArn: "secret", bucket: "bucket" };
const NAMES_KEY = /^(?:kms(?:Master)?Key(?:Id|Arn)?|targetKeyId)$/;

/** Returns "secret", "key" or "bucket" if the whole value at a property path names one, and otherwise undefined. */
function findReferenceKind(path: readonly string[]): string | undefined {
  const last = path.at(-1) ?? "";
  if (NAMES_KEY.test(last)) return "key";
  // A replication rule's `destination.account` counts as a bucket reference, because a bucket's name doesn't show which
  // account owns it.
  if (last === "account" && path.at(-2) === "destination") return "bucket";
  return NAMING[last];
}

/** Returns the secrets, keys and buckets that a property's value names, at any depth. */
function thingsIn(resource: ResourceView, value: Value, path: readonly [string, ...string[]]): readonly NamedThing[] {
  const kind = findReferenceKind(path);
  const place = path.join(".");
  if (isHidden(value)) {
    const isOwn = (resource.propertyDependencies[path[0]] ?? []).length > 0;
    return kind === undefined || isOwn ? [] : [{ path: place, kind, name: undefined }];
  }
  if (typeof value === "string") {
    if (kind !== undefined && value !== "") return [{ path: place, kind, name: value }];
    return [...value.matchAll(NAMED)].map(([name, service = "kms"]) => ({
      path: place,
      kind: KINDS[service] ?? "key",
      name,
    }));
  }
  return typeof value === "object" && value !== null
    ? Object.entries(value).flatMap(([key, child]) => thingsIn(resource, child, [...path, key]))
    : [];
}
