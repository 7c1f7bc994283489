/** Encrypts and decrypts the age file keys of etcd snapshots with the KMS key of the backups. */
import { DecryptCommand, EncryptCommand, KMSClient } from "@aws-sdk/client-kms";
import { RESTORE_TEST_ENCRYPTION_CONTEXT } from "../../model/arns";
import type { AgeKeyWrappingService } from "../../pki/age-stream";
import { callAwsWithErrorContext } from "../aws-call";
import { createClient } from "../aws-client";

/** The type of the KMS key's stanza in the header of a snapshot's age file. */
export const KMS_STANZA_KIND = "palisade-kms";

/**
 * Returns an age recipient that wraps and unwraps file keys with a KMS key. With it, a restore needs no stored age
 * identity, and CloudTrail records each snapshot that is decrypted.
 */
export function createKmsAgeRecipient(alias: string, kms: KMSClient = createClient(KMSClient)): AgeKeyWrappingService {
  const key = { KeyId: alias, EncryptionContext: RESTORE_TEST_ENCRYPTION_CONTEXT };
  const requireBytes = (bytes: Uint8Array | undefined): Uint8Array => {
    if (bytes === undefined)
      throw new Error("KMS returned an empty response when asked to encrypt or decrypt the backup's data key");
    return bytes;
  };
  return {
    kind: KMS_STANZA_KIND,
    wrap: (Plaintext) =>
      callAwsWithErrorContext("snapshot", undefined, "kms:Encrypt", async () =>
        requireBytes((await kms.send(new EncryptCommand({ ...key, Plaintext }))).CiphertextBlob),
      ),
    unwrap: (CiphertextBlob) =>
      callAwsWithErrorContext("restore", undefined, "kms:Decrypt", async () =>
        requireBytes((await kms.send(new DecryptCommand({ ...key, CiphertextBlob }))).Plaintext),
      ),
  };
}
