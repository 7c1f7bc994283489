/** What a change of the configuration does to a running environment. */

/** A key's value. `null`: not set. */
export type Setting = null | boolean | number | string | readonly Setting[] | { readonly [key: string]: Setting };

/** By key, such as "network.vpcCidr" or "workers[general].max". The value of a missing key is unknown. */
export type Settings = Readonly<Record<string, Setting>>;

export interface SettingChange {
  readonly key: string;
  readonly before: Setting;
  readonly after: Setting;
}

/** In the words of the configuration reference. */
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

/** What happens to a machine, a load balancer or a data store. `deferred`: a later run replaces it. */
export interface Step {
  readonly target: "control-plane" | "workers" | "bastion" | "load-balancer" | "store";
  readonly name: string;
  readonly action: "replaced" | "restarted" | "removed" | "deferred";
}

export interface Effect {
  readonly kind: EffectKind;
  /** Empty if no key changes, as after an upgrade of Palisade. */
  readonly causes: readonly SettingChange[];
  /** Continues a sentence whose subject is the change: "replaces the bastion". Plain text. */
  readonly text: string;
  readonly steps?: readonly Step[];
  /** Of a rejection: the key by which it can be accepted, and the way that works. */
  readonly key?: string;
  readonly fix?: string;
}

export function listWords(words: readonly string[]): string {
  return new Intl.ListFormat("en-GB").format(words);
}
