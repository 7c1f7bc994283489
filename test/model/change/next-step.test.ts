import { contractOf } from "../../../config/schema/contracts";
import { listRejections } from "../../../model/change/compare";
import { chooseStep, listAvailable, type Versions } from "../../../model/change/next-step";
import { minorOf } from "../../../model/control-plane/cluster-target";

function listSteps(from: Versions, available = listAvailable()): readonly Versions[] {
  const next = chooseStep(from, available);
  return next.talos === from.talos && next.kubernetes === from.kubernetes ? [] : [next, ...listSteps(next, available)];
}

const toSettings = ({ talos, kubernetes }: Versions) => ({
  settings: { "talos.version": talos, "kubernetes.version": kubernetes },
});

test.each([31, 32, 33, 34, 35, 36])("every step from Kubernetes 1.%i is one that Talos and up accept", (minor) => {
  let before: Versions = { talos: "v1.13.0", kubernetes: `1.${minor}.0` };
  for (const step of listSteps(before)) {
    expect(listRejections(toSettings(before), toSettings(step))).toEqual([]);
    // Nodes of both sides run together during a step.
    for (const range of [before, step].map(({ talos }) => contractOf(talos)?.kubernetes)) {
      for (const { kubernetes } of [before, step]) {
        expect(minorOf(kubernetes)).toBeGreaterThanOrEqual(range?.lowest ?? Infinity);
        expect(minorOf(kubernetes)).toBeLessThanOrEqual(range?.highest ?? 0);
      }
    }
    before = step;
  }
  expect(before).toEqual({ talos: listAvailable().talos.at(-1), kubernetes: listAvailable().kubernetes.at(-1) });
});

test("patch releases come last, together, and never go back", () => {
  const available = { talos: listAvailable(["v1.14.10", "v1.14.9"]).talos, kubernetes: ["1.37.4"] };
  expect(listSteps({ talos: "v1.14.1", kubernetes: "1.37.0" }, available)).toEqual([
    { talos: "v1.14.10", kubernetes: "1.37.4" },
  ]);
  expect(listSteps({ talos: "v1.14.11", kubernetes: "1.37.10" }, available)).toEqual([]);
});
