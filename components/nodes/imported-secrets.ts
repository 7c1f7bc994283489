import * as pulumi from "@pulumi/pulumi";
import { AgeError, decryptWith, isAgeFile } from "../../pki/age";
import { retireAccepted, type SecretsBundle } from "../../pki/bundle";
import type { BundleProblem } from "../../pki/bundle-problem";
import { readBundle } from "../../pki/bundle-yaml";
import { PalisadeError } from "../palisade-error";

export interface ImportedBundle {
  /** The content of talosctl's secrets.yaml, as plain text or encrypted with age. */
  readonly text: pulumi.Output<string>;
  /** The age identity (private key) that decrypts the file, if it is encrypted. */
  readonly identity?: pulumi.Output<string>;
  /** The time against which the validity of certificates is checked. */
  readonly now: Date;
}

/**
 * Decrypts and validates the Talos secrets bundle of an existing cluster. An invalid bundle fails with a list of all
 * its problems, which name the faulty part but never quote its value.
 */
export function importedSecrets(
  { text, identity, now }: ImportedBundle,
  mayBeExpired = false,
): pulumi.Output<SecretsBundle> {
  return pulumi.secret(
    pulumi.all([text, identity ?? pulumi.output("")]).apply(async ([file, key]) => {
      const yaml = await plainText(file, key);
      const bundle = await checkBundle("secretsBundle", readBundle(yaml, now, mayBeExpired));
      return retireAccepted(bundle);
    }),
  );
}

/**
 * Returns a parsed secrets bundle and logs its warnings, or throws an error that lists its problems. `key` is the stack
 * file key that the messages name.
 */
export async function checkBundle(key: string, read: ReturnType<typeof readBundle>): Promise<SecretsBundle> {
  if ("bundle" in read) {
    for (const warning of read.warnings) await pulumi.log.warn(`palisade:${key}: ${line(warning)}`);
    return read.bundle;
  }
  throw refusal([`palisade:${key} has problems:`, ...read.problems.map((one) => `  ${line(one)}`)].join("\n"));
}

function line({ path, message, got, fix }: BundleProblem): string {
  return `${path} ${message}${got === undefined ? "" : `, got ${got}`}; ${fix}`;
}

async function plainText(file: string, identity: string): Promise<string> {
  const bytes = Buffer.from(file, "utf8");
  if (!isAgeFile(bytes)) return file;
  try {
    return await decryptWith(bytes, identity);
  } catch (error) {
    if (!(error instanceof AgeError)) throw error;
    const key = error.about === "identity" ? "palisade:secretsBundleIdentity" : "palisade:secretsBundle";
    throw refusal(`${key}: ${error.message}; ${error.fix}`);
  }
}

/**
 * Creates an error that fails the run with exactly this message. The message is read-only, because the Pulumi SDK would
 * otherwise prefix it with the names of all properties that the error passes through, a dozen of them.
 */
export function refusal(message: string): pulumi.RunError {
  const error = new PalisadeError(message);
  return Object.defineProperty(error, "message", { get: () => message, set: () => {} });
}
