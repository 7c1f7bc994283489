import * as pulumi from "@pulumi/pulumi";

/**
 * Calls `next` with a value: synchronously if the value is plain, or once it resolves if it is a promise. This is
 * needed to create resources whose options depend on a promise, because options such as `ignoreChanges` accept only
 * plain values.
 */
export function whenResolved<T, R>(value: T | Promise<T>, next: (value: T) => R | Promise<R>): R | Promise<R> {
  return value instanceof Promise ? value.then(next) : next(value);
}

/**
 * Returns `output`, or `fallback` if `output` or `prerequisite` is unknown. A value is unknown in a preview if it
 * depends on a resource that doesn't exist yet.
 */
export function withFallbackIfUnknown(
  output: pulumi.Output<string>,
  fallback: pulumi.Input<string>,
  prerequisite = output,
): pulumi.Output<string> {
  const isValueKnown = isKnown(pulumi.all([output, prerequisite]));
  return pulumi.output(isValueKnown.then((known) => (known ? output : pulumi.output(fallback))));
}

/** Resolves to whether an output has a value. `apply` can't tell, because it never calls back for an unknown one. */
export function isKnown(output: pulumi.Output<unknown>): Promise<boolean> {
  // Outputs of the Pulumi SDK have the property `isKnown`, but the SDK's types don't declare it.
  return (output as unknown as { readonly isKnown: Promise<boolean> }).isKnown;
}
