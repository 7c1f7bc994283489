/**
 * Walks a zod schema and a value together, to find the known keys at a path, their documentation, and the option of a
 * union that the user meant.
 */
import { z } from "zod";
import { type KeyDoc, keyDoc } from "../schema/key";

/** Returns whether a value is an object other than null or an array. */
export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Returns the schema inside any `optional()` and `default()` wrappers. */
export function unwrapped(schema: z.ZodType): z.ZodType {
  return schema instanceof z.ZodOptional || schema instanceof z.ZodDefault
    ? unwrapped(schema.unwrap() as z.ZodType)
    : schema;
}

/** Returns the options of a union that are object schemas. */
export function optionsOf(union: z.ZodUnion): readonly z.ZodObject[] {
  return union.options.filter((option) => option instanceof z.ZodObject);
}

/** Returns the schema of each key of an object schema, by the key's name. */
export function shapeOf(object: z.ZodObject): ReadonlyMap<string, z.ZodType> {
  return new Map(Object.entries(object.shape as Record<string, z.ZodType>));
}

function listObjectSchemas(schema: z.ZodType): readonly z.ZodObject[] {
  if (schema instanceof z.ZodUnion) return optionsOf(schema);
  return schema instanceof z.ZodObject ? [schema] : [];
}

/**
 * Returns the schema of each key of an object schema, or of all options of a union. If several options have a key, the
 * first option's schema is used.
 */
export function listChildren(schema: z.ZodType): ReadonlyMap<string, z.ZodType> {
  const children = listObjectSchemas(schema).flatMap((object) => [...shapeOf(object)]);
  return new Map(children.filter(([name], index) => children.findIndex(([first]) => first === name) === index));
}

/**
 * Returns the option of a union that a value was probably meant to match: the option with a literal that the value has
 * too, or else the option with most of the value's keys. Returns undefined if no option has any of the value's keys.
 */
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

/** Returns the schema for one key or list index of a value, or undefined if the schema has no such key. */
export function childOf(schema: z.ZodType, part: PropertyKey, value: unknown): z.ZodType | undefined {
  const inner = unwrapped(schema);
  if (inner instanceof z.ZodObject) return shapeOf(inner).get(String(part));
  if (inner instanceof z.ZodArray) return inner.element as z.ZodType;
  if (inner instanceof z.ZodRecord) return inner.valueType as z.ZodType;
  if (!(inner instanceof z.ZodUnion)) return undefined;
  const option = optionFor(inner, value) ?? optionsOf(inner).find((candidate) => shapeOf(candidate).has(String(part)));
  return option === undefined ? undefined : childOf(option, part, value);
}

/**
 * Returns a property of a value of unknown type, or undefined. It reads only own properties, so that a key such as
 * "constructor" finds nothing.
 */
export function partOf(value: unknown, part: PropertyKey): unknown {
  return typeof value === "object" && value !== null && Object.hasOwn(value, part)
    ? (value as Readonly<Record<PropertyKey, unknown>>)[part]
    : undefined;
}

/** The schema, the value and the key's documentation at one path of a configuration. */
export interface Place {
  readonly schema: z.ZodType | undefined;
  readonly value: unknown;
  readonly doc: KeyDoc | undefined;
}

/** Follows a path through a schema and a value together, and returns what both have at its end. */
export function placeAt(schema: z.ZodType, value: unknown, path: readonly PropertyKey[]): Place {
  let here: Place = { schema, value, doc: keyDoc(schema) };
  for (const part of path) {
    const child = here.schema === undefined ? undefined : childOf(here.schema, part, here.value);
    here = { schema: child, value: partOf(here.value, part), doc: child === undefined ? undefined : keyDoc(child) };
  }
  return here;
}

/** Returns the value at a dotted path such as "network.vpcCidr". The path leads through maps, but not into lists. */
export function readPath(root: unknown, path: string): unknown {
  return path.split(".").reduce((value, key) => (isObject(value) ? value[key] : undefined), root);
}

/** Returns the value at a path of property names, or undefined if a property is missing. */
export function readValue(values: unknown, path: readonly string[]): unknown {
  return path.reduce<unknown>(partOf, values);
}
