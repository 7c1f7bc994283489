/** Walks a schema and a value together. Finds the known keys at a path, their documentation, and the option of a union that was meant. */
import { z } from "zod";
import { type KeyDoc, keyDoc } from "../schema/key";

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** The schema below `optional` and `default`. */
export function unwrapped(schema: z.ZodType): z.ZodType {
  return schema instanceof z.ZodOptional || schema instanceof z.ZodDefault
    ? unwrapped(schema.unwrap() as z.ZodType)
    : schema;
}

export function optionsOf(union: z.ZodUnion): readonly z.ZodObject[] {
  return union.options.filter((option) => option instanceof z.ZodObject);
}

export function shapeOf(object: z.ZodObject): ReadonlyMap<string, z.ZodType> {
  return new Map(Object.entries(object.shape as Record<string, z.ZodType>));
}

/** The keys of an object, or of all options of a union. A key that several options have keeps its first schema. */
export function listChildren(schema: z.ZodType): ReadonlyMap<string, z.ZodType> {
  const objects = schema instanceof z.ZodUnion ? optionsOf(schema) : schema instanceof z.ZodObject ? [schema] : [];
  const children = objects.flatMap((object) => [...shapeOf(object)]);
  return new Map(children.filter(([name], index) => children.findIndex(([first]) => first === name) === index));
}

/** The option with a literal that the value has too, or otherwise the one with most of the value's keys. Undefined if none has any. */
export function optionFor(union: z.ZodUnion, value: unknown): z.ZodObject | undefined {
  if (!isObject(value)) return undefined;
  const scored = optionsOf(union).map((option) => {
    const known = [...shapeOf(option)].filter(([name]) => Object.hasOwn(value, name));
    const literal = known.some(
      ([name, schema]) => schema instanceof z.ZodLiteral && schema.safeParse(value[name]).success,
    );
    return { option, score: known.length + (literal ? 100 : 0) };
  });
  return scored.filter(({ score }) => score > 0).sort((left, right) => right.score - left.score)[0]?.option;
}

/** The schema for one part of a value. Undefined if there is no such part. */
export function childOf(schema: z.ZodType, part: PropertyKey, value: unknown): z.ZodType | undefined {
  const inner = unwrapped(schema);
  if (inner instanceof z.ZodObject) return shapeOf(inner).get(String(part));
  if (inner instanceof z.ZodArray) return inner.element as z.ZodType;
  if (inner instanceof z.ZodRecord) return inner.valueType as z.ZodType;
  if (!(inner instanceof z.ZodUnion)) return undefined;
  const option = optionFor(inner, value) ?? optionsOf(inner).find((candidate) => shapeOf(candidate).has(String(part)));
  return option === undefined ? undefined : childOf(option, part, value);
}

/** Reads only own properties, so that a key such as "constructor" finds nothing. */
export function partOf(value: unknown, part: PropertyKey): unknown {
  return typeof value === "object" && value !== null && Object.hasOwn(value, part)
    ? (value as Readonly<Record<PropertyKey, unknown>>)[part]
    : undefined;
}

export interface Place {
  readonly schema: z.ZodType | undefined;
  readonly value: unknown;
  readonly doc: KeyDoc | undefined;
}

export function placeAt(schema: z.ZodType, value: unknown, path: readonly PropertyKey[]): Place {
  let here: Place = { schema, value, doc: keyDoc(schema) };
  for (const part of path) {
    const child = here.schema === undefined ? undefined : childOf(here.schema, part, here.value);
    here = { schema: child, value: partOf(here.value, part), doc: child === undefined ? undefined : keyDoc(child) };
  }
  return here;
}

/** Follows a dotted path through maps, and not into lists. */
export function readPath(root: unknown, path: string): unknown {
  return path.split(".").reduce((value, key) => (isObject(value) ? value[key] : undefined), root);
}

export function readValue(values: unknown, path: readonly string[]): unknown {
  return path.reduce<unknown>(partOf, values);
}
