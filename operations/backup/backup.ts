/**
 * Writes one etcd backup to S3: the snapshot, the secrets bundle, the signature, and last the manifest. No unencrypted
 * data is written to a disk.
 */
import { createHash, randomBytes } from "node:crypto";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { type Bytes, encryptedStream, type KeyService } from "../../pki/age-stream";
import { signManifest } from "../../pki/backup-signature";
import { retireAccepted, type SecretsBundle } from "../../pki/bundle";
import { renderBundle } from "../../pki/bundle-yaml";
import { spellCommand } from "../../policy/spelling";
import type { Log } from "../log";
import { clusterKey } from "../reconcile/cluster-identity";
import { StepError } from "../step-error";
import { reasonOf } from "../talos/client";
import { SnapshotCheck } from "./snapshot-check";
import type { BackupName, BackupStore, Manifest } from "./store";

/** The settings, keys and clients that `saveBackup` needs. */
export interface BackupWork {
  readonly about: Pick<Manifest, "environment" | "talos" | "kubernetes">;
  readonly bundle: SecretsBundle;
  readonly recipients: readonly string[];
  readonly secretsRecipients: readonly string[];
  /** The trusted signers from `backups.signers`. The list is empty if that key is not set. */
  readonly signers: readonly string[];
  /** The addresses of the control plane nodes, which are tried in turn until one returns a complete snapshot. */
  readonly controlPlanes: readonly string[];
  /**
   * Returns the applied Raft index of the etcd member at this address. Rejects if that member should not be backed up.
   */
  readonly raftIndexOf: (address: string) => Promise<number>;
  /** Streams an etcd snapshot from the node at this address. */
  readonly snapshotOf: (address: string) => Bytes;
  /** An additional key for which the snapshot is encrypted, so that the restore test can decrypt it. */
  readonly testKey: KeyService;
  readonly store: BackupStore;
  readonly log: Log;
}

/** A backup that was just written, with the size of its snapshot and the key that signed it. */
export interface SavedBackup extends BackupName {
  readonly bytes: number;
  readonly signer: string;
}

/**
 * Takes an etcd snapshot, and writes it to the bucket as an encrypted and signed backup. Throws a `StepError` if that
 * fails.
 */
export async function saveBackup(work: BackupWork, now: Date): Promise<SavedBackup> {
  const { store, log, bundle } = work;
  const backup = await nameOf(store, now);
  const { bytes, sha256, raftIndex } = await saveSnapshot(work, backup);
  log({ step: "secrets", what: "begins" });
  const secrets = await buffer(
    encryptedStream(new Blob([renderBundle(retireAccepted(bundle))]).stream(), work.secretsRecipients),
  );
  await store.write(backup, "secrets", Readable.from(secrets));
  const manifest: Manifest = {
    version: 2,
    id: backup.id,
    ...work.about,
    cluster: clusterKey(bundle.cluster.id),
    snapshot: { bytes, raftIndex, sha256, recipients: [...work.recipients] },
    secrets: { sha256: createHash("sha256").update(secrets).digest("hex"), recipients: [...work.secretsRecipients] },
  };
  log({ step: "manifest", what: "begins" });
  const text = JSON.stringify(manifest, null, 2);
  const { signer, signature } = signManifest(text, bundle);
  await store.write(backup, "signature", JSON.stringify({ signer, signature }));
  await store.write(backup, "manifest", text);
  log({ step: "manifest", what: "done", ...backup, bytes, signer });
  // The backup is already stored at this point. Failing raises the backup alarm, so that a wrong key in
  // `backups.signers` is found before a restore depends on it.
  if (work.signers.length > 0 && !work.signers.includes(signer)) {
    throw new StepError(
      "manifest",
      undefined,
      `${backup.id} is saved, but backups.signers lacks the cluster's key, so a restore would reject it`,
      `add ${signer}, and run ${spellCommand("up")}`,
    );
  }
  return { ...backup, bytes, signer };
}

/** Returns the ID and generation of a new backup. The first complete backup of a month is the monthly backup. */
async function nameOf(store: BackupStore, now: Date): Promise<BackupName> {
  const time = now.toISOString().replaceAll(/[-:]|\.\d+/g, "");
  const month = time.slice(0, 6);
  const hasMonthly = (await store.list("monthly")).some(({ id, isWhole }) => isWhole && id.startsWith(month));
  return { id: `${time}-${randomBytes(2).toString("hex")}`, generation: hasMonthly ? "recent" : "monthly" };
}

/** Uploads the encrypted snapshot of the first control plane node that returns a complete one. */
async function saveSnapshot(work: BackupWork, backup: BackupName): Promise<Omit<Manifest["snapshot"], "recipients">> {
  const reasons: string[] = [];
  for (const node of work.controlPlanes) {
    work.log({ step: "snapshot", node, what: "begins" });
    const check = new SnapshotCheck();
    try {
      const raftIndex = await work.raftIndexOf(node);
      const encrypted = encryptedStream(check.of(work.snapshotOf(node)), work.recipients, work.testKey);
      await work.store.write(backup, "snapshot", encrypted);
      return { bytes: check.bytes, sha256: check.sha256, raftIndex };
    } catch (error) {
      // A `StepError` reports a failure of AWS, which would recur with another control plane node.
      if (error instanceof StepError) throw error;
      work.log({ step: "snapshot", node, what: "failed", reason: reasonOf(error) });
      reasons.push(`${node}: ${reasonOf(error)}`);
    }
  }
  throw new StepError(
    "snapshot",
    undefined,
    `no control plane node returned a complete snapshot (${reasons.join("; ")})`,
    `check etcd with ${spellCommand("reconcile --look")}`,
  );
}
