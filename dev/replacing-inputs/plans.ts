/**
 * Plans changes of every input of every AWS type. Pulumi's schema would not do: the Plugin Framework's resources decide
 * on a replacement in code.
 */
import { type Block, createEmpty, REGION, startProvider, UNKNOWN } from "./terraform";

export interface Input {
  /** Whether each plan replaces the resource for this input. Null if the provider made no plan. */
  readonly plans: Readonly<Record<string, boolean | null>>;
  readonly isSet?: boolean;
  readonly fields?: Inputs;
}
export type Inputs = Readonly<Record<string, Input>>;

type Sample = "absent" | "unset" | "unknown" | "first" | "second";
type Type = string | readonly ["list" | "set" | "map", Type] | readonly ["object", Record<string, Type>];

/** An unknown value is valid for every input. The two directions show what depends on the value. */
const PLANS: Readonly<Record<string, readonly [Sample, Sample]>> = {
  unknown: ["unset", "unknown"],
  up: ["first", "second"],
  down: ["second", "first"],
  added: ["absent", "unknown"],
};
/** Of blocks. A plan for a type with more, such as a web ACL, takes minutes: each of its inputs "may replace". */
const [DEPTH, MOST_BLOCKS] = [3, 200];
const countBlocks = ({ blockTypes }: Block): number =>
  blockTypes.reduce((sum, { block }) => sum + countBlocks(block), 1);
const SKIPPED = ["id", "region", "tags_all", "timeouts"];
/** Without these the provider makes no plan. Unknown values crash it. */
const NEEDED: Readonly<Record<string, object>> = {
  aws_dynamodb_table: {
    billing_mode: "PAY_PER_REQUEST",
    name: "1",
    hash_key: "1",
    attribute: ["1", "2"].map((name) => ({ name, type: "S" })),
    local_secondary_index: ["1", "2"].map((name) => ({
      name,
      range_key: name,
      projection_type: "ALL",
      non_key_attributes: null,
    })),
  },
};

function createValue(name: string, type: Type, number: number): unknown {
  if (type === "bool") return number === 2;
  if (type === "number") return number;
  if (typeof type === "string") return /arns?$/.test(name) ? `arn:aws:iam::111122223333:role/${number}` : `${number}`;
  if (type[0] === "object") {
    return Object.fromEntries(Object.entries(type[1]).map(([key, one]) => [key, createValue(key, one, number)]));
  }
  const element = createValue(name, type[1], number);
  return type[0] === "map" ? { key: element } : [element];
}

function fill(block: Block, sample: Sample, depth = 0): Record<string, unknown> {
  const values = createEmpty(block);
  if (sample === "absent") return values;
  for (const { name, type, required, optional, writeOnly } of block.attributes) {
    if (sample === "unset" || writeOnly || !(required || optional)) continue;
    values[name] =
      sample === "unknown" ? UNKNOWN : createValue(name, JSON.parse(String(type)), sample === "first" ? 1 : 2);
  }
  for (const { typeName, block: inner, nesting } of depth < DEPTH ? block.blockTypes : []) {
    const one = fill(inner, sample, depth + 1);
    values[typeName] = nesting === 1 ? one : [one];
  }
  return values;
}

function listInputs(block: Block, read: (path: readonly string[]) => Input["plans"], above: string[] = []): Inputs {
  return Object.fromEntries([
    ...block.attributes.flatMap(({ name, required, optional }) =>
      required || optional ? [[name, { plans: read([...above, name]) }]] : [],
    ),
    ...(above.length < DEPTH ? block.blockTypes : []).map(({ typeName, block: inner, nesting }) => {
      const path = [...above, typeName];
      return [typeName, { plans: read(path), isSet: nesting === 3, fields: listInputs(inner, read, path) }];
    }),
  ]);
}

/** By Terraform's names. */
export async function planInputs(types = /./): Promise<Readonly<Record<string, Inputs>>> {
  const provider = await startProvider();
  const result: Record<string, Inputs> = {};
  for (const [type, { block }] of Object.entries(provider.types).filter(([name]) => types.test(name))) {
    const empty: Record<string, unknown> = { ...createEmpty(block), ...NEEDED[type] };
    if ("region" in empty) empty["region"] = REGION;
    const names = Object.keys(listInputs(block, () => ({}))).filter((name) => !SKIPPED.includes(name));
    const answers = new Map<string, readonly string[]>();
    for (const [plan, samples] of countBlocks(block) > MOST_BLOCKS ? [] : Object.entries(PLANS)) {
      if (type in NEEDED && samples.includes("unknown")) continue;
      const sides = samples.map((sample) => fill(block, sample));
      // All inputs at once, and halves of them where the provider rejects a value or a combination.
      const parts = [plan === "added" ? names.filter((name) => Array.isArray(empty[name])) : names];
      for (const part of parts) {
        if (part.length === 0) continue;
        const [old = {}, now = {}] = sides.map((side) => ({
          ...empty,
          ...Object.fromEntries(part.map((name) => [name, side[name]])),
        }));
        const answer = await provider.plan(type, old, now);
        if (answer === "crashed" && !(type in NEEDED)) break;
        if (typeof answer !== "string") for (const name of part) answers.set(`${plan} ${name}`, answer);
        else if (part.length > 1) parts.push(part.slice(0, part.length >> 1), part.slice(part.length >> 1));
      }
    }
    result[type] = listInputs(block, (path) =>
      Object.fromEntries(
        Object.keys(PLANS).map((plan) => [plan, answers.get(`${plan} ${path[0]}`)?.includes(path.join(".")) ?? null]),
      ),
    );
    const count = Object.keys(result).length;
    if (count % 100 === 0) process.stderr.write(`${count} types planned\n`);
  }
  provider.stop();
  return result;
}
