/** Environments share nothing: each has its own account, stack, network, secrets, keys and buckets. */
import {
  type Check,
  fail,
  inconclusive,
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

/** A URL that is not one of AWS's own, over https. */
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

/** What people call environments. */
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
    const providers = stack.ofType(AWS_PROVIDER).map((one) => ({ one, accounts: allowedAccounts(one) ?? [] }));
    const own = providers.find(({ accounts }) => accounts.length > 0)?.accounts ?? [];
    const stated = policyFactsOf(stack).environment;
    const tagged = stack.resources.flatMap((resource) => {
      const tag = ["palisade:environment", "environment", "env"].map((name) => at(resource.props, "tags", name));
      const [named] = tag.filter((value) => typeof value === "string");
      return named === undefined ? [] : [{ urn: resource.urn, named }];
    });
    const environment = stated ?? tagged[0]?.named;
    return [
      ...stack
        .ofType(ENVIRONMENT)
        .flatMap(({ urn }, place) =>
          judged(urn, [must(place === 0, "shares a stack, its state and passphrase with another environment")]),
        ),
      // Other rules take the accounts of all providers for the stack's own: a second one would let its account in everywhere.
      ...providers.flatMap(({ one, accounts }) =>
        judged(one.urn, [
          must(
            accounts.every((account) => own.includes(account)),
            "works in another account than the stack's first provider",
          ),
        ]),
      ),
      ...tagged.flatMap(({ urn, named }) =>
        judged(urn, [must(named === environment, "has the tag of another environment")]),
      ),
      ...judgeEach(stack.ofType(SUBNET), (subnet) => [
        stack.refer(subnet, ["vpcId"], VPC).resources.length > 0
          ? PASS
          : inconclusive("is in a VPC that the stack does not create, so others may be in it"),
      ]),
      ...stack.ofType("pulumi:pulumi:StackReference").flatMap(({ urn, props }) => {
        const name = at(props, "name");
        const read = String(name).split("/").at(-1) ?? "";
        if (typeof name !== "string") return judged(urn, [inconclusive("which stack it reads is not known")]);
        const isOther = read !== stated && WORDS.test(read) && !(isProduction(urn) && isProduction(`::${read}`));
        return judged(urn, [must(!isOther, "reads the state of another environment")]);
      }),
    ];
  },
});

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

/** The declared second account may appear in a role's policy, and in a replication rule for its own bucket. */
function isBackupCopy(stack: StackView, { type, props }: ResourceView, { path, name }: NamedThing): boolean {
  const { backupCopy } = policyFactsOf(stack);
  if (backupCopy === undefined || (name !== backupCopy.keyArn && name !== backupCopy.id)) return false;
  if (type === "aws:iam/rolePolicy:RolePolicy") return true;
  const rule = /^rules\.(\d+)\.destination\./.exec(path)?.[1];
  return rule !== undefined && at(props, "rules", Number(rule), "destination", "bucket") === backupCopy.bucket.arn;
}

/** Whether a secret, key or bucket is Palisade's of another environment, which stands after "palisade". "prod-eu" cannot be told from a name of "prod". */
function isOfAnother(own: string | undefined, name: string): boolean {
  const after = /(?:^|[/:])palisade[-/](.*)$/.exec(name)?.[1];
  if (after === undefined || own === undefined) return false;
  return !(after === own || (after.startsWith(own) && /^[-/]/.test(after.slice(own.length))));
}

interface NamedThing {
  readonly path: string;
  readonly kind: string;
  /** ARN, alias or name; undefined where it is not known. */
  readonly name: string | undefined;
}

const KINDS: Readonly<Record<string, string>> = { secretsmanager: "secret", kms: "key", s3: "bucket" };
/** In documents, too. A key's alias also stands without an ARN. */
const NAMED = /arn:[\w*-]*:(secretsmanager|kms|s3):[^"\s,\\]+|(?<![\w:/-])alias\/[^"\s,\\]+/g;
/** Properties whose whole value is a name. */
const NAMING: Readonly<Record<string, string>> = { secretId: "secret", secretArn: "secret", bucket: "bucket" };
const NAMES_KEY = /^(?:kms(?:Master)?Key(?:Id|Arn)?|targetKeyId)$/;

function thingsIn(resource: ResourceView, value: Value, path: readonly [string, ...string[]]): readonly NamedThing[] {
  const last = path.at(-1) ?? "";
  // Who owns the bucket that a copy goes to: the bucket's own name does not say it.
  const isOwner = last === "account" && path.at(-2) === "destination";
  const kind = NAMES_KEY.test(last) ? "key" : isOwner ? "bucket" : NAMING[last];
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
