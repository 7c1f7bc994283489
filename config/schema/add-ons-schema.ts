/**
 * Defines the `addOns` section of the stack file: the Helm values of the add-ons, and the switches of the optional
 * add-ons.
 */

import { z } from "zod";
import { objectNameFault } from "../read/object-name";
import { isObject, readPath } from "../read/schema-walk";
import { checked, type Fault, key } from "./key";
import { OPTIONAL_ADD_ONS, OPTIONAL_PARTS, type PartName } from "./optional-parts";

/** The oldest Kubernetes minor version that has add-ons in model/add-ons/: 34 stands for 1.34. */
export const OLDEST_KUBERNETES = 34;

/**
 * The size limit of an add-on's Helm values. Helm stores each revision, with the chart and its values, in one Secret of
 * at most 1 MiB.
 */
const MAX_VALUES_KIB = 128;

/** Returns a fault for each null and each reserved key name in Helm values, at any depth. */
function findValueFaults(value: unknown, at: readonly PropertyKey[] = []): readonly Fault[] {
  if (value === null) return [{ wrong: "has no value", fix: "set one, or remove the key", at }];
  if (Array.isArray(value)) return value.flatMap((item, index) => findValueFaults(item, [...at, index]));
  if (!isObject(value)) return [];
  return Object.entries(value).flatMap(([name, child]) => {
    const fault = objectNameFault(name);
    return fault === undefined ? findValueFaults(child, [...at, name]) : [{ ...fault, at: [...at, name] }];
  });
}

const values = key(
  checked(z.record(z.string(), z.custom<NonNullable<unknown>>()), (given) =>
    JSON.stringify(given).length > MAX_VALUES_KIB * 1024
      ? { wrong: `must have at most ${MAX_VALUES_KIB} KiB`, fix: "list only the values that you change" }
      : findValueFaults(given),
  ).optional(),
  {
    meaning: "Helm values, merged over Palisade's. [Which ones pass the policies](../guides/add-ons.md#helm-values).",
    limits: `at most ${MAX_VALUES_KIB} KiB`,
    absent: "Palisade's values",
    example: { resources: { requests: { cpu: "200m" } } },
  },
);

const enabled = key(z.boolean().optional(), {
  meaning: "`false` removes the add-on and its alarms, which a policy reports.",
  absent: "`true`",
  example: false,
});

const alwaysEnabled = key(
  checked(z.boolean(), (value) =>
    value
      ? undefined
      : {
          wrong: "cannot be turned off",
          fix: `remove the key; only ${Object.keys(OPTIONAL_ADD_ONS).join(", ")} can, and cert-manager and flux go with the keys that need them`,
        },
  ).optional(),
  { meaning: "This add-on cannot be turned off.", limits: "`true`", absent: "`true`", example: true },
);

const optionalChart = z.strictObject({ enabled, values }).optional();
const requiredChart = z.strictObject({ enabled: alwaysEnabled, values }).optional();

export const addOnsSchema = z.strictObject({
  "aws-cloud-controller-manager": key(requiredChart, { meaning: "Sets the zones and provider IDs of nodes." }),
  "aws-ebs-csi-driver": key(optionalChart, { meaning: "The EBS CSI driver." }),
  "cert-manager": key(requiredChart, { meaning: "Installed with `applications.hostedZoneId`." }),
  cilium: key(requiredChart, { meaning: "The CNI plugin." }),
  "cluster-autoscaler": key(optionalChart, { meaning: "Installed if a pool has `min` below `max`." }),
  falco: key(optionalChart, { meaning: "Runtime threat detection. A policy (MON-08) requires Falco or Tetragon." }),
  flux: key(requiredChart, { meaning: "Installed with `gitOps.repositories`." }),
  "kube-bench": key(z.strictObject({ enabled }).optional(), { meaning: "The daily CIS benchmark. It has no chart." }),
  logs: key(z.strictObject({ enabled }).optional(), { meaning: "Fluent Bit, the log forwarder. It has no chart." }),
  "metrics-server": key(optionalChart, { meaning: "Metrics for `kubectl top` and HorizontalPodAutoscalers." }),
  "snapshot-controller": key(optionalChart, { meaning: "The controller and CRDs of VolumeSnapshots." }),
});

export type AddOnSettings = z.infer<typeof addOnsSchema>;
export type AddOnName = keyof AddOnSettings;

/** The sections of the stack file that can turn off add-ons and optional parts. */
interface Switches {
  readonly addOns?: AddOnSettings | undefined;
  readonly disabledParts?: readonly string[] | undefined;
}

/**
 * Returns whether the stack file leaves an add-on or optional part turned on, together with all parts that it needs.
 * Other keys may still determine that the part isn't needed.
 */
export function isEnabled(config: Switches, name: string): boolean {
  if (config.disabledParts?.includes(name) || readPath(config.addOns, `${name}.enabled`) === false) return false;
  return (OPTIONAL_PARTS[name as PartName]?.needs ?? []).every((other) => isEnabled(config, other));
}
