import { ADD_ON_CHARTS, ADD_ONS } from "../../../model/add-ons/catalog";
import { CILIUM_ADD_ON } from "../../../model/add-ons/cilium";
import { listHelmReleases, planAddOns } from "../../../model/add-ons/plan";
import { getLocalChartPath } from "../../../model/add-ons/release";
import { planNetwork } from "../../../model/network/network";
import { kubernetesObjectsEvaluablePolicy } from "../../../policy/kubernetes/object-evaluation";
import { REVIEWED_CHARTS } from "../../../policy/kubernetes/reviewed-charts";
import { isFromAllowedImageSource } from "../../../policy/stack/image-references";
import { createStackConfig } from "../../support/model/stack-config";
import { createResource, getPolicyReport, PASSED_REPORT, toUndecidedReport } from "../../support/policy/fixture";

const config = createStackConfig();
const releases = listHelmReleases(planAddOns(config, planNetwork(config)));
const RELEASE = "kubernetes:helm.sh/v3:Release";

/** `made`: what the URN says of who made it. */
const release = (name: string, chart: string, made = "palisade:kubernetes:AddOns$") => ({
  ...createResource(RELEASE, name, { chart }),
  urn: `urn:pulumi:test::palisade::${made}${RELEASE}::${name}`,
});

describe("reviewed charts", () => {
  it("are exactly the pinned ones", () => {
    const pinned = ADD_ON_CHARTS.map(({ name, digest }) => [name, expect.objectContaining({ digest })]);
    expect(REVIEWED_CHARTS).toEqual(Object.fromEntries(pinned));
  });

  it("have the tuning values of their add-ons", () => {
    for (const { chart, tuning = {} } of ADD_ONS) {
      if (chart !== undefined) expect(REVIEWED_CHARTS[chart.name]?.tuningValues).toEqual(Object.keys(tuning).sort());
    }
  });

  it.each(releases)("$name passes as an add-on, with images from listed registries", ({ name, chart, images }) => {
    expect(getPolicyReport(kubernetesObjectsEvaluablePolicy, release(name, getLocalChartPath(chart)))).toEqual(
      PASSED_REPORT,
    );
    for (const image of images) expect([image, isFromAllowedImageSource(image, false)]).toEqual([image, true]);
  });

  it("don't include other charts, or those that a team installs with its own values", () => {
    const unseen = toUndecidedReport(
      "cilium: the chart was not checked: its path does not exist; give the path from the folder of Pulumi.yaml (digest: none)",
    );
    expect(getPolicyReport(kubernetesObjectsEvaluablePolicy, release("cilium", "./other.tgz"))).toEqual(unseen);
    const own = getLocalChartPath(CILIUM_ADD_ON.chart).replace("/charts/", "/absent/");
    expect(getPolicyReport(kubernetesObjectsEvaluablePolicy, release("cilium", own, ""))).toEqual(unseen);
  });
});
