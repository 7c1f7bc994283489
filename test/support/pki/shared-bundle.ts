import type { SecretsBundle } from "../../../pki/bundle";
import { onceAWorker } from "../setup/once-a-worker";

/** A new and valid bundle for tests that need any: finding its RSA key takes a second. */
export async function sharedBundle(created = new Date()): Promise<SecretsBundle> {
  // The real one, where a test has this in its place.
  const { newBundle } = jest.requireActual<typeof import("../../../pki/new-bundle")>("../../../pki/new-bundle");
  return await onceAWorker(`bundle of ${created.getFullYear()}`, () => newBundle(created));
}
