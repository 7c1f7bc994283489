/**
 * Extracts the valid parts of an invalid configuration, so that the validation rules that compare keys can still check
 * those parts.
 */
import { z } from "zod";
import { isObject, optionFor, partOf, shapeOf, unwrapped } from "./schema-walk";

/** The valid parts of a value of type `T`: any key may be missing, and an invalid list element is undefined. */
export type ValidPart<T> = T extends string | number | boolean | undefined
  ? T
  : T extends readonly (infer E)[]
    ? readonly (ValidPart<E> | undefined)[]
    : { readonly [K in keyof T]?: ValidPart<T[K]> | undefined };

/** Returns the parts of a value that pass the schema. Invalid keys and list elements become undefined. */
export function validPart<S extends z.ZodType>(schema: S, value: unknown): ValidPart<z.output<S>> {
  return part(schema, value) as ValidPart<z.output<S>>;
}

function part(schema: z.ZodType, value: unknown): unknown {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const inner = unwrapped(schema);
  if (inner instanceof z.ZodArray)
    return Array.isArray(value) ? value.map((element) => part(inner.element as z.ZodType, element)) : undefined;
  const object = inner instanceof z.ZodUnion ? optionFor(inner, value) : inner;
  if (!(object instanceof z.ZodObject) || !isObject(value)) return undefined;
  // An invalid key is present with the value undefined, and a key that wasn't set is absent, so that validation rules
  // can tell the two cases apart.
  return Object.fromEntries(
    [...shapeOf(object)]
      .map(([name, child]) => [name, part(child, partOf(value, name))] as const)
      .filter(([name, child]) => child !== undefined || Object.hasOwn(value, name)),
  );
}
