import { createHash } from "node:crypto";
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

const KEY_BYTES = 32;

/**
 * Creates a secret of 32 random bytes, and returns it in base64.
 *
 * The secret is the SHA-256 of a `RandomPassword`, because Pulumi's plugin makes the value of a `RandomBytes` its ID,
 * and a state never encrypts IDs. Releases up to 0.7.0 used a `RandomBytes`, and a deployed key must not change. So
 * that resource stays as a marker: `ignoreChanges` keeps a deployed one at 32 bytes, which remain the secret, and a new
 * one has a single byte, which selects the password.
 *
 * A change of the marker, of the password's inputs or of the hash would change the keys of running clusters.
 */
export function createRandomKey(name: string, opts: pulumi.CustomResourceOptions): pulumi.Output<string> {
  const marker = new random.RandomBytes(name, { length: 1 }, { ...opts, ignoreChanges: ["length"] });
  const password = new random.RandomPassword(name, { length: 64, special: false }, opts);
  // With `pulumi.all`, a deployed key would be unknown in the preview that creates the password.
  return marker.base64.apply((stored) =>
    Buffer.from(stored, "base64").length === KEY_BYTES
      ? pulumi.output(stored)
      : password.result.apply((text) => createHash("sha256").update(text).digest("base64")),
  );
}
