/** Chooses the key that decrypts an etcd snapshot: the user's age identity, or the KMS key of the backups. */
import type { StackConfig } from "../../config/schema/schema";
import { createKmsSnapshotKey } from "../../operations/backup/kms-snapshot-key";
import { type AgeDecrypter, AgeError, createAgeDecrypter } from "../../pki/age";
import type { AgeKeySource } from "../../pki/age-stream";
import { readAgeIdentities } from "../lib/bundle-file";
import { ExpectedError } from "../lib/exit";
import { formatFileNameOrStdin } from "../lib/input-text";
import { createInputFileError } from "../lib/private-input";
import { printNotice } from "../lib/terminal";

export interface SnapshotKeyOptions {
  readonly identity?: string;
  /**
   * Whether KMS decrypts a snapshot that `identity` doesn't. `rebuild` needs that, because it accepts any new identity
   * for the files that it saves.
   */
  readonly fallsBackToKms?: true;
  readonly from?: string;
  readonly profile?: string;
}

/** The snapshot that a key is needed for. */
export interface EncryptedSnapshot {
  /** The snapshot's name in messages. */
  readonly name: string;
  /** Returns the environment that took the snapshot. It is called only if KMS is asked. */
  loadOwner(): StackConfig;
  listRecipients(): readonly string[];
}

/** Calls `work` with the key for a snapshot. It calls it again with the KMS key if it falls back to that. */
export async function withSnapshotKey<T>(
  { identity, fallsBackToKms, from, profile }: SnapshotKeyOptions,
  { name, loadOwner, listRecipients }: EncryptedSnapshot,
  work: (key: AgeKeySource) => Promise<T>,
): Promise<T> {
  const useKms = (): Promise<T> =>
    // Only the owner's deploy role may use the key. Without `--from`, that is the command's own caller, and `--profile`
    // is for the bucket or the volumes.
    work(createKmsSnapshotKey(loadOwner, from === undefined ? undefined : profile)).catch((error: unknown) => {
      if (!isWrongKeyError(error)) throw error;
      throw new ExpectedError(`${name}: is encrypted, but not for a KMS key`, {
        next: "add --identity FILE with the age identity (private key) that decrypts it",
      });
    });
  if (identity === undefined) return await useKms();
  return await withAgeDecrypter(identity, listRecipients, (decrypter) =>
    work(decrypter).catch((error: unknown) => {
      if (!fallsBackToKms || !isWrongKeyError(error)) throw error;
      printNotice(
        `${formatFileNameOrStdin(identity)} does not decrypt ${name}, so KMS is asked. If you have lost the right identity, replace backups.recipients afterwards.`,
      );
      return useKms();
    }),
  );
}

/**
 * Calls `work` with a decrypter for the age identities in `file`. If decryption fails, the error names the file and the
 * recipients that the data is encrypted to.
 */
export async function withAgeDecrypter<T>(
  file: string,
  listRecipients: () => readonly string[],
  work: (decrypter: AgeDecrypter) => Promise<T>,
): Promise<T> {
  const { identities, warnings } = await readAgeIdentities(file);
  for (const warning of warnings) printNotice(warning);
  try {
    return await work(createAgeDecrypter(identities));
  } catch (error) {
    if (!isWrongKeyError(error)) throw error;
    const recipients = listRecipients().join(", ");
    throw createInputFileError(file, error.message, recipients === "" ? error.fix : `${error.fix}: ${recipients}`);
  }
}

function isWrongKeyError(error: unknown): error is AgeError {
  return error instanceof AgeError && error.about === "identity";
}
