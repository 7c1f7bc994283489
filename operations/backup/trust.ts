/**
 * Checks that a backup is authentic, which normally means that its manifest is signed with the cluster's backup signing
 * key.
 */
import { z } from "zod";
import { backupSignatureSchema, parseTrustedSigner, verifyBackupManifest } from "../../pki/backup-signature";
import { StepError } from "../step-error";
import { DamagedError } from "./snapshot-check";
import { type Backup, type BackupManifest, type BackupStore, backupManifestSchema, parseJsonWithSchema } from "./store";

/** The criteria that a backup must meet to count as authentic. */
export interface BackupTrustCriteria {
  readonly environment: string;
  readonly signers: readonly string[];
  /**
   * Whether the user named the trusted signers, in the stack file or with `--signer`. If not, the signer of the oldest
   * signature in the bucket is trusted.
   */
  readonly isPinned: boolean;
  /**
   * The cutoff for unsigned backups, in milliseconds since the epoch. An unsigned backup is accepted only if S3 stored
   * it before this time, or if the user asks for it by its ID.
   */
  readonly unsignedBefore: number;
}

/** Reports that a backup fails the authenticity checks. */
export class UntrustedBackupError extends DamagedError {}
/**
 * Reports that a backup has a valid signature, but from a different key than the oldest signature in the bucket. The
 * user has configured no signer, so Palisade can't tell which of the two keys is the cluster's.
 */
export class BackupSignerMismatchError extends UntrustedBackupError {}

/**
 * How much later the time in a backup's ID may be than the time at which S3 stored the backup. A real backup stays
 * within this limit, because S3 rejects requests from a client whose clock is off by more than 15 minutes.
 */
const CLOCK_SKEW_MS = 15 * 60_000;

/**
 * Determines whose backup signatures are trusted. If the user has named no signers, the signer of the oldest signature
 * in the bucket is trusted. S3 sets each object's timestamp itself, so an attacker who writes to the bucket later can't
 * make a signature look older.
 */
export async function determineTrustedSigners(
  store: BackupStore,
  all: readonly Backup[],
  environment: string,
  pinned: readonly string[],
): Promise<BackupTrustCriteria> {
  if (pinned.length > 0) return { environment, signers: pinned, isPinned: true, unsignedBefore: 0 };
  const signedAt = (backup: Backup | undefined): number => backup?.files.signature?.stored.getTime() ?? Infinity;
  const [first] = all.filter(({ files }) => files.signature).toSorted((a, b) => signedAt(a) - signedAt(b));
  const signature = first && parseJsonWithSchema(backupSignatureSchema, await store.readText(first, "signature"));
  const signers = signature === undefined ? [] : [signature.signer];
  return { environment, signers, isPinned: false, unsignedBefore: signedAt(first) };
}

/**
 * Checks that a backup is authentic, and returns its manifest. Throws a `DamagedError` if it is not.
 *
 * @param isNamed Whether the user asked for this backup by its ID. It may then be unsigned, or from another
 * environment.
 */
export async function authenticateBackup(
  store: BackupStore,
  backup: Backup,
  trust: BackupTrustCriteria,
  isNamed = false,
): Promise<BackupManifest> {
  const { id, taken, stored } = backup;
  if (taken.getTime() > stored.getTime() + CLOCK_SKEW_MS) {
    throw new UntrustedBackupError(
      `the backup may be forged: the time in its ID is later than its upload to S3 at ${stored.toISOString()}`,
    );
  }
  const text = await store.readText(backup, "manifest");
  const version = parseJsonWithSchema(z.object({ version: z.int() }), text)?.version ?? 0;
  // The signature is checked before an unknown format version is rejected. That rejection stops the restore, so a
  // forged manifest could otherwise block restores just by naming a high version.
  if (version > 1) await checkSignature(store, backup, text, trust);
  if (version > 2)
    throw new StepError(
      "download",
      undefined,
      `${id} has backup format ${version}, which this release cannot read`,
      "update Palisade",
    );
  const manifest = parseJsonWithSchema(backupManifestSchema, text);
  if (manifest === undefined) throw new DamagedError("the backup's manifest cannot be read");
  if (manifest.version === 1) {
    if (isNamed || stored.getTime() < trust.unsignedBefore) return manifest;
    throw new UntrustedBackupError(
      `the backup has no signature, so it may be forged; it was uploaded at ${stored.toISOString()}. If your cluster only began signing backups after that, select it with --backup ${id}`,
    );
  }
  if (manifest.id !== id)
    throw new UntrustedBackupError(
      `the backup is a copy of ${manifest.id} under another ID, so the timestamp in its ID is wrong`,
    );
  // A valid signature doesn't prove that the backup is from this environment. An environment that replaces another
  // after the loss of a region has the same signing key as the lost one. So the environment name in the manifest is
  // checked too, unless the user asked for this backup by its ID.
  if (manifest.environment !== trust.environment && !isNamed) {
    throw new UntrustedBackupError(
      `the backup is from the environment ${manifest.environment}, not ${trust.environment}; to use it anyway, select it with --backup`,
    );
  }
  return manifest;
}

/** Checks that the manifest has a valid signature from a signer that was trusted when S3 stored the backup. */
async function checkSignature(
  store: BackupStore,
  backup: Backup,
  text: string,
  trust: BackupTrustCriteria,
): Promise<void> {
  const signature = parseJsonWithSchema(backupSignatureSchema, await store.readText(backup, "signature"));
  if (signature === undefined || !verifyBackupManifest(text, signature)) {
    throw new UntrustedBackupError("the backup's signature is missing, or does not match its manifest");
  }
  const expiryTimes = trust.signers
    .map(parseTrustedSigner)
    .flatMap((trusted) => (trusted?.signer === signature.signer ? trusted.until : []));
  if (expiryTimes.some((expiry) => backup.stored.getTime() <= expiry)) return;
  if (expiryTimes.length > 0)
    throw new UntrustedBackupError(
      `the backup was uploaded after its signing key ${signature.signer} was rotated, so it may be forged`,
    );
  if (trust.isPinned) throw new UntrustedBackupError(`the backup's signer ${signature.signer} is not trusted`);
  throw new BackupSignerMismatchError(
    `the backup may be forged: its signing key is ${signature.signer}, but the key of the bucket's oldest signed backup is ${trust.signers[0] ?? "unreadable"}`,
  );
}

/** A backup with the result of its authenticity check. */
export interface SignatureCheckedBackup extends Backup {
  /**
   * The result of the check, or absent if the backup was not checked. "none" means that the backup is accepted although
   * it is unsigned (format 1).
   */
  readonly signature?: "valid" | "none" | "rejected";
  /** Why the backup was rejected. */
  readonly reason?: string;
}

export function isBackupUnsignedOrValidlySigned({ signature }: SignatureCheckedBackup): boolean {
  return signature === "valid" || signature === "none";
}

/**
 * Checks the authenticity of backups in batches of `count`, newest first, and stops after the first batch that contains
 * an accepted backup. Older backups are left unchecked, because each check takes up to two S3 requests. Returns all
 * backups, including those that were not checked.
 */
export async function checkBackupSignatures(
  store: BackupStore,
  all: readonly Backup[],
  trust: BackupTrustCriteria,
  count: number,
): Promise<readonly SignatureCheckedBackup[]> {
  const check = async (backup: Backup): Promise<SignatureCheckedBackup> => {
    if (!backup.isWhole) return backup;
    try {
      return {
        ...backup,
        signature: (await authenticateBackup(store, backup, trust)).version === 1 ? "none" : "valid",
      };
    } catch (error) {
      if (!(error instanceof DamagedError)) throw error;
      return { ...backup, signature: "rejected", reason: error.message };
    }
  };
  const done: SignatureCheckedBackup[] = [];
  while (done.length < all.length && !done.some(isBackupUnsignedOrValidlySigned)) {
    done.push(...(await Promise.all(all.slice(done.length, done.length + count).map(check))));
  }
  return [...done, ...all.slice(done.length)];
}
