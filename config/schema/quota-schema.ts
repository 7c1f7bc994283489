/** A namespace's quota, as the stack file and `ApplicationNamespace` take it. */
import { z } from "zod";
import { checked, key } from "./key";

/**
 * The limits of a namespace, as Kubernetes quantities.
 * @public
 */
export interface Quota {
  /** CPU requests of all pods. */
  readonly cpu: string;
  /** Memory requests of all pods, and also their memory limits. */
  readonly memory: string;
  /** Size of all PVCs. */
  readonly storage: string;
  /** Number of pods. */
  readonly pods: string;
}

/** Room for an ordinary application with a database. */
export const DEFAULT_QUOTA: Quota = { cpu: "8", memory: "16Gi", storage: "200Gi", pods: "50" };

export const QUANTITY = /^(?:\d+\.?\d*|\.\d+)(?:[KMGTPE]i|[mkMGTPE]|[eE]\d+)?$/;

function defineLimit(name: keyof Quota, meaning: string): z.ZodOptional<z.ZodType<string>> {
  const example = DEFAULT_QUOTA[name];
  const [form, limits] = name === "pods" ? [/^\d+k?$/, "a whole number"] : [QUANTITY, "a Kubernetes quantity"];
  // As in Kubernetes, a number needs no quotes.
  const schema = checked(z.coerce.string(), (value) =>
    form.test(value) ? undefined : { wrong: `must be ${limits}`, fix: `write for example "${example}"` },
  );
  return key(schema.optional(), { meaning, limits, absent: `\`${example}\``, example });
}

export const quotaSchema = z.strictObject({
  cpu: defineLimit("cpu", "CPU requests of all pods."),
  memory: defineLimit("memory", "Memory requests of all pods, and also their memory limits."),
  storage: defineLimit("storage", "Size of all PVCs."),
  pods: defineLimit("pods", "Number of pods."),
});
