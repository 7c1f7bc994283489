/** Keeps an isolated environment from moving to a Talos release whose own images its mirrors may lack. */
import { hasKnownTalosImages } from "../images";
import type { ConfigSnapshot } from "./config-snapshot";
import type { ChangeEffect } from "./effect";

export const COMPARE_IMAGES_ADVICE = "add the images of that release's talosctl image k8s-bundle to the mirrors";

/**
 * Returns why an environment shouldn't move from one Talos release to another, or undefined if it can. The text
 * completes a sentence that begins with "The change".
 */
export function describeUnknownImages(networkMode: unknown, before: string, after: string): string | undefined {
  if (networkMode !== "isolated" || before === after || hasKnownTalosImages(after)) return undefined;
  return `needs the etcd, CoreDNS and pause images of Talos ${after}, whose tags Palisade doesn't know. Isolated nodes don't start if the mirrors lack one`;
}

/**
 * Rejects such a change in the gate. `up` deploys it, because it must be able to return to the release of the nodes
 * after an upgrade that stopped halfway.
 */
export function rejectUnknownImages(old: ConfigSnapshot, now: ConfigSnapshot): readonly ChangeEffect[] {
  const key = "talos.version";
  const [before, after] = [old.settings[key], now.settings[key]];
  if (typeof before !== "string" || typeof after !== "string") return [];
  const text = describeUnknownImages(now.settings["network.mode"], before, after);
  if (text === undefined) return [];
  const fix = `update Palisade, or ${COMPARE_IMAGES_ADVICE}, and accept the change in protection.acceptedChanges`;
  return [{ kind: "rejected", key, causes: [{ key, before, after }], text, fix }];
}
