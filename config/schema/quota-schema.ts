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
  /** Ephemeral storage limits of all pods: their logs, writable layers and `emptyDir` volumes. */
  readonly ephemeralStorage?: string;
  /** Number of ConfigMaps, and also of Secrets, of Jobs and of VolumeSnapshots. */
  readonly objects?: string;
}

/** Room for an ordinary application with a database. */
export const DEFAULT_QUOTA: Quota = { cpu: "8", memory: "16Gi", storage: "200Gi", pods: "50" };
/** Defaults from the requirements 0.4.0 on. The storage is half of a worker's default volume. */
export const PINNED_QUOTA = { ephemeralStorage: "50Gi", objects: "300" } as const;

export const QUANTITY = /^(?:\d+\.?\d*|\.\d+)(?:[KMGTPE]i|[mkMGTPE]|[eE]\d+)?$/;

function defineLimit(name: keyof Quota, meaning: string): z.ZodOptional<z.ZodType<string>> {
  const example = { ...DEFAULT_QUOTA, ...PINNED_QUOTA }[name];
  const absent = `\`${example}\`${name in PINNED_QUOTA ? ", or no limit below `requirements.version` 0.4.0" : ""}`;
  const isCount = name === "pods" || name === "objects";
  const [form, limits] = isCount ? [/^\d+k?$/, "a whole number"] : [QUANTITY, "a Kubernetes quantity"];
  // As in Kubernetes, a number needs no quotes.
  const schema = checked(z.coerce.string(), (value) =>
    form.test(value) ? undefined : { wrong: `must be ${limits}`, fix: `write for example "${example}"` },
  );
  return key(schema.optional(), { meaning, limits, absent, example });
}

export const quotaSchema = z.strictObject({
  cpu: defineLimit("cpu", "CPU requests of all pods."),
  memory: defineLimit("memory", "Memory requests of all pods, and also their memory limits."),
  storage: defineLimit("storage", "Size of all PVCs."),
  pods: defineLimit("pods", "Number of pods."),
  ephemeralStorage: defineLimit(
    "ephemeralStorage",
    "Ephemeral storage limits of all pods: their logs, writable layers and `emptyDir` volumes.",
  ),
  objects: defineLimit("objects", "Number of ConfigMaps, and also of Secrets, of Jobs and of VolumeSnapshots."),
});
