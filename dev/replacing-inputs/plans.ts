/**
 * Has Terraform's AWS provider plan a change of every input of every resource type, to find the inputs that replace a
 * resource. Pulumi's schema is not enough, because resources of the Plugin Framework decide on a replacement in code.
 */
import {
  createEmptyBlockValues,
  PROVIDER_AWS_REGION,
  startTerraformAwsProvider,
  TERRAFORM_UNKNOWN_VALUE,
  type TerraformBlockSchema,
} from "./terraform";

/** What the provider's plans show about one input of a Terraform resource type. */
export interface InputReplacementResults {
  /**
   * Whether a change of this input replaces the resource, for each plan. The value is null if the provider returned no
   * plan.
   */
  readonly plans: Readonly<Record<string, boolean | null>>;
  readonly isSet?: boolean;
  readonly fields?: ReplacementResultsByInput;
}
export type ReplacementResultsByInput = Readonly<Record<string, InputReplacementResults>>;

type Sample = "absent" | "unset" | "unknown" | "first" | "second";
type Type = string | readonly ["list" | "set" | "map", Type] | readonly ["object", Record<string, Type>];

/**
 * The plans to request, each with its sample values before and after the change. An unknown value is valid for every
 * input. The plans `up` and `down` show whether a replacement depends on the value.
 */
const PLANS: Readonly<Record<string, readonly [Sample, Sample]>> = {
  unknown: ["unset", "unknown"],
  up: ["first", "second"],
  down: ["second", "first"],
  added: ["absent", "unknown"],
};
/** How many levels of nested blocks are planned. */
const MAX_DEPTH = 3;
/**
 * The most blocks that a planned type may have. A plan for a type with more blocks, such as a web ACL, takes minutes,
 * so each of its inputs counts as "may replace".
 */
const MAX_BLOCKS = 200;
const countBlocks = ({ blockTypes }: TerraformBlockSchema): number =>
  blockTypes.reduce((sum, { block }) => sum + countBlocks(block), 1);
const SKIPPED_INPUTS = ["id", "region", "tags_all", "timeouts"];
/** The input values without which the provider returns no plan for a type. Unknown values crash it for these types. */
const REQUIRED_VALUES: Readonly<Record<string, object>> = {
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
    return Object.fromEntries(
      Object.entries(type[1]).map(([key, fieldType]) => [key, createValue(key, fieldType, number)]),
    );
  }
  const element = createValue(name, type[1], number);
  return type[0] === "map" ? { key: element } : [element];
}

/** Returns the values of a block in which every settable input has the sample's value. */
function fillBlock(block: TerraformBlockSchema, sample: Sample, depth = 0): Record<string, unknown> {
  const values = createEmptyBlockValues(block);
  if (sample === "absent") return values;
  for (const { name, type, required, optional, writeOnly } of block.attributes) {
    if (sample === "unset" || writeOnly || !(required || optional)) continue;
    const number = sample === "first" ? 1 : 2;
    values[name] = sample === "unknown" ? TERRAFORM_UNKNOWN_VALUE : createValue(name, JSON.parse(String(type)), number);
  }
  for (const { typeName, block: inner, nesting } of depth < MAX_DEPTH ? block.blockTypes : []) {
    const innerValues = fillBlock(inner, sample, depth + 1);
    values[typeName] = nesting === 1 ? innerValues : [innerValues];
  }
  return values;
}

function listInputs(
  block: TerraformBlockSchema,
  read: (path: readonly string[]) => InputReplacementResults["plans"],
  above: string[] = [],
): ReplacementResultsByInput {
  return Object.fromEntries([
    ...block.attributes.flatMap(({ name, required, optional }) =>
      required || optional ? [[name, { plans: read([...above, name]) }]] : [],
    ),
    ...(above.length < MAX_DEPTH ? block.blockTypes : []).map(({ typeName, block: inner, nesting }) => {
      const path = [...above, typeName];
      return [typeName, { plans: read(path), isSet: nesting === 3, fields: listInputs(inner, read, path) }];
    }),
  ]);
}

/** Returns the results of the plans for the inputs of each matching resource type, keyed by Terraform's names. */
export async function planChangesOfAllInputs(
  types = /./,
): Promise<Readonly<Record<string, ReplacementResultsByInput>>> {
  const provider = await startTerraformAwsProvider();
  const result: Record<string, ReplacementResultsByInput> = {};
  for (const [type, { block }] of Object.entries(provider.types).filter(([name]) => types.test(name))) {
    const empty: Record<string, unknown> = { ...createEmptyBlockValues(block), ...REQUIRED_VALUES[type] };
    if ("region" in empty) empty["region"] = PROVIDER_AWS_REGION;
    const names = Object.keys(listInputs(block, () => ({}))).filter((name) => !SKIPPED_INPUTS.includes(name));
    const answers = new Map<string, readonly string[]>();
    for (const [plan, samples] of countBlocks(block) > MAX_BLOCKS ? [] : Object.entries(PLANS)) {
      if (type in REQUIRED_VALUES && samples.includes("unknown")) continue;
      const sides = samples.map((sample) => fillBlock(block, sample));
      // All inputs are changed in one plan first. If the provider rejects a value or a combination, they are split in
      // halves.
      const parts = [plan === "added" ? names.filter((name) => Array.isArray(empty[name])) : names];
      for (const part of parts) {
        if (part.length === 0) continue;
        const [old = {}, now = {}] = sides.map((side) => ({
          ...empty,
          ...Object.fromEntries(part.map((name) => [name, side[name]])),
        }));
        const answer = await provider.plan(type, old, now);
        if (answer === "crashed" && !(type in REQUIRED_VALUES)) break;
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
