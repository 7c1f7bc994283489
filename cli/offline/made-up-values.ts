/**
 * Recognizes the values that an offline preview makes up, so that no message shows them as if AWS had assigned them.
 * Nearly all contain the start of the digest of their resource's URN. The recording lists the others.
 */
import { createHash } from "node:crypto";
import { isObject } from "../../config/read/schema-walk";
import { describeCreation } from "../../model/deploy-role/creations";
import type { NamedResource } from "../../model/deploy-role/team-resources";
import { getResourceNameFromUrn } from "../../model/state";
import { PLACEHOLDER_ISSUER_URL } from "../../model/token-issuer";
import { parseGuessedArn } from "./declared-outputs";

export const REAL_VALUES_POLICY_NAME = "stack-file-must-have-real-values";

/** The made-up values that have no digest, each with its source, such as "the arn of orders". */
export type ListedMadeUpValues = Readonly<Record<string, string>>;

/** A made-up part of a text. */
interface MadeUpPart {
  readonly source: string;
  /** True if AWS generates the real part too, so that a wildcard in its place matches both. */
  readonly hasRealForm: boolean;
}

type Replacer = (text: string, show: (part: MadeUpPart) => string) => string;

/** The fewest digits of a digest that a mock uses, which is as many as in a name that Pulumi generates. */
const MIN_DIGITS = 7;
/** Matches digits with what the mocks put around them: a stem, the rest of a UUID, a secret's suffix or a domain. */
const DIGITS = /(recorded-|mock-)?([\da-f]{7,})(-[\da-f]{4}-4000-8000-[\da-f]{12}|-[\da-f]{6}\b|\.\w+\.invalid)?/gi;

/** Lists a resource's outputs that are made up without a digest: a public address, or an ARN of a guessed form. */
export function listMadeUpOutputs(resource: NamedResource & { readonly outputs: object }): ListedMadeUpValues {
  const { type, urn, inputs, outputs } = resource;
  const { arn, publicIp } = outputs as Readonly<Record<string, unknown>>;
  const source = getResourceNameFromUrn(urn);
  if (type === "aws:ec2/eip:Eip") return typeof publicIp === "string" ? { [publicIp]: "an Elastic IP address" } : {};
  const guessed = parseGuessedArn(type, arn);
  if (guessed === undefined) return {};
  const creation = describeCreation(type, inputs);
  const isRight = creation?.action.startsWith(`${guessed.service}:`) && creation.toPath(guessed.name) === guessed.path;
  return isRight ? {} : { [String(arn)]: `the arn of ${source}` };
}

function createReplacer(urns: readonly string[], listed: ListedMadeUpValues): Replacer {
  const digests = new Map(
    urns.map((urn) => {
      const digest = createHash("sha256").update(urn).digest("hex");
      return [digest.slice(0, MIN_DIGITS), { digest, urn }];
    }),
  );
  const others = Object.entries({ ...listed, [new URL(PLACEHOLDER_ISSUER_URL).host]: "the cluster's issuer" });
  return (text, show) =>
    others
      .reduce(
        (result, [value, source]) =>
          result
            .split(value)
            // A text that continues the value is another one, such as 192.0.2.10 for 192.0.2.1.
            .reduce((start, rest) =>
              /^[\w-]/.test(rest) ? start + value + rest : start + show({ source, hasRealForm: false }) + rest,
            ),
        text,
      )
      .replace(DIGITS, (all, stem: string | undefined, digits: string, end: string | undefined) => {
        // The name before the digest may end with letters that are digits too.
        for (let start = 0; start <= digits.length - MIN_DIGITS; start++) {
          const rest = digits.slice(start).toLowerCase();
          const { digest, urn } = digests.get(rest.slice(0, MIN_DIGITS)) ?? {};
          if (urn === undefined || !digest?.startsWith(rest)) continue;
          const output = /^\.(\w+)\./.exec(end ?? "")?.[1];
          const source = `${output === undefined ? "generated for" : `the ${output} of`} ${getResourceNameFromUrn(urn)}`;
          return digits.slice(0, start) + show({ source, hasRealForm: stem === undefined });
        }
        return all;
      });
}

/**
 * Returns a copy of `data` in whose texts each made-up part names its source, as in "sg-<generated for workers>". An
 * object that occurs twice is copied once.
 */
export function nameMadeUpValues<Data>(data: Data, urns: readonly string[], listed: ListedMadeUpValues = {}): Data {
  const replace = createReplacer(urns, listed);
  const copies = new Map<unknown, unknown>();
  const copy = (value: unknown): unknown => {
    if (typeof value === "string") {
      return value.startsWith("urn:pulumi:") ? value : replace(value, ({ source }) => `<${source}>`);
    }
    if (!Array.isArray(value) && !isObject(value)) return value;
    if (!copies.has(value)) {
      const entries = Object.entries(value).map(([key, child]) => [key, copy(child)] as const);
      copies.set(value, Array.isArray(value) ? entries.map(([, child]) => child) : Object.fromEntries(entries));
    }
    return copies.get(value);
  };
  return copy(data) as Data;
}

/**
 * Returns a function that rewrites a text which may be pasted into the stack file. A made-up part becomes a wildcard if
 * the real value will match that, and otherwise its source. `notes` says what was replaced.
 */
export function createGeneralizer(
  urns: readonly string[],
  listed: ListedMadeUpValues,
): (text: string) => { readonly text: string; readonly notes: readonly string[] } {
  const replace = createReplacer(urns, listed);
  return (original) => {
    const notes = new Set<string>();
    const text = replace(original, ({ source, hasRealForm }) => {
      notes.add(
        hasRealForm
          ? `A * stands for the part that is ${source} during up.`
          : `<${source}> is unknown until up. Give the resource a fixed name, and write the value out instead of using its output.`,
      );
      return hasRealForm ? "*" : `<${source}>`;
    });
    return { text, notes: [...notes] };
  };
}
