/**
 * Creates a document of a Talos machine configuration that has a `kind`, such as HostnameConfig. Every document has a
 * `kind`, except the main v1alpha1 document.
 */
export function createTalosDocument<Kind extends string, Fields extends object>(
  kind: Kind,
  fields: Fields,
): { readonly apiVersion: "v1alpha1"; readonly kind: Kind } & Fields {
  return { apiVersion: "v1alpha1", kind, ...fields };
}
