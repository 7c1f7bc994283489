/** Identifies the secrets that `pulumi up` can't change. Each is public or has at least 110 random bits, so a digest reveals nothing. */
import { createHash } from "node:crypto";
import type { SecretsBundle } from "./bundle";

/** By their path in talosctl's secrets.yaml. */
type FixedSecrets = Readonly<
  Record<
    | "cluster.id"
    | "secrets.secretboxencryptionsecret"
    | "trustdinfo.token"
    | "certs.etcd"
    | "certs.k8s"
    | "certs.k8saggregator"
    | "certs.k8sserviceaccount",
    unknown
  >
>;

export type KeyDigests = Readonly<Record<string, string>>;

/** Leaves out what isn't text. Line breaks don't count. */
export function digestKeys(secrets: FixedSecrets): KeyDigests {
  const digest = (text: string): string =>
    createHash("sha256").update(text.replace(/\s/g, "")).digest("hex").slice(0, 16);
  return Object.fromEntries(
    Object.entries(secrets).flatMap(([path, text]) => (typeof text === "string" ? [[path, digest(text)]] : [])),
  );
}

/** Returns the paths at which the bundle differs from the cluster. */
export function listChangedKeys(bundle: SecretsBundle, running: KeyDigests): readonly string[] {
  const planned = digestKeys({
    "cluster.id": bundle.cluster.id,
    "secrets.secretboxencryptionsecret": bundle.secretboxEncryptionSecret,
    "certs.etcd": bundle.certs.etcd.crt,
    "certs.k8s": bundle.certs.k8s.crt,
    "trustdinfo.token": bundle.trustdToken,
    "certs.k8saggregator": bundle.certs.k8sAggregator.crt,
    "certs.k8sserviceaccount": bundle.certs.k8sServiceAccount.key,
  });
  return Object.keys(planned).filter((path) => path in running && running[path] !== planned[path]);
}
