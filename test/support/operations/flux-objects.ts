/** SIMULATED: Flux's objects, with the conditions that its controllers write. */

export const minutesAgo = (minutes: number): string =>
  new Date(Math.floor(Date.now() / 60_000 - minutes) * 60_000).toISOString().replace(".000", "");

export function buildCondition(type: string, status: string, reason: string, minutes = 1, message = "why"): object {
  return { type, status, reason, message, lastTransitionTime: minutesAgo(minutes) };
}

export function buildFluxObject(
  conditions: readonly object[],
  { spec = {}, status = {}, metadata = {} }: Partial<Record<"spec" | "status" | "metadata", object>> = {},
): object {
  return {
    metadata: {
      namespace: "shop",
      name: "applications",
      generation: 1,
      creationTimestamp: minutesAgo(600),
      ...metadata,
    },
    spec,
    status: { observedGeneration: 1, conditions, ...status },
  };
}
