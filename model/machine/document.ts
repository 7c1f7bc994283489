/**
 * Creates a typed document of a Talos machine configuration, which is any but the main v1alpha1 document. Talos tells
 * these documents apart by their `kind`.
 */
export function createTalosDocument<Kind extends string, Fields extends object>(
  kind: Kind,
  fields: Fields,
): { readonly apiVersion: "v1alpha1"; readonly kind: Kind } & Fields {
  return { apiVersion: "v1alpha1", kind, ...fields };
}
