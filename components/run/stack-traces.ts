/**
 * Saves over a quarter of the program's CPU time (dev/bench/README.md). Pulumi's SDK formats a stack trace for each
 * output of each resource, and shows these traces only with `PULUMI_DEBUG_PROMISE_LEAKS`.
 */
import * as pulumi from "@pulumi/pulumi";

/**
 * Creates Palisade's own resources while Node collects no stack frames, unless `PALISADE_DEBUG` is set.
 *
 * A team's stack transformations run in between, and their errors need the frames. Pulumi runs a resource's own
 * transformations first, and then the stack's in the order of their registration. So the frames are turned on by one of
 * the former, and off by the last of the latter.
 *
 * @param create Must be synchronous, and give its options to the topmost resource.
 */
export function createWithoutStackTraces<Created>(
  create: (opts: pulumi.ComponentResourceOptions) => Created,
  opts: pulumi.ComponentResourceOptions,
): Created {
  if (process.env["PALISADE_DEBUG"] !== undefined) return create(opts);
  const limit = Error.stackTraceLimit;
  let isCreating = true;
  const setLimit = (frames: number) => (): undefined => {
    if (isCreating) Error.stackTraceLimit = frames;
  };
  pulumi.runtime.registerStackTransformation(setLimit(0));
  try {
    return create({ ...opts, transformations: [setLimit(limit), ...(opts.transformations ?? [])] });
  } finally {
    isCreating = false;
    Error.stackTraceLimit = limit;
  }
}
