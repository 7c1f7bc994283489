/**
 * Seeds every property test, so that a run can be repeated. PALISADE_SEED=1 or another seed tries other values, and
 * PALISADE_RUNS=20 tries 20 times as many. The seed is set here so that no test file can forget it. fast-check is
 * loaded only where a test imports it.
 */
import type { IRawProperty, Parameters } from "fast-check";

type FastCheck = typeof import("fast-check");

jest.mock("fast-check", () => {
  const library = jest.requireActual<FastCheck>("fast-check");
  const { assert, configureGlobal } = library.default;
  configureGlobal({ seed: Number(process.env["PALISADE_SEED"] ?? 20_261_222) });
  const times = Number(process.env["PALISADE_RUNS"] ?? 1);
  const assertMore = (property: IRawProperty<unknown>, options: Parameters<unknown> = {}) =>
    assert(property, { ...options, numRuns: (options.numRuns ?? 100) * times });
  return { ...library, __esModule: true, default: { ...library.default, assert: assertMore } };
});
