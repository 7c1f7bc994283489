/** What the charts, and the programs that they start, accept for each tuning value other than `resources`. */

import { partOf } from "../../config/read/schema-walk";
import type { AddOnName } from "../../config/schema/add-ons-schema";
import type { ChartValues } from "./release";

export interface ValueFault {
  readonly message: string;
  readonly fix: string;
  /** The release can still be installed, and its pods start. */
  readonly isWarning?: boolean;
}

/** `values` are those of the whole release. */
type Format = (value: unknown, values: ChartValues) => ValueFault | undefined;

/** Templates paste a value into a manifest or a flag, so 2 and "2" are the same. */
function match(pattern: RegExp, message: string, fix: string): Format {
  return (value) => (typeof value !== "object" && pattern.test(String(value)) ? undefined : { message, fix });
}

function oneOf(...words: readonly string[]): Format {
  return match(new RegExp(`^(?:${words.join("|")})$`), "is not a log level", `use one of ${words.join(", ")}`);
}

function both(first: Format, second: Format): Format {
  return (value, values) => first(value, values) ?? second(value, values);
}

function warn(format: Format): Format {
  return (value, values) => {
    const fault = format(value, values);
    return fault && { ...fault, isWarning: true };
  };
}

const count = match(/^\d+$/, "must be a whole number", "write for example 2");
const integer = match(/^[+-]?\d+$/, "must be a whole number", "write it without a unit or a fraction");
/** For charts with a values.schema.json, which Helm enforces. */
const unquoted: Format = (value) =>
  typeof value === "string" ? { message: "must not be a string", fix: "remove the quotes" } : undefined;
const boolean = both(match(/^(?:true|false)$/, "must be a boolean", "write true or false"), unquoted);

/** Go's time.ParseDuration. */
const durationFlag = match(
  /^[+-]?(?:0|(?:(?:\d+(?:\.\d*)?|\.\d+)(?:[nuµμm]?s|m|h))+)$/,
  "must be a duration with the unit s, m or h",
  'write for example "600s" or "1h30m"',
);
/** Go's strconv.ParseBool. */
const booleanFlag = match(/^(?:[01tTfF]|[tT]rue|TRUE|[fF]alse|FALSE)$/, "must be a boolean", "write true or false");

const utilization: Format = (value) => {
  const share = typeof value === "number" || (typeof value === "string" && value !== "") ? Number(value) : Number.NaN;
  if (share >= 0 && share <= 1) return undefined;
  return { message: "must be a number from 0 to 1", fix: "write 0.5 for 50%", isWarning: !Number.isNaN(share) };
};

/** The autoscaler's expander/factory, 1.34 to 1.36. It exits on `price`, which its AWS provider doesn't implement. */
const expanders: Format = (value, values) => {
  const hasGrpc = partOf(values["extraArgs"], "grpc-expander-cert") !== undefined;
  const known = ["least-nodes", "least-waste", "most-pods", "priority", "random", ...(hasGrpc ? ["grpc"] : [])];
  const names = typeof value === "string" ? value.split(",") : [""];
  if (!names.every((name) => known.includes(name))) {
    return { message: "must name expanders that run on AWS", fix: `use ${known.join(", ")}, or several with commas` };
  }
  return new Set(names).size < names.length || names.slice(0, -1).includes("random")
    ? { message: "must name each expander once, and none after random", fix: "remove the others" }
    : undefined;
};

/** With neither bound, the disruption controller allows no eviction. The chart leaves out a bound of 0. */
const budgetSwitch: Format = (value, { podDisruptionBudget: budget }) =>
  value && !partOf(budget, "maxUnavailable") && !partOf(budget, "minAvailable")
    ? { message: "allows no eviction, so drains wait", fix: "set podDisruptionBudget.maxUnavailable to 1" }
    : undefined;

const budgetSize: Format = (value, values) => {
  const format = match(/^(?:\d+|\d\d?%|100%)$/, "must be a number of pods or a percentage", "write for example 1");
  return (partOf(values["podDisruptionBudget"], "enabled") ? format : warn(format))(value, values);
};

/** Go prefers the upper-case spelling to the planned variables. */
const ownProxy: Format = (value) =>
  Array.isArray(value) && value.some((one) => /^(?:http|no)_proxy$/i.test(String(partOf(one, "name"))))
    ? {
        message: "overrides the proxy settings that keep a build from reading other teams' artifacts",
        fix: "remove HTTP_PROXY and NO_PROXY",
      }
    : undefined;

/** By the dotted path in the values. */
export const VALUE_FORMATS: Readonly<Partial<Record<AddOnName, Readonly<Record<string, Format>>>>> = {
  "aws-ebs-csi-driver": {
    "controller.logLevel": both(integer, unquoted),
    "controller.replicaCount": both(match(/^[1-9]\d*$/, "must be a whole number above 0", "write 1 or 2"), unquoted),
    "node.logLevel": both(integer, unquoted),
  },
  "cert-manager": {
    "cainjector.replicaCount": both(count, unquoted),
    "global.logLevel": both(count, unquoted),
    replicaCount: both(count, unquoted),
    "webhook.replicaCount": both(count, unquoted),
  },
  cilium: { "debug.enabled": boolean, "operator.replicas": both(count, unquoted) },
  "cluster-autoscaler": {
    "extraArgs.balance-similar-node-groups": booleanFlag,
    "extraArgs.expander": expanders,
    "extraArgs.max-graceful-termination-sec": integer,
    "extraArgs.max-node-provision-time": durationFlag,
    "extraArgs.scale-down-delay-after-add": durationFlag,
    "extraArgs.scale-down-unneeded-time": durationFlag,
    "extraArgs.scale-down-utilization-threshold": utilization,
    "extraArgs.scan-interval": durationFlag,
    "extraArgs.skip-nodes-with-local-storage": booleanFlag,
    "extraArgs.skip-nodes-with-system-pods": booleanFlag,
    "extraArgs.v": integer,
    replicaCount: count,
  },
  // Falco exits on any other value (logger.cpp and configure_syscall_buffer_size.cpp).
  falco: {
    "driver.modernEbpf.bufSizePreset": match(/^(?:[1-9]|10)$/, "must be from 1 to 10", "write 4 for 8 MiB"),
    "falco.log_level": oneOf("emergency", "alert", "critical", "error", "warning", "notice", "info", "debug"),
  },
  // Flux ignores an unknown level (runtime/logger in fluxcd/pkg).
  flux: { logLevel: warn(oneOf("error", "info", "debug", "trace")), "kustomizeController.extraEnv": warn(ownProxy) },
  "metrics-server": {
    // The template takes any string for true, also "false".
    "podDisruptionBudget.enabled": warn(both(boolean, budgetSwitch)),
    "podDisruptionBudget.maxUnavailable": budgetSize,
    replicas: count,
  },
  "snapshot-controller": { "controller.replicaCount": count },
};
