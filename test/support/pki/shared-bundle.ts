import type { SecretsBundle } from "../../../pki/bundle";
import { cachePerJestRun } from "../setup/run-cache";

/**
 * Returns a valid secrets bundle for tests that accept any. It is cached for each Jest run, because generating its
 * RSA key takes a second.
 */
export async function getCachedSecretsBundle(created?: Date): Promise<SecretsBundle> {
  // The real module is loaded, because a test may have mocked it with this function.
  const { generateSecretsBundle } =
    jest.requireActual<typeof import("../../../pki/new-bundle")>("../../../pki/new-bundle");
  // The cache key has the exact time. Otherwise a test would get the dates of whichever file ran before.
  return await cachePerJestRun(`bundle of ${created?.toISOString() ?? "now"}`, () =>
    generateSecretsBundle(created ?? new Date()),
  );
}
