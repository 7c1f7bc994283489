import { DecryptCommand, EncryptCommand, KMSClient } from "@aws-sdk/client-kms";
import { RESTORE_TEST_CONTEXT } from "../../model/arns";
import type { KeyService } from "../../pki/age-stream";
import { asked } from "../aws-call";
import { createClient } from "../aws-client";

/**
 * Returns an age recipient that wraps and unwraps file keys with a KMS key. With it, the restore test needs no stored
 * age identity, and CloudTrail records each snapshot that the test decrypts.
 */
export function kmsKey(alias: string): KeyService {
  const kms = createClient(KMSClient);
  const key = { KeyId: alias, EncryptionContext: RESTORE_TEST_CONTEXT };
  const bytesOf = (bytes: Uint8Array | undefined): Uint8Array => {
    if (bytes === undefined) throw new Error("KMS returned no key");
    return bytes;
  };
  return {
    kind: "palisade-kms",
    wrap: (Plaintext) =>
      asked("snapshot", undefined, "kms:Encrypt", async () =>
        bytesOf((await kms.send(new EncryptCommand({ ...key, Plaintext }))).CiphertextBlob),
      ),
    unwrap: (CiphertextBlob) =>
      asked("restore", undefined, "kms:Decrypt", async () =>
        bytesOf((await kms.send(new DecryptCommand({ ...key, CiphertextBlob }))).Plaintext),
      ),
  };
}
