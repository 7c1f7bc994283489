/** What a project sees after a release has updated a chart. Here, Falco's chart has one more version in the record. */
import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { compareWithBaseline } from "../../../cli/review/baseline";
import { collectResourceDataForBaselineDiff } from "../../../cli/review/comparison-data";
import { buildGateReport } from "../../../cli/review/report";
import { FALCO_ADD_ON } from "../../../model/add-ons/falco";
import { getLocalChartPath, type PinnedChart } from "../../../model/add-ons/release";
import { addOnValuesReviewedPolicy } from "../../../policy/kubernetes/add-on-values";
import { computeDigest } from "../../../policy/kubernetes/helm-digest";
import { HELM_RELEASE_TYPE } from "../../../policy/kubernetes/helm-render";
import { kubernetesObjectsEvaluablePolicy } from "../../../policy/kubernetes/object-evaluation";
import { type ChartReview, REVIEWED_CHARTS } from "../../../policy/kubernetes/reviewed-charts";
import { parseSuppressions } from "../../../policy/suppressions";
import { describeArchives } from "../../e2e/review/chart-record";
import { createResource, createState } from "../../support/policy/fixture";

const EARLIER = FALCO_ADD_ON.chart;
const NEWER = { ...EARLIER, version: "99.0.0", digest: "a".repeat(64) };
const UNKNOWN = { ...EARLIER, digest: "b".repeat(64) };
const POLICIES = [kubernetesObjectsEvaluablePolicy, addOnValuesReviewedPolicy];
const URN = `urn:pulumi:test::palisade::palisade:kubernetes:AddOns$${HELM_RELEASE_TYPE}::falco`;
const EARLIER_CHART_WARNING = expect.stringContaining("The add-on falco has the chart of an earlier Palisade release");

const recorded = REVIEWED_CHARTS["falco"] as ChartReview;

/** Records a chart, as `UPDATE_GOLDEN=1 npm run test:charts` does. */
function record(chart: PinnedChart): void {
  const review = REVIEWED_CHARTS["falco"];
  Object.assign(REVIEWED_CHARTS, { falco: { ...review, ...describeArchives(chart, review) } });
}

beforeEach(() => record(NEWER));
afterEach(() => Object.assign(REVIEWED_CHARTS, { falco: recorded }));

function createRelease(chart: PinnedChart, team?: string, isPinned = false): UntypedStateResource {
  const global = {
    ...(team !== undefined && { palisadeOverrides: JSON.stringify({ podLabels: { team } }) }),
    ...(isPinned && { palisadePins: { chart: chart.name } }),
  };
  const inputs = { name: "falco", chart: getLocalChartPath(chart), values: { global } };
  return { ...createResource(HELM_RELEASE_TYPE, "falco", inputs), urn: URN };
}

function evaluate(release: UntypedStateResource, ...digests: readonly string[]) {
  const common = { id: "K8S-10", urn: URN, reason: "the platform team has read it", owner: "platform" };
  const entries = digests.map((digest) => ({ ...common, created: "2026-12-01", expires: "2027-02-28", digest }));
  const suppressions = parseSuppressions(JSON.stringify({ suppressions: entries }), POLICIES, "2026-12-02");
  return evaluatePoliciesOnState(createState(release), POLICIES, suppressions);
}

/** Returns the digest that releases print for the label `team: platform` while they pin a chart. */
function computeLabelDigest(chart: PinnedChart): string {
  return computeDigest([getLocalChartPath(chart), ["podLabels", "team"], "platform"]);
}

it("keeps each earlier archive in the record, once", () => {
  record(NEWER);
  expect(REVIEWED_CHARTS["falco"]?.archives).toEqual([...recorded.archives, getLocalChartPath(NEWER)]);
});

describe("a deployed chart", () => {
  it("passes without a warning if it is the pinned one", () => {
    expect(evaluate(createRelease(NEWER))).toMatchObject({ passed: true, warnings: [] });
  });

  it.each([
    ["an earlier release pinned it", createRelease(EARLIER)],
    [
      "pins.charts gives its mirror, and no version",
      createRelease({ ...NEWER, digest: EARLIER.digest }, undefined, true),
    ],
  ])("passes with a warning if %s", (_, release) => {
    expect(evaluate(release)).toMatchObject({ passed: true, warnings: [EARLIER_CHART_WARNING] });
  });

  it.each([
    [false, "the chart was not checked"],
    [true, "pins.charts[falco] replaces the version that Palisade has reviewed"],
  ])("fails if no release pinned it (in pins.charts: %s)", (isPinned, message) => {
    expect(evaluate(createRelease(UNKNOWN, undefined, isPinned))).toMatchObject({
      passed: false,
      findings: [{ message: expect.stringContaining(message) }],
    });
  });
});

describe("a Helm value that was accepted for the earlier chart", () => {
  const [accepted, current] = [computeLabelDigest(EARLIER), computeLabelDigest(NEWER)];

  it("stays accepted, with a warning that has the new digest", () => {
    const warning = expect.stringMatching(`addOns.falco.values.podLabels.team .* write digest: ${current}$`);
    expect(evaluate(createRelease(NEWER, "platform"), accepted)).toMatchObject({ passed: true, warnings: [warning] });
    expect(evaluate(createRelease(NEWER, "platform"), current)).toMatchObject({ passed: true, warnings: [] });
  });

  it.each([accepted, current])("passes with %s in an environment that still has the earlier chart", (digest) => {
    expect(evaluate(createRelease(EARLIER, "platform"), digest).passed).toBe(true);
  });

  it("fails with another content", () => {
    expect(evaluate(createRelease(NEWER, "shop"), accepted).passed).toBe(false);
  });

  it.each([accepted, current])("fails with %s for a chart that no release pinned", (digest) => {
    const pin = computeDigest([getLocalChartPath(UNKNOWN)]);
    expect(evaluate(createRelease(UNKNOWN, "platform", true), pin, digest).passed).toBe(false);
  });

  it("is no worse in the pull request that upgrades Palisade", () => {
    const report = (chart: PinnedChart) => {
      record(chart);
      const release = createRelease(chart, "platform");
      const state = createState(release);
      const data = collectResourceDataForBaselineDiff(state, "kept");
      return buildGateReport("test", "Pulumi.test.yaml", state, evaluate(release, accepted), data);
    };
    const baseline = JSON.parse(JSON.stringify({ ...report(EARLIER), configuration: { settings: {} } }));
    expect(compareWithBaseline(report(NEWER), baseline)).toMatchObject({
      fresh: [],
      worsened: [],
    });
  });
});

it("keeps accepting a project's own archive, whose path has Palisade's version if pins.charts gives none", () => {
  const digests = [computeDigest([getLocalChartPath(UNKNOWN)]), computeLabelDigest(UNKNOWN)];
  const release = createRelease({ ...UNKNOWN, version: NEWER.version }, "platform", true);
  expect(evaluate(release, ...digests).passed).toBe(true);
});
