/**
 * Defines the effects that changing a stack file key can have on a running environment, such as replacing nodes. Each
 * key lists its effects in `onChange`. The gate, `up` and the configuration reference print them.
 */
import {
  type ChangeCondition,
  isSettingEmpty,
  listAddedEntries,
  ON_ANY_CHANGE,
  type SettingChange,
  type SettingsByKeyPath,
} from "./change-conditions";

/** The label of each kind of effect, as the configuration reference prints it. */
export const EFFECT_KIND_LABELS = {
  rejected: "cannot be deployed",
  data: "deletes data",
  access: "changes access",
  protection: "reduces protection",
  nodes: "replaces nodes",
  capacity: "removes capacity",
  bootstrap: "needs `bootstrap`",
  "in-place": "in place",
} as const;
export type EffectKind = keyof typeof EFFECT_KIND_LABELS;

/**
 * A part of the environment, such as the workers, that several stack file keys influence. To find out whether the part
 * changes, Palisade compares the old and the new plan, because no single key shows it.
 */
export type AffectedEnvironmentPart =
  "control-plane" | "single-node" | "workers" | "groups" | "bastion" | "permissions";

/** One effect that changing a stack file key can have on a running environment. */
export interface StackFileKeyChangeEffect {
  readonly kind: EffectKind;
  /** The short description of the effect in the configuration reference. */
  readonly summary: string;
  /**
   * The part of the environment that the stack file key influences, such as the workers. If the plan for that part has
   * changed, and this key has changed too, Palisade names the key as a cause of the change.
   */
  readonly subject?: AffectedEnvironmentPart;
  /** Describes the effect of one specific change, or returns undefined if that change doesn't have the effect. */
  readonly describe?: (change: SettingChange, after: SettingsByKeyPath) => EffectDescription | undefined;
}

/** What one specific change does. */
export interface EffectDescription {
  /** The effect in plain text, such as "replaces the bastion". It completes a sentence that begins with "The change". */
  readonly text: string;
  /** The advice on how to make the change in a way that works, if the effect is a rejection. */
  readonly fix?: string;
  /** True if `up` will or may fail. The gate lists such an effect as a warning, and says so in its headline. */
  readonly isWarning?: true;
  /** True if the change applies Kubernetes objects that the gate can't see, so that it promises nothing about them. */
  readonly hasUnseenObjects?: true;
  /** True if the gate's headline leaves out this effect on access or capacity. The JSON report leaves this field out. */
  readonly isRoutine?: true;
  /** The words for the effect in the gate's headline, in place of the general ones for its kind. */
  readonly headline?: string;
}

/** The text of an effect, or a function that returns it for a change and the settings of the new configuration. */
export type EffectText = string | ((change: SettingChange, after: SettingsByKeyPath) => string);

/** Returns the text for a changed list: what its added entries cause, what its dropped entries cause, or both. */
export function describeListChange(added: string, dropped: string): (change: SettingChange) => string {
  return ({ before, after }) =>
    [
      ...(listAddedEntries(before, after).length > 0 ? [added] : []),
      ...(listAddedEntries(after, before).length > 0 ? [dropped] : []),
    ].join("; ");
}

/** Returns the text for a key that a change sets, removes, or gives another value. */
export function describeSetOrRemoved(set: string, removed: string, edited = set): (change: SettingChange) => string {
  return ({ before, after }) => {
    if (isSettingEmpty(after)) return removed;
    return isSettingEmpty(before) ? set : edited;
  };
}

/** Creates an effect that reports `text`, and optionally `fix`, for each change that meets `condition`. */
export function defineStackFileKeyChangeEffect(
  kind: EffectKind,
  text: EffectText,
  condition = ON_ANY_CHANGE,
  fix?: string,
): StackFileKeyChangeEffect {
  return {
    kind,
    summary: `${EFFECT_KIND_LABELS[kind]} ${condition.label}`.trim(),
    describe: (change, after) =>
      condition.isMet(change, after)
        ? { text: typeof text === "string" ? text : text(change, after), ...(fix && { fix }) }
        : undefined,
  };
}

function markEffect(
  effect: StackFileKeyChangeEffect,
  mark: Partial<EffectDescription>,
  applies: (change: SettingChange) => boolean = () => true,
): StackFileKeyChangeEffect {
  return {
    ...effect,
    describe: (change, after) => {
      const description = effect.describe?.(change, after);
      return description && { ...description, ...(applies(change) && mark) };
    },
  };
}

export const mayMakeUpFail = (effect: StackFileKeyChangeEffect): StackFileKeyChangeEffect =>
  markEffect(effect, { isWarning: true });
export const appliesUnseenObjects = (effect: StackFileKeyChangeEffect): StackFileKeyChangeEffect =>
  markEffect(effect, { hasUnseenObjects: true });
export const setHeadline = (effect: StackFileKeyChangeEffect, headline: string): StackFileKeyChangeEffect =>
  markEffect(effect, { headline });
export const markAsRoutine = (effect: StackFileKeyChangeEffect): StackFileKeyChangeEffect =>
  markEffect(effect, { isRoutine: true });
/** Marks an effect as routine if the change only sets the key or extends its list, as for a new application. */
export const markAdditionAsRoutine = (effect: StackFileKeyChangeEffect): StackFileKeyChangeEffect =>
  markEffect(effect, { isRoutine: true }, ({ before, after }) =>
    Array.isArray(before) ? listAddedEntries(after, before).length === 0 : before === null,
  );

export const defineInPlaceEffect = (text: EffectText, condition = ON_ANY_CHANGE): StackFileKeyChangeEffect =>
  defineStackFileKeyChangeEffect("in-place", text, condition);
export const defineAccessChangeEffect = (text: EffectText, condition = ON_ANY_CHANGE): StackFileKeyChangeEffect =>
  defineStackFileKeyChangeEffect("access", text, condition);
export const defineProtectionLossEffect = (text: EffectText, condition: ChangeCondition): StackFileKeyChangeEffect =>
  defineStackFileKeyChangeEffect("protection", text, condition);
export const defineDataLossEffect = (text: EffectText, condition: ChangeCondition): StackFileKeyChangeEffect =>
  defineStackFileKeyChangeEffect("data", text, condition);
export const defineCapacityLossEffect = (text: EffectText, condition = ON_ANY_CHANGE): StackFileKeyChangeEffect =>
  defineStackFileKeyChangeEffect("capacity", text, condition);

export const IMMUTABLE_KEY_ADVICE = "restore the value, or create a new environment";

/**
 * Creates the `onChange` effects for a stack file key that must not change after the environment is deployed. The
 * effects reject any change of the key, with `text` as the message.
 *
 * @param subjects The parts of the environment, such as the workers, that the change affects if the user overrides the
 * rejection.
 */
export function defineImmutableSettingEffects(
  text: string,
  ...subjects: readonly AffectedEnvironmentPart[]
): readonly StackFileKeyChangeEffect[] {
  const rejection = defineStackFileKeyChangeEffect("rejected", text, ON_ANY_CHANGE, IMMUTABLE_KEY_ADVICE);
  return [rejection, ...subjects.map((subject) => ({ kind: rejection.kind, summary: rejection.summary, subject }))];
}

export const REPLACES_CONTROL_PLANE: StackFileKeyChangeEffect = {
  kind: "nodes",
  subject: "control-plane",
  summary: "replaces control plane nodes",
};
export const REPLACES_WORKERS: StackFileKeyChangeEffect = {
  kind: "nodes",
  subject: "workers",
  summary: "replaces workers",
};
export const AFFECTS_CONTROL_PLANE_AND_WORKERS: readonly AffectedEnvironmentPart[] = ["control-plane", "workers"];
export const REPLACES_ALL_NODES = [REPLACES_CONTROL_PLANE, REPLACES_WORKERS].map((effect) => ({
  ...effect,
  summary: "replaces all nodes",
}));
export const MAY_REPLACE_CONTROL_PLANE: StackFileKeyChangeEffect = {
  ...REPLACES_CONTROL_PLANE,
  summary: "may replace control plane nodes",
};
export const MAY_REPLACE_WORKERS: StackFileKeyChangeEffect = { ...REPLACES_WORKERS, summary: "may replace workers" };
export const MAY_REPLACE_ALL_NODES: readonly StackFileKeyChangeEffect[] = REPLACES_ALL_NODES.map((effect) => ({
  ...effect,
  summary: "may replace all nodes",
}));
export const REPLACES_BASTION: StackFileKeyChangeEffect = {
  kind: "nodes",
  subject: "bastion",
  summary: "replaces the bastion",
};
export const MAY_REPLACE_BASTION: StackFileKeyChangeEffect = {
  ...REPLACES_BASTION,
  summary: "may replace the bastion",
};
export const MAY_TERMINATE_WORKERS: StackFileKeyChangeEffect = {
  kind: "capacity",
  subject: "groups",
  summary: "may terminate workers",
};
export const MAY_NEED_BOOTSTRAP_COMMAND: StackFileKeyChangeEffect = {
  kind: "bootstrap",
  subject: "permissions",
  summary: "may need `bootstrap`",
};
export const REJECTED_ON_SINGLE_NODE_CLUSTER: StackFileKeyChangeEffect = {
  kind: "rejected",
  subject: "single-node",
  summary: "cannot be deployed to a single node",
};
/**
 * The effect for a stack file key whose change may delete protected data. Like `MAY_DELETE_LOAD_BALANCER`, this effect
 * only adds a note to the key's documentation, and reports nothing for a specific change. Actual deletions are detected
 * by comparing the resource names of the old and the new plan.
 */
export const MAY_DELETE_PROTECTED_DATA: StackFileKeyChangeEffect = {
  kind: "data",
  summary: "may delete protected data",
};
export const MAY_DELETE_LOAD_BALANCER: StackFileKeyChangeEffect = {
  kind: "capacity",
  summary: "may delete a protected load balancer",
};
/** The empty list of effects, for a key whose change is applied in place. */
export const UPDATES_IN_PLACE: readonly StackFileKeyChangeEffect[] = [];
