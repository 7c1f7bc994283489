/**
 * Describes the access that IAM policies, their AWS relatives and routes give, as one line for each grant. The lines
 * are built from redacted inputs, so they contain only safe values.
 */
import { isObject } from "../../config/read/schema-walk";
import type { SettingValue } from "../../config/schema/change-conditions";
import { isRedacted, type RedactedInputs, reveal } from "./values";

type Value = SettingValue | undefined;

/** A resource type that grants access through its own inputs instead of a policy document. */
interface AccessForm {
  readonly type: RegExp;
  /** Matches the paths of the inputs that the lines show. */
  readonly inputs: RegExp;
  describe(inputs: RedactedInputs, account: string | undefined): readonly string[];
}

const POLICY_INPUTS = ["accessPolicies", "assumeRolePolicy", "policy", "policyDocument"];

const ACCESS_FORMS: readonly AccessForm[] = [
  {
    type: /^aws:lambda\/permission:/,
    inputs: /^(?:action|function|principal|principalOrgId|sourceAccount|sourceArn)$/,
    describe: ({ action, principal, function: name, principalOrgId, sourceAccount, sourceArn }, account) => {
      const Condition = { ArnLike: { sourceArn }, StringEquals: { sourceAccount, principalOrgId } };
      return describeStatement({ Action: action, Resource: name, Principal: principal, Condition }, account);
    },
  },
  {
    type: /^aws:kms\/grant:/,
    inputs: /^(?:granteePrincipal|operations)$/,
    describe: ({ granteePrincipal, operations }, account) => {
      const Action = listTexts(operations).map((operation) => `kms:${operation}`);
      return describeStatement({ Action, Principal: granteePrincipal }, account);
    },
  },
  {
    type: /^aws:iam\/(?:role:|\w*[pP]olicyAttachment)/,
    inputs: /^(?:(?:managedP|p)olicyArn|role|user|group)s?$/,
    describe: (inputs) => {
      const holders = ["role", "user", "group"].flatMap((kind) =>
        listTexts(inputs[kind] ?? inputs[`${kind}s`] ?? inputs[`${kind}Name`]).map(
          (name) => ` for the ${kind} ${name}`,
        ),
      );
      return listTexts(inputs["policyArn"] ?? inputs["policyArns"] ?? inputs["managedPolicyArns"]).flatMap((arn) => {
        const policy = arn.replace(/^arn:[\w-]+:iam::aws:policy\/(?:.*\/)?/, "AWS managed policy ");
        return orEmpty(holders).map((holder) => policy + holder);
      });
    },
  },
  {
    type: /^kubernetes:gateway\.networking\.k8s\.io\/\w+:\w+Route$/,
    inputs:
      /^spec\.(?:hostnames|parentRefs\[[^\]]*\](?:\.name(?:space)?)?|rules\[[^\]]*\]\.(?:matches\[\d+\]\.path\.\w+|backendRefs\[[^\]]*\](?:\.(?:name|namespace|port|kind))?))$/,
    describe: ({ spec }) => {
      const gateways = listRouteGateways(spec).join(" and ");
      return listRouteRules(spec).map(
        ({ address, backends }) =>
          `route ${address} to ${backends || "no Service"}${gateways && ` through ${gateways}`}`,
      );
    },
  },
];

/** Returns the lines of a resource. `account` is the ID of the stack's own AWS account. */
export function listAccessLines(type: string, inputs: RedactedInputs, account: string | undefined): readonly string[] {
  const lines = [
    // Without such a line, a policy that becomes a secret would seem to lose all its grants.
    ...POLICY_INPUTS.flatMap((name) => {
      const policy = inputs[name] ?? null;
      return isRedacted(policy) && policy.startsWith("(") ? `${reveal(policy)} statements of ${name}` : [];
    }),
    ...findStatements(inputs).flatMap((statement) => describeStatement(statement, account)),
    ...(ACCESS_FORMS.find((form) => form.type.test(type))?.describe(inputs, account) ?? []),
  ];
  return [...new Set(lines)];
}

/** Checks whether the lines of a resource show the field at `path`. */
export function isShownInAccessLines(type: string, path: string): boolean {
  return (
    /\.Statement\b|\.Version$/.test(path) || ACCESS_FORMS.some((form) => form.type.test(type) && form.inputs.test(path))
  );
}

const orEmpty = (values: readonly string[]): readonly string[] => (values.length === 0 ? [""] : values);

function read(value: Value, name: string): Value {
  return isObject(value) ? (value as RedactedInputs)[name] : undefined;
}

function listItems(value: Value): readonly SettingValue[] {
  return Array.isArray(value) ? value : [value ?? []].flat();
}

/** Flattens a value, such as a statement's `Principal`, into strings that are safe to show. */
export function listTexts(value: unknown): readonly string[] {
  if (value === undefined || value === null) return [];
  return typeof value === "object" ? Object.values(value).flatMap(listTexts) : [String(reveal(value as SettingValue))];
}

function findStatements(value: SettingValue): readonly Readonly<Record<string, Value>>[] {
  if (typeof value !== "object" || value === null) return [];
  const statements = read(value, "Statement");
  if (statements === undefined) return Object.values(value).flatMap(findStatements);
  return listItems(statements).map((statement) => (isObject(statement) ? statement : { Action: statement }));
}

/** Returns one line for each combination of a statement's actions, resources and principals. */
function describeStatement(
  statement: Readonly<Record<string, unknown>>,
  account: string | undefined,
): readonly string[] {
  const fields = statement as RedactedInputs;
  const list = (key: string, prefix: string, describe = (name: string): string => name): readonly string[] => {
    const excluded = listTexts(fields[`Not${key}`]).map(describe);
    const names = excluded.length > 0 ? [`all but ${excluded.join(" and ")}`] : listTexts(fields[key]).map(describe);
    return orEmpty(names.map((name) => prefix + name));
  };
  const [effect = "Allow"] = listTexts(fields["Effect"]);
  const conditions = describeConditions(fields["Condition"]);
  const principals = list("Principal", " for ", (name) => describePrincipal(name, account));
  const targets = principals.flatMap((who) => list("Resource", " on ").map((on) => on + who + conditions));
  return targets.flatMap((target) => list("Action", " ").map((action) => effect.toLowerCase() + action + target));
}

function describePrincipal(principal: string, account: string | undefined): string {
  if (principal === "*") return "anyone";
  const [, id, name = "root"] = /^(?:arn:[\w-]+:(?:iam|sts)::)?(\d{12})(?::(.+))?$/.exec(principal) ?? [];
  if (id === undefined) return principal;
  if (id === account) return name === "root" ? "this account" : name;
  const owner = `${account === undefined ? "the account" : "another account,"} ${id}`;
  return name === "root" ? owner : `${name} of ${owner}`;
}

function describeConditions(condition: Value): string {
  if (condition === undefined || condition === null) return "";
  if (!isObject(condition)) return ` if ${listTexts(condition).join()}`;
  const tests = Object.entries(condition as RedactedInputs).flatMap(([operator, keys]) => {
    if (!isObject(keys)) return `${operator} ${listTexts(keys).join()}`;
    const relation = /^(?:(?:String|Arn|Numeric)Equals|Bool)$/.test(operator)
      ? "="
      : operator.replace(/^(?:String|Arn)Like$/, "like");
    return Object.entries(keys as RedactedInputs).flatMap(([key, values]) => {
      // The key of a token's claim begins with the issuer, which the principal already names.
      const name = String(reveal(key)).replace(/^[\w-]+\.[^:]+:/, "");
      return values === undefined ? [] : `${name} ${relation} ${listTexts(values).join(" or ")}`;
    });
  });
  return tests.length === 0 ? "" : ` if ${tests.sort().join(" and ")}`;
}

const readText = (value: Value, name: string): string => listTexts(read(value, name)).join();
const nameObject = (ref: Value): string =>
  [readText(ref, "namespace"), readText(ref, "name")].filter(Boolean).join("/");

/** Returns the gateways of a Gateway API route, each as "NAMESPACE/NAME" or "NAME". */
export function listRouteGateways(spec: Value): readonly string[] {
  return listItems(read(spec, "parentRefs")).map(nameObject);
}

/** Returns each host and path of a Gateway API route with its backends, which are "" for a rule such as a redirect. */
export function listRouteRules(spec: Value): readonly Readonly<Record<"address" | "backends", string>>[] {
  const hosts = orEmpty(listTexts(read(spec, "hostnames"))).map((host) => host || "*");
  return listItems(read(spec, "rules")).flatMap((rule) => {
    const paths = listItems(read(rule, "matches")).map((match) => {
      const type = readText(read(match, "path"), "type");
      return readText(read(match, "path"), "value") + (/^(?:PathPrefix)?$/.test(type) ? "" : ` as ${type}`);
    });
    const backends = listItems(read(rule, "backendRefs"))
      .map(
        (ref) =>
          `${readText(ref, "kind") || "Service"} ${[nameObject(ref), readText(ref, "port")].filter(Boolean).join(":")}`,
      )
      .join(" and ");
    return hosts.flatMap((host) => orEmpty(paths).map((path) => ({ address: host + (path || "/"), backends })));
  });
}
