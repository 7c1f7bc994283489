/**
 * Defines the effects that a key's `onChange` can list, which describe what changing the key does to a running
 * environment. The gate, `up` and the configuration reference print them.
 */
import { ALWAYS, type Condition, type SettingChange, type Settings } from "./change";

/** The label of each kind of effect, as the configuration reference prints it. */
export const EFFECT_KINDS = {
  rejected: "cannot be deployed",
  data: "deletes data",
  access: "changes access",
  protection: "reduces protection",
  nodes: "replaces nodes",
  capacity: "removes capacity",
  bootstrap: "needs `bootstrap`",
  "in-place": "in place",
} as const;
export type EffectKind = keyof typeof EFFECT_KINDS;

/**
 * A part of the environment whose changes are detected by comparing plans, because several keys determine it together.
 */
export type Subject = "control-plane" | "single-node" | "workers" | "groups" | "bastion" | "permissions";

/** One effect that changing a stack file key can have on a running environment. */
export interface KeyEffect {
  readonly kind: EffectKind;
  /** The short description of the effect in the configuration reference. */
  readonly summary: string;
  /** The part of the plan that the key influences. If that part changes, the key is named as a cause. */
  readonly subject?: Subject;
  /** Describes the effect of one specific change, or returns undefined if that change doesn't have the effect. */
  readonly describe?: (change: SettingChange, after: Settings) => { text: string; fix?: string } | undefined;
}

/** Creates an effect that reports `text`, and optionally `fix`, for each change that meets `condition`. */
export function declare(kind: EffectKind, text: string, condition = ALWAYS, fix?: string): KeyEffect {
  return {
    kind,
    summary: `${EFFECT_KINDS[kind]} ${condition.label}`.trim(),
    describe: (change, after) => (condition.holds(change, after) ? { text, ...(fix && { fix }) } : undefined),
  };
}

export const access = (text: string, condition = ALWAYS): KeyEffect => declare("access", text, condition);
export const protection = (text: string, condition: Condition): KeyEffect => declare("protection", text, condition);
export const data = (text: string, condition: Condition): KeyEffect => declare("data", text, condition);
export const capacity = (text: string, condition = ALWAYS): KeyEffect => declare("capacity", text, condition);

export const NEW_ENVIRONMENT = "restore the value, or create a new environment";

/**
 * Creates the effects of a key that cannot be changed after the environment is deployed.
 * @param subjects The parts of the plan that the change affects in an environment for which it is accepted anyway.
 */
export function declareFixed(text: string, ...subjects: readonly Subject[]): readonly KeyEffect[] {
  const rejection = declare("rejected", text, ALWAYS, NEW_ENVIRONMENT);
  return [rejection, ...subjects.map((subject) => ({ kind: rejection.kind, summary: rejection.summary, subject }))];
}

export const CONTROL_PLANE: KeyEffect = {
  kind: "nodes",
  subject: "control-plane",
  summary: "replaces control plane nodes",
};
export const WORKERS: KeyEffect = { kind: "nodes", subject: "workers", summary: "replaces workers" };
export const MACHINES: readonly Subject[] = ["control-plane", "workers"];
export const NODES = [CONTROL_PLANE, WORKERS].map((effect) => ({ ...effect, summary: "replaces all nodes" }));
/**
 * Returns a copy of an effect whose summary is reworded as a possibility: "replaces workers" becomes "may replace
 * workers".
 */
export const maybe = (effect: KeyEffect): KeyEffect => ({
  ...effect,
  summary: effect.summary.replace(/^(\w+)s /, "may $1 "),
});
export const MAYBE_NODES = NODES.map(maybe);
export const BASTION: KeyEffect = { kind: "nodes", subject: "bastion", summary: "replaces the bastion" };
export const GROUPS: KeyEffect = { kind: "capacity", subject: "groups", summary: "may terminate workers" };
export const BOOTSTRAP: KeyEffect = { kind: "bootstrap", subject: "permissions", summary: "may need `bootstrap`" };
export const NOT_SINGLE: KeyEffect = {
  kind: "rejected",
  subject: "single-node",
  summary: "cannot be deployed to a single node",
};
/**
 * The effect of a change that may delete protected data. This effect and the load balancer effect below only document a
 * key, because the comparison detects such deletions by the name of the resource.
 */
export const STORES: KeyEffect = { kind: "data", summary: "may delete protected data" };
export const LOAD_BALANCER: KeyEffect = { kind: "capacity", summary: "may delete a protected load balancer" };
/** The empty list of effects, for a key whose change is applied in place. */
export const IN_PLACE: readonly KeyEffect[] = [];
