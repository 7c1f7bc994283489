/** Generates configurations with random mistakes, for property tests. */
import fc from "fast-check";
import { validConfigArbitrary } from "./arbitrary";

/** Generates values that are invalid for most keys. Some of them are nearly valid. */
const invalidValueArbitrary: fc.Arbitrary<unknown> = fc.oneof(
  fc.jsonValue({ maxDepth: 2 }),
  fc.constantFrom(
    ...[
      "",
      "0.0.0.0/0",
      "10.0.0.0/8",
      "10.0.0.1/16",
      "10.96.0.0/16",
      "256.0.0.0/16",
      "10.0.0.0/40",
      "v1.12.0",
      "1.36",
      "latest",
      "t3.large",
      "m7g.large",
      "eu-central-1a",
      "us-east-1",
    ],
    ...[
      0,
      1,
      2,
      4,
      -1,
      1.5,
      1e300,
      99999,
      true,
      null,
      [],
      {},
      { id: "x" },
      { exposure: "allow-list" },
      { constructor: 1 },
    ],
    "AKIAABCDEFGHIJKLMNOP",
  ),
);

type ConfigMutation = {
  readonly at: number;
  readonly depth: number;
  readonly kind: "replace" | "remove" | "add" | "repeat";
  readonly value: unknown;
  readonly name: string;
};

const mutationArbitrary: fc.Arbitrary<ConfigMutation> = fc.record({
  at: fc.nat(1_000_000),
  depth: fc.nat(4),
  kind: fc.constantFrom("replace", "remove", "add", "repeat"),
  value: invalidValueArbitrary,
  name: fc.oneof(fc.string({ maxLength: 8 }), fc.constantFrom("cidrs", "__proto__", "toString", "regoin", "password")),
});

function applyMutation(target: unknown, { at, depth, kind, value, name }: ConfigMutation): unknown {
  if (typeof target !== "object" || target === null) return kind === "remove" ? undefined : value;
  const entries: [string, unknown][] = Object.entries(target);
  const index = entries.length === 0 ? 0 : at % entries.length;
  const chosen = entries[index];
  const isList = Array.isArray(target);
  const rebuild = (next: readonly [string, unknown][]) =>
    isList ? next.map(([, child]) => child) : Object.fromEntries(next);
  if (kind === "add") return rebuild([...entries, [name, value]]);
  if (chosen === undefined) return value;
  const withChosenValue = (next: unknown) =>
    rebuild(entries.map((entry, other) => (other === index ? [entry[0], next] : entry)));
  if (depth > 0) {
    return withChosenValue(applyMutation(chosen[1], { at: Math.floor(at / 7), depth: depth - 1, kind, value, name }));
  }
  if (kind === "remove") return rebuild(entries.filter((_, other) => other !== index));
  if (kind === "repeat") return rebuild([...entries, chosen]);
  return withChosenValue(value);
}

/** Generates a valid configuration and applies one to four random changes, most of which make it invalid. */
export const mutatedConfigArbitrary: fc.Arbitrary<Readonly<Record<string, unknown>>> = fc
  .tuple(validConfigArbitrary, fc.array(mutationArbitrary, { minLength: 1, maxLength: 4 }))
  .map(([input, mutations]) => mutations.reduce<unknown>(applyMutation, input))
  .map((input) => (typeof input === "object" && input !== null && !Array.isArray(input) ? { ...input } : {}));
