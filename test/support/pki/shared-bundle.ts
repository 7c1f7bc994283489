import type { SecretsBundle } from "../../../pki/bundle";
import { onceAWorker } from "../setup/once-a-worker";

/** A new and valid bundle for tests that need any: finding its RSA key takes a second. */
export async function sharedBundle(created?: Date): Promise<SecretsBundle> {
  // The real one, where a test has this in its place.
  const { newBundle } = jest.requireActual<typeof import("../../../pki/new-bundle")>("../../../pki/new-bundle");
  // The key is the exact time, or a test would get the dates of whichever file its worker ran before.
  return await onceAWorker(`bundle of ${created?.toISOString() ?? "now"}`, () => newBundle(created ?? new Date()));
}
