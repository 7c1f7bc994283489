/** Builds two different values for each input of an AWS resource, from the type declarations of @pulumi/aws. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import type { PropertyMap, PropertyValue } from "../../../model/state";

/** Two values of a top-level input that differ only at `path`. */
export interface Sample {
  /** A dot leads into an object, or into the item of a list. */
  readonly path: string;
  readonly values: readonly [PropertyValue, PropertyValue];
}

/** By path: values for inputs whose form the provider validates while it plans. */
export type ValidValues = Readonly<Record<string, readonly [PropertyValue, PropertyValue]>>;

const readDeclarations = (path: string): string =>
  readFileSync(join(PALISADE_ROOT, "node_modules", "@pulumi", "aws", `${path}.d.ts`), "utf8");

const NESTED = readDeclarations("types/input");

/** By top-level input. */
export function listSamples(type: string, valid: ValidValues): ReadonlyMap<string, readonly Sample[]> {
  const [, path = "", name] = type.split(":");
  const fields = parseFields(readDeclarations(path), `export interface ${name}Args {`);
  return new Map(fields.map(([input, declared]) => [input, createSamples(input, declared, valid)]));
}

function createSamples(path: string, declared: string, valid: ValidValues): readonly Sample[] {
  // No plan shows a write-only input. Its `…WoVersion` input triggers the change.
  if (path.endsWith("Wo")) return [];
  const given = valid[path];
  if (given !== undefined) return [{ path, values: given }];
  const wrap = (value: PropertyValue): PropertyValue => (declared.includes("[]") ? [value] : value);
  const [, module, name] = /^inputs\.(\w+)\.(\w+)/.exec(declared) ?? [];
  if (name === undefined) {
    const [first, second] = createScalars(path, declared);
    return [{ path, values: [wrap(first), wrap(second)] }];
  }
  const namespace = NESTED.slice(NESTED.indexOf(`export declare namespace ${module} {`));
  const fields = parseFields(namespace, `    interface ${name} {`).map(
    ([field, type]) => [field, createSamples(`${path}.${field}`, type, valid)] as const,
  );
  const whole: PropertyMap = Object.fromEntries(fields.map(([field, [first]]) => [field, first?.values[0] ?? null]));
  return fields.flatMap(([field, samples]) =>
    samples.map(
      ({ path, values }): Sample => ({ path, values: [wrap(whole), wrap({ ...whole, [field]: values[1] })] }),
    ),
  );
}

function createScalars(path: string, declared: string): readonly [PropertyValue, PropertyValue] {
  if (declared.startsWith("boolean")) return [true, false];
  if (declared.startsWith("number")) return [1, 2];
  if (declared.startsWith("{")) return [{ key: "first" }, { key: "second" }];
  if (path === "region") return ["us-east-1", "us-west-2"];
  if (/(?:Arns?|[kK]msKeyId)$/.test(path))
    return ["arn:aws:iam::111122223333:role/a", "arn:aws:iam::111122223333:role/b"];
  if (/[pP]olicy$|Policies$/.test(path)) return ['{"Id":"first"}', '{"Id":"second"}'];
  return ["first", "second"];
}

/** The files are generated, with one declaration a line. Returns names, and types without `pulumi.Input<`. */
function parseFields(text: string, opening: string): readonly (readonly [string, string])[] {
  const start = text.indexOf(opening);
  if (start < 0) throw new Error(`@pulumi/aws does not declare "${opening.trim()}"`);
  const indent = opening.slice(0, opening.search(/\S/));
  const body = text.slice(start, text.indexOf(`\n${indent}}`, start));
  const lines = [...body.matchAll(new RegExp(`^${indent}    (\\w+)\\??: (.*)`, "gm"))];
  return lines.map(([, name = "", type = ""]) => [name, type.replaceAll("pulumi.Input<", "")]);
}
