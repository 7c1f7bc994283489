import { findSupportedTalosContract } from "../../../config/schema/contracts";
import { listRejectedChanges } from "../../../model/change/compare";
import {
  chooseNextUpgradeVersions,
  listAvailableReleases,
  type TalosAndKubernetesVersions,
} from "../../../model/change/upgrade-step";
import { getMinorVersion } from "../../../model/control-plane/cluster-target";

function listSteps(
  from: TalosAndKubernetesVersions,
  available = listAvailableReleases(),
): readonly TalosAndKubernetesVersions[] {
  const next = chooseNextUpgradeVersions(from, available);
  return next.talos === from.talos && next.kubernetes === from.kubernetes ? [] : [next, ...listSteps(next, available)];
}

const toSettings = ({ talos, kubernetes }: TalosAndKubernetesVersions) => ({
  settings: { "talos.version": talos, "kubernetes.version": kubernetes },
});

test.each([31, 32, 33, 34, 35, 36])("every step from Kubernetes 1.%i is one that Talos and up accept", (minor) => {
  let before: TalosAndKubernetesVersions = { talos: "v1.13.0", kubernetes: `1.${minor}.0` };
  for (const step of listSteps(before)) {
    expect(listRejectedChanges(toSettings(before), toSettings(step))).toEqual([]);
    // Nodes of both sides run together during a step.
    for (const range of [before, step].map(({ talos }) => findSupportedTalosContract(talos)?.kubernetes)) {
      for (const { kubernetes } of [before, step]) {
        expect(getMinorVersion(kubernetes)).toBeGreaterThanOrEqual(range?.lowest ?? Infinity);
        expect(getMinorVersion(kubernetes)).toBeLessThanOrEqual(range?.highest ?? 0);
      }
    }
    before = step;
  }
  expect(before).toEqual({
    talos: listAvailableReleases().talos.at(-1),
    kubernetes: listAvailableReleases().kubernetes.at(-1),
  });
});

test("patch releases come last, together, and never go back", () => {
  const available = { talos: listAvailableReleases(["v1.14.10", "v1.14.9"]).talos, kubernetes: ["1.37.4"] };
  expect(listSteps({ talos: "v1.14.1", kubernetes: "1.37.0" }, available)).toEqual([
    { talos: "v1.14.10", kubernetes: "1.37.4" },
  ]);
  expect(listSteps({ talos: "v1.14.11", kubernetes: "1.37.10" }, available)).toEqual([]);
});
