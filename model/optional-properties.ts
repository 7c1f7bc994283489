/**
 * Returns a copy of an object without its undefined properties, to spread into another object. With
 * `exactOptionalPropertyTypes`, an optional property may be absent, but not undefined.
 */
export function omitUndefined<T extends object>(entries: T): { readonly [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(entries).filter(([, value]) => value !== undefined)) as {
    readonly [K in keyof T]?: Exclude<T[K], undefined>;
  };
}
