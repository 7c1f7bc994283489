import { SUPPORTED_TALOS_CONTRACTS } from "../../config/schema/contracts";
import {
  findSupportedMinorVersion,
  getUpstreamSupportStatus,
  SUPPORTED_MINOR_VERSIONS,
} from "../../config/schema/releases";

test("the table has exactly the versions that a stack file can name", () => {
  expect(SUPPORTED_MINOR_VERSIONS.talos.map(({ minor }) => `1.${minor}`)).toEqual(
    SUPPORTED_TALOS_CONTRACTS.map(({ talos }) => talos),
  );
  const minors = SUPPORTED_TALOS_CONTRACTS.flatMap(({ kubernetes: { lowest, highest } }) =>
    Array.from({ length: highest - lowest + 1 }, (_, index) => lowest + index),
  );
  expect(SUPPORTED_MINOR_VERSIONS.kubernetes.map(({ minor }) => minor)).toEqual([...new Set(minors)]);
});

test.each(["talos", "kubernetes"] as const)("each release of %s belongs to its row", (product) => {
  for (const series of SUPPORTED_MINOR_VERSIONS[product])
    expect(findSupportedMinorVersion(product, series.release)).toBe(series);
});

test.each([
  ["kubernetes", "v1.36.2", "2027-06-28T23:59Z", { hasEnded: false, text: "ends 2027-06-28" }],
  ["kubernetes", "1.36.2", "2027-06-29T00:00Z", { hasEnded: true, text: "ended 2027-06-28" }],
  ["talos", "v1.13.2", "2026-12-31", { hasEnded: false, text: "ends with Talos 1.15, due 2026-12" }],
  ["talos", "v1.13.2", "2027-01-01", { hasEnded: true, text: "ends with Talos 1.15, which was due 2026-12" }],
  ["talos", "v1.130.0", "2027-01-01", undefined],
] as const)("support of %s %s on %s", (product, version, now, expected) => {
  expect(getUpstreamSupportStatus(product, version, new Date(now))).toEqual(expected);
});
