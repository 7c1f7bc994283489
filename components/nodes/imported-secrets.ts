import * as pulumi from "@pulumi/pulumi";
import { AgeError, decryptWith, isAgeFile } from "../../pki/age";
import { retireAccepted, type SecretsBundle } from "../../pki/bundle";
import type { BundleProblem } from "../../pki/bundle-problem";
import { readBundle } from "../../pki/bundle-yaml";
import { PalisadeError } from "../palisade-error";

export interface ImportedBundle {
  /** talosctl's secrets.yaml, as plain text or encrypted with age. */
  readonly text: pulumi.Output<string>;
  /** The age identity, if the file is encrypted. */
  readonly identity?: pulumi.Output<string>;
  /** The time that certificates are checked against. */
  readonly now: Date;
}

/** Reads the secrets bundle of an existing cluster. Rejects with a list of all its problems, which name the part but never its value. */
export function importedSecrets(
  { text, identity, now }: ImportedBundle,
  mayBeExpired = false,
): pulumi.Output<SecretsBundle> {
  return pulumi.secret(
    pulumi
      .all([text, identity ?? pulumi.output("")])
      .apply(async ([file, key]) =>
        retireAccepted(await checkBundle("secretsBundle", readBundle(await plainText(file, key), now, mayBeExpired))),
      ),
  );
}

/** `key`: of the stack file, for the messages. */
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
 * The SDK puts the names of all properties on the way, a dozen of them, in front of an error's message. This keeps the
 * message as it is.
 */
export function refusal(message: string): pulumi.RunError {
  const error = new PalisadeError(message);
  return Object.defineProperty(error, "message", { get: () => message, set: () => {} });
}
