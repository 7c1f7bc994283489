/** Defines the effects that a configuration change has on a running environment. */

import type { SettingChange } from "../../config/schema/change-conditions";
import type { EffectDescription, EffectKind } from "../../config/schema/effects";

/**
 * Describes what a change does to one instance, worker group, load balancer or data store. The action `deferred` means
 * that the resource changes in a later run of `up`.
 */
export interface ResourceAction {
  readonly target: "control-plane" | "workers" | "bastion" | "load-balancer" | "store";
  readonly name: string;
  readonly action: "replaced" | "restarted" | "removed" | "deferred";
}

/** What a reviewer must know about an effect that neither fails nor is known to delete data. */
export type ChangeRisk =
  "changes-data" | "changes-workload" | "cuts-off-users" | "widens-access" | "changes-access" | "reduces-protection";

/** One consequence of a configuration change, such as replaced nodes or deleted data. */
export interface ChangeEffect extends EffectDescription {
  readonly kind: EffectKind;
  /**
   * The changed stack file keys that cause the effect. The list is empty if the cause isn't in the stack file, as after
   * an upgrade of Palisade.
   */
  readonly causes: readonly SettingChange[];
  readonly steps?: readonly ResourceAction[];
  /** The reasons why the gate's headline mentions the effect. */
  readonly risks?: readonly ChangeRisk[];
  /** A clause for the gate's headline, if the words for its risks would not say enough. */
  readonly headline?: string;
  /** True if the effect is the rejection of less storage. The JSON report leaves this field out. */
  readonly isShrinking?: true;
  /**
   * The stack file key whose change is rejected, if the effect is a rejection. A user who wants the change anyway names
   * this key in PALISADE_ACCEPT_CHANGES.
   */
  readonly key?: string;
  /**
   * When `bootstrap` must run, if the effect changes the deploy role's permissions. It is `before-up` if the role both
   * gains and loses permissions. The JSON report leaves this field out.
   */
  readonly timing?: "before-up" | "after-up";
}

/** Joins words as an English list, such as "a, b and c". */
export function joinWithAnd(words: readonly string[]): string {
  return new Intl.ListFormat("en-GB").format(words);
}
