/** Lists the protections that are on unless the stack file turns them off. */
import { getAtDottedPath } from "../read/schema-walk";
import type { ValidConfigSections } from "../rules/validation-rule";
import { isAddOnOrOptionalPartEnabled } from "./add-ons-schema";
import { NO_BOUNDARY } from "./boundaries";
import type { StackConfig } from "./schema";
import { TALOS_KUBECONFIG_HOURS } from "./version-schema";

interface DefaultProtection {
  /** The value that turns the protection off. */
  readonly off: boolean | number | string;
  /** What turning it on does to a deployed environment, as a sentence of at most 70 characters. */
  readonly effect: string;
}

/** The protections, by their stack file keys. */
export const DEFAULT_PROTECTIONS = {
  "account.permissionsBoundaryArn": {
    off: NO_BOUNDARY,
    effect: "Limits the environment's roles. Needs bootstrap first.",
  },
  "account.podBoundaryArn": {
    off: NO_BOUNDARY,
    effect: "Pods lose what account.podPermissions lacks. Needs bootstrap first.",
  },
  "network.defaultDeny": { off: false, effect: "Cuts off pods without a network policy. Run verify first." },
  "kubernetes.adminKubeconfigHours": { off: TALOS_KUBECONFIG_HOURS, effect: "Replaces the control plane nodes." },
  "logs.auditWrites": { off: false, effect: "Replaces the control plane nodes." },
  "logs.talosHandshakes": { off: false, effect: "Replaces all nodes." },
  "logs.admissionAlarm": { off: false, effect: "Adds an alarm. May need bootstrap first." },
  "logs.privilegeAlarms": { off: false, effect: "Restarts the log forwarder. May need bootstrap first." },
  "logs.trail.signInAlarms": { off: false, effect: "Replaces the rule in us-east-1. May need bootstrap first." },
  "protection.namedWriters": { off: false, effect: "Only deploy roles can write the state. Needs bootstrap first." },
  "protection.functionBoundRoles": {
    off: false,
    effect: "If AWS denies the functions too, provisioning and backups stop.",
  },
} as const satisfies Readonly<Record<string, DefaultProtection>>;

export type DefaultProtectionKey = keyof typeof DEFAULT_PROTECTIONS;
export const DEFAULT_PROTECTION_KEYS = Object.keys(DEFAULT_PROTECTIONS) as readonly DefaultProtectionKey[];

/** Returns whether the environment has what the alarms of `logs.trail.signInAlarms` need. */
export function canHaveSignInAlarms(config: ValidConfigSections): boolean {
  const hasParts = ["trail", "metric-alarms"].every((part) => isAddOnOrOptionalPartEnabled(config, part));
  return config.logs?.trail?.mode === "own" && hasParts;
}

/** Returns the keys of the protections that the stack file turns off. */
export function listDisabledProtections(config: StackConfig): readonly DefaultProtectionKey[] {
  return DEFAULT_PROTECTION_KEYS.filter((key) => {
    const { off } = DEFAULT_PROTECTIONS[key];
    // A validated configuration has undefined in place of `none`.
    return getAtDottedPath(config, key) === (off === NO_BOUNDARY ? undefined : off);
  });
}
