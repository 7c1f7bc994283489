/** Checks that no transform drops the options `ignoreChanges` and `hooks`, with which Palisade keeps keys and nodes as they are. */
import { type CheckResult, defineResourcePolicy, evaluateEachResource, requireThat } from "../definition";
import { AUTO_SCALING_GROUP, EC2_INSTANCE, LAUNCH_TEMPLATE, NETWORK_INTERFACE, SECRET_VERSION } from "./aws-types";
import type { ResourceView } from "./stack";

/**
 * An entry of `ignoreChanges` that names no input. A node's other entries exist only in a run that holds the node back,
 * which a policy can't recognize. This one is always there, so its absence shows that the list was overwritten.
 */
const HOLD_MARKER = "palisadeHoldMarker";
export type HoldMarker = typeof HOLD_MARKER;

/** The name of the hook that stops a run which would generate a deployed key again. */
export const KEY_GUARD_HOOK = "keep-deployed-keys";
export type KeyGuardHook = typeof KEY_GUARD_HOOK;
/** Matches the keys and tokens of a `TalosSecrets`. Its certificates are left out, because some may be replaced. */
const GUARDED_KEY_URN = /palisade:talos:Secrets\$(?:tls:index\/privateKey|random:index\/\w+):\w+::/;

/** The entry that each type of resource must keep, and the components that give it. */
const REQUIRED_ENTRIES: Readonly<Record<string, { readonly parents: readonly string[]; readonly entry: string }>> = {
  "random:index/randomBytes:RandomBytes": { parents: ["talos:Secrets", "talos:MachineConfigs"], entry: "length" },
  "tls:index/selfSignedCert:SelfSignedCert": { parents: ["talos:Secrets"], entry: "subject" },
  [EC2_INSTANCE]: { parents: ["aws:ControlPlane"], entry: HOLD_MARKER },
  [NETWORK_INTERFACE]: { parents: ["aws:ControlPlane"], entry: HOLD_MARKER },
  [SECRET_VERSION]: { parents: ["talos:NodeSecrets"], entry: HOLD_MARKER },
  [LAUNCH_TEMPLATE]: { parents: ["aws:Workers"], entry: HOLD_MARKER },
  [AUTO_SCALING_GROUP]: { parents: ["aws:Workers"], entry: "desiredCapacity" },
};

export const ignoredChangesKeptPolicy = defineResourcePolicy({
  id: "INF-22",
  name: "transforms-must-keep-ignored-changes",
  statement:
    "No transform drops Palisade's ignoreChanges from a key, a node or a worker group, or the hook that guards a key",
  severity: "high",
  remediation: "Return pulumi.mergeOptions(opts, { ignoreChanges: [...] }) as the transform's opts.",
  types: Object.keys(REQUIRED_ENTRIES),
  check: ({ urn, type, ignoreChanges = [], isDeployed }) => {
    const required = REQUIRED_ENTRIES[type];
    if (!required?.parents.some((parent) => urn.includes(`palisade:${parent}$${type}::`))) return undefined;
    const isKept = ignoreChanges.includes(required.entry) || ignoreChanges.includes("*");
    // A state may be from a release that didn't set the entry, and its options don't apply to the next run.
    if (isDeployed && !isKept) return undefined;
    const got = JSON.stringify(ignoreChanges);
    return [requireThat(isKept, `a transform drops "${required.entry}" from ignoreChanges, got ${got}`)];
  },
  evaluateStack: (stack) => evaluateEachResource(stack.resources, checkKeyGuard),
});

/** It applies only to an offline preview: the pack gets no hooks, and those of a state don't apply to the next run. */
function checkKeyGuard({ urn, beforeCreateHooks, isDeployed }: ResourceView): readonly CheckResult[] | undefined {
  if (beforeCreateHooks === undefined || isDeployed || !GUARDED_KEY_URN.test(urn)) return undefined;
  const got = JSON.stringify(beforeCreateHooks);
  const message = `a transform drops "${KEY_GUARD_HOOK}" from hooks.beforeCreate, got ${got}`;
  const advice = "Return pulumi.mergeOptions(opts, { hooks: {...} }) as the transform's opts.";
  return [requireThat(beforeCreateHooks.includes(KEY_GUARD_HOOK), message, advice)];
}
