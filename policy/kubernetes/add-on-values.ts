/** Palisade's charts are reviewed with Palisade's values. This rule checks the values that a stack file adds. */
import { type Check, fail, inconclusive, type Judgement, judged, stackRule } from "../rule";
import { spellDocs } from "../spelling";
import { environmentOf, policyFactsOf } from "../stack/environment";
import type { ResourceView, StackView } from "../stack/stack";
import { at, isObject, parseJson, type Value } from "../stack/value";
import { computeDigest } from "./helm-digest";
import { findReviewedChart, REVIEWED_CHARTS } from "./reviewed-charts";

type Path = readonly string[];

/** What is known to be affected, by a pattern for the dotted path. */
const EFFECTS: readonly (readonly [path: RegExp, effect: string])[] = [
  [/securityContext|^host(?:Network|PID)|\.host(?:Network|PID)/i, "changes the privileges of its pods"],
  [/nodeSelector|tolerations|affinity/i, "changes which nodes run its pods"],
  [/^policy(?:EnforcementMode|AuditMode)/, "changes whether network policies are enforced"],
  [/^customRules|^falco\.(?:rules|priority)/, "changes what Falco reports"],
  [/resources\.|replica/i, "must be a number above 0, or a quantity"],
];

export const addOnValues = stackRule({
  id: "K8S-10",
  name: "add-on-values-must-be-reviewed",
  since: "0.2.0",
  statement: "Helm values that the stack file gives an add-on only tune it, or were reviewed and accepted by digest",
  severity: "high",
  remediation: `Remove the value from palisade:addOns or palisade:pins. Or review what it changes, and suppress the finding with its digest (${spellDocs("docs/guides/add-ons.md#helm-values")}).`,
  judge: (stack) => [
    ...stack.ofType("kubernetes:helm.sh/v3:Release").flatMap(judgeRelease),
    ...evaluateOtherPins(stack),
  ],
});

function judgeRelease(release: ResourceView): readonly Judgement[] {
  const chart = findReviewedChart(release);
  if (chart === undefined) return [];
  const text = at(release.props, "values", "global", "palisadeOverrides") ?? "{}";
  const overrides = typeof text === "string" ? parseJson(text) : undefined;
  if (overrides === undefined) return judged(release.urn, [inconclusive("its values are not known")]);
  const file = String(release.props["chart"]);
  const unreviewed = listLeaves(overrides).filter(([path, value]) => !isTuning(chart, path, value));
  return judged(release.urn, [
    ...(file.includes(String(REVIEWED_CHARTS[chart]?.digest)) ? [] : [reportPin(`pins.charts[${chart}]`, file)]),
    ...unreviewed.map(([path, value]): Check => {
      const dotted = path.join(".");
      const effect = EFFECTS.find(([pattern]) => pattern.test(dotted))?.[1] ?? "was not part of the chart's review";
      // With the chart, because another version may read the value differently.
      const digest = computeDigest([release.props["chart"] ?? null, path, value]);
      const key = `addOns.${String(release.props["name"])}.values.${dotted}`;
      return { ...fail(`${key} ${effect} (digest: ${digest})`), digest };
    }),
  ]);
}

/** `key`: where the stack file has the override. */
function reportPin(key: string, pin: string): Check {
  const digest = computeDigest([pin]);
  return { ...fail(`${key} overrides a reviewed pin (digest: ${digest})`), digest };
}

/** Images and etcd's archive are also used outside of Helm releases. */
function evaluateOtherPins(stack: StackView): readonly Judgement[] {
  const checks = Object.entries(policyFactsOf(stack).pins ?? {}).map(([key, pin]) => reportPin(key, pin));
  return checks.length === 0 ? [] : judged(environmentOf(stack)?.urn ?? "", checks);
}

function listLeaves(value: Value, path: Path = []): readonly (readonly [Path, Value])[] {
  if (!isObject(value)) return [[path, value]];
  return Object.entries(value).flatMap(([name, child]) => listLeaves(child, [...path, name]));
}

/** Only one word: charts paste values into YAML, where a line break or a template could add any field. */
function isTuning(chart: string, path: Path, value: Value): boolean {
  const name = path.join(".").replace(/(?<=resources)\.(?:requests|limits)\.(?:cpu|memory|ephemeral-storage)$/, "");
  if (REVIEWED_CHARTS[chart]?.tuningValues.includes(name) !== true || typeof value === "object") return false;
  const text = String(value);
  const isAmount = /resources$|replica/i.test(name);
  return /^[\w.,-]+$/.test(text) && (!isAmount || Number.parseFloat(text) > 0);
}
