/**
 * Summarizes a gate report for a reviewer, with the most important sections first. The pull request comment and the
 * terminal show the same summary.
 */

import type { SettingChange } from "../../config/schema/change-conditions";
import type { EffectKind } from "../../config/schema/effects";
import { joinWithAnd } from "../../model/change/effect";
import { groupByKey } from "../../model/grouping";
import { getResourceNameFromUrn } from "../../model/state";
import { REQUIREMENTS_VERSIONS } from "../../policy/requirements";
import { isFromStackFile } from "../../policy/stack/origin";
import { listBlockingFindings } from "../evaluate/evaluation";
import { describeLookupsSkippedOffline } from "../evaluate/not-evaluated";
import {
  describeSuppressionDuration,
  formatCountWithNoun,
  groupIdenticalFindings,
  sortFindingsBySeverity,
} from "../lib/render/findings";
import { isAboutNeeds } from "../lib/render/needs";
import { type BaselineDifference, describeWeakenedPolicy } from "./baseline";
import {
  describeChangeEffects,
  formatResourceNamesByType,
  formatTruncatedList,
  type MarkupEscaper,
} from "./effect-text";
import type { ChangeImpact } from "./impact";
import { TWO_OWNERS_WARNING } from "./ownership-effects";
import type { GateReport, ReportedFinding } from "./report";

export interface SummarySection {
  readonly title: string;
  readonly lines: readonly string[];
  /** True if the pull request comment shows the section on one line with its title, instead of as a list. */
  readonly isInline?: boolean;
}

export interface GateSummary {
  /** The text that follows a headline such as "prod passed". It begins with a space or a comma, or is empty. */
  readonly remarks: string;
  readonly sections: readonly SummarySection[];
  /** A sentence about what the change is known not to do, such as "No node is replaced." It may be empty. */
  readonly allClear: string;
}

export function summarizeGateReport(
  report: GateReport,
  difference: BaselineDifference | undefined,
  style: MarkupEscaper,
): GateSummary {
  const { assumed } = report.counts;
  const assumedNote =
    assumed === 0 ? "" : ` (${formatCountWithNoun(assumed, "policy", "policies")} assumed of the network, not checked)`;
  const describeUnknown = (values: readonly string[] = []): readonly string[] =>
    values.length === 0 ? [] : describeLookupsSkippedOffline({ ...report.notEvaluated, values }).map(style.text);
  if (difference === undefined) {
    const warned = report.findings.filter(
      ({ deferred, pack, level, suppression }) => (deferred ?? pack) && level === "advisory" && !suppression,
    );
    const sections = [
      { title: "Findings", lines: describeFindings(listBlockingFindings(report), style) },
      { title: "Warnings", lines: [...describeAdvice(warned, style), ...report.warnings.map(style.text)] },
      { title: "Not evaluated", lines: describeUnknown(report.notEvaluated.values) },
    ];
    const remarks = `${assumedNote}, not compared with a baseline: nodes, data, access and ports are unknown`;
    return { remarks, sections: sections.filter(({ lines }) => lines.length > 0), allClear: "" };
  }
  const { fresh, worsened, repeated, advice, impact, warnings } = difference;
  const risks = impact.effects.filter((effect) => "isWarning" in effect);
  const hasSecondOwner = impact.effects.some((effect) => "isSecondOwner" in effect);
  const warned = [
    ...describeChangeEffects(risks, style),
    ...describeAdvice(advice, style),
    // An effect says the same as a new warning about two owners.
    ...warnings.filter((warning) => !(hasSecondOwner && warning.startsWith(TWO_OWNERS_WARNING))).map(style.text),
  ];
  const shown = new Set<SettingChange>();
  const select = (...kinds: readonly EffectKind[]): readonly string[] => {
    const effects = impact.effects.filter((effect) => kinds.includes(effect.kind) && !risks.includes(effect));
    const lines = describeChangeEffects(effects, style, shown);
    for (const cause of effects.flatMap(({ causes }) => causes)) shown.add(cause);
    return lines;
  };
  // If the change cannot be deployed, the sections on nodes, ports, cost and other changes are left out, because they
  // mean little until that is fixed.
  const isDeployable = impact.rejected.length === 0;
  const sections: readonly SummarySection[] = [
    { title: "Cannot be deployed", lines: describeRejections(impact, style) },
    {
      title: "Findings",
      lines: describeFindings([...fresh, ...worsened.filter((entry) => !repeated.includes(entry))], style),
    },
    {
      title: "Suppressed or lowered",
      lines: [...describeSuppressedAndLowered(difference, style), ...advisePin(report, difference, style)],
    },
    { title: "Warnings", lines: warned },
    { title: "Cannot be undone", lines: describeChangeEffects(impact.irreversible, style) },
    { title: "Data", lines: select("data") },
    { title: "Access and protections", lines: select("access", "protection") },
    ...(isDeployable
      ? [
          { title: "Nodes and capacity", lines: select("nodes", "capacity") },
          { title: "Ports opened", lines: impact.opened?.map(style.code) ?? [] },
          { title: "Cost", lines: describeCost(impact, style), isInline: true },
          { title: "Other changes", lines: describeOtherChanges(difference, style) },
        ]
      : []),
    { title: "Not evaluated", lines: describeUnknown(impact.unknown) },
  ];
  return {
    remarks: `${assumedNote}${listRemarks(difference)}`,
    sections: sections.filter(({ lines }) => lines.length > 0),
    allClear: describeAllClear(difference),
  };
}

function listRemarks({ accepted, lowered, packs = [], known, impact }: BaselineDifference): string {
  const suppressions = new Set(accepted.map(({ suppression }) => JSON.stringify(suppression))).size;
  const counts: readonly (readonly [number, string, string?])[] = [
    [impact.rejected.length, "change that cannot be deployed", "changes that cannot be deployed"],
    [suppressions + impact.accepted.length, "new suppression"],
    [lowered.filter(({ to }) => to !== "without a subject").length, "lowered policy", "lowered policies"],
    [packs.length, "removed or changed policy pack"],
    [groupIdenticalFindings(known).length, "known finding"],
  ];
  const parts = counts.flatMap(([number, ...words]) => (number === 0 ? [] : [formatCountWithNoun(number, ...words)]));
  const subjects = impact.upgradeKeepsNodes ? "data and access" : "nodes, data and access";
  const unknown = `, compared only in part (with an earlier release, or a state): ${subjects} are unknown`;
  const risk =
    impact.rejected.length === 0 && impact.effects.some((effect) => "isWarning" in effect) ? "; up may fail" : "";
  return `${parts.length === 0 ? "" : ` with ${joinWithAnd(parts)}`}${risk}${impact.isComplete ? "" : unknown}`;
}

/**
 * Returns whether the change may open ports that the report's network flows don't show. The flows cover neither pods
 * nor the network interfaces of managed services. So the result is true in two cases:
 *
 * - A Kubernetes network policy or Gateway changes.
 * - The change affects one of the team's own resources, because a label, a prefix list or another security group can
 *   open ports.
 */
function mayOpenPorts({ resources: { added, changed, removed }, impact }: BaselineDifference): boolean {
  if (impact.resourceEffects.some(({ urn }) => !isFromStackFile(urn))) return true;
  return [...added, ...changed, ...removed].some((urn) => /kubernetes:[^$]*(?:NetworkPolicy::|:Gateway::)/.test(urn));
}

/**
 * Returns the summary's reassuring sentence, such as "No node is replaced and no data is deleted.", or "" if no risk
 * can be ruled out.
 */
function describeAllClear(difference: BaselineDifference): string {
  const { effects, isComplete, keepsData, opened, unexplained, unknown, upgradeKeepsNodes } = difference.impact;
  const lacks = (kind: EffectKind): boolean => effects.every((effect) => effect.kind !== kind);
  const keepsNodes = lacks("nodes") && effects.every((effect) => effect.kind !== "capacity" || "urn" in effect);
  if (!lacks("rejected") || unknown.length > 0) return "";
  if (!isComplete || unexplained.length > 0) return keepsNodes && upgradeKeepsNodes ? "No node is replaced." : "";
  // If the Helm values of an add-on have changed, the summary doesn't state that "no port is opened", because Helm
  // values can change anything that the chart deploys, including its ports.
  const hasNewValues = effects.some(({ causes }) => causes.some(({ key }) => /^addOns\..*\.values$/.test(key)));
  const sentence = new Intl.ListFormat("en").format([
    ...(keepsNodes ? ["no node is replaced"] : []),
    ...(keepsData ? ["no data is deleted"] : []),
    ...(opened?.length === 0 && !hasNewValues && !mayOpenPorts(difference) ? ["no port is opened"] : []),
  ]);
  return sentence === "" ? "" : `${sentence.charAt(0).toUpperCase()}${sentence.slice(1)}.`;
}

function describeRejections({ rejected }: ChangeImpact, style: MarkupEscaper): readonly string[] {
  if (rejected.length === 0) return [];
  const names = [...new Set(rejected.map(({ key }) => key))];
  const keys = (names.length > 3 ? ["*"] : names).map((key) => `${JSON.stringify(key)}: REASON`);
  const entry = style.code(`acceptedChanges: { ${keys.join(", ")} }`);
  return [
    ...describeChangeEffects(rejected, style),
    `If the baseline is not what runs (never deployed, a failed upgrade, an unprotected resource), write ${entry} with a new reason in ${style.code("palisade:protection")}`,
  ];
}

/** Returns the summary's lines for advisory findings, except unmet needs, which are shown with their fixes. */
function describeAdvice(findings: readonly ReportedFinding[], style: MarkupEscaper): readonly string[] {
  return describeFindings(
    findings.filter((finding) => !isAboutNeeds(finding)),
    style,
  );
}

/** Returns the summary's lines for findings. Identical findings about several resources share one line. */
export function describeFindings(
  findings: readonly ReportedFinding[],
  { code, text }: MarkupEscaper,
): readonly string[] {
  return groupIdenticalFindings(sortFindingsBySeverity(findings)).map(({ first, findings: group, what, names }) => {
    const { id, policy, outcome, remediation, suppression, deferred, endOfSupport } = first;
    const verb = outcome === "fail" ? "" : "could not be decided: ";
    const locations = [...new Set(group.flatMap(({ source }) => (source ? [`${source.file}:${source.line}`] : [])))];
    const where = locations.length === 0 ? "" : ` (${formatTruncatedList(locations, 4)})`;
    const effect = endOfSupport ? "this only warns" : "only a new finding fails";
    const pin = deferred === undefined ? "" : ` Below requirements.version ${deferred}, ${effect}.`;
    const advice = suppression === undefined ? ` ${remediation}${pin}` : "";
    return `${id} ${code(policy)} ${formatTruncatedList(names.map(code))}: ${text(`${verb}${what}${where}.${advice}`)}`;
  });
}

/**
 * Returns the summary lines on checks that the change weakens: new suppressions, rejections that
 * `protection.acceptedChanges` accepts, lowered policies, and the findings that disabled policies no longer report.
 */
function describeSuppressedAndLowered(
  { accepted, lowered, packs = [], hidden, impact }: BaselineDifference,
  style: MarkupEscaper,
): readonly string[] {
  const { code, text } = style;
  const entries = groupByKey(accepted, ({ suppression }) => {
    const until = describeSuppressionDuration(suppression);
    return text(`Suppressed ${until} by ${suppression?.owner}: ${suppression?.reason}`);
  });
  return [
    ...packs.map(({ pack, changes }) => `The policy pack ${code(pack)} ${text(joinWithAnd(changes))}`),
    ...[...entries].flatMap(([entry, same]) => describeFindings(same, style).map((line) => `${line} ${entry}`)),
    ...impact.accepted.flatMap(({ effect: { fix: _, ...effect }, reason }) =>
      describeChangeEffects([effect], style).map((line) => `${line}. Accepted: ${text(reason)}`),
    ),
    ...[...groupByKey(lowered, ({ to }) => to)].map(
      ([to, same]) =>
        `${formatTruncatedList(same.map(({ policy }) => code(policy)))} ${describeWeakenedPolicy(to, same.length)}`,
    ),
    ...describeFindings(hidden, style).map((line) => `No longer reported: ${line}`),
  ];
}

/**
 * Returns the advice to raise `requirements.version` in the stack file, if the change makes policies advisory because
 * they are newer than that version. A missing or lowered `requirements.version` is the usual reason why a policy is
 * enforced less strictly than in the baseline report.
 */
function advisePin(
  { rules, requirements }: GateReport,
  { lowered }: BaselineDifference,
  { code }: MarkupEscaper,
): readonly string[] {
  const deferred = rules
    .filter(({ policy }) => lowered.some((loweredPolicy) => loweredPolicy.policy === policy))
    .map((policyResult) => policyResult.deferred);
  const needed = REQUIREMENTS_VERSIONS.findLast((version) => deferred.includes(version));
  if (needed === undefined) return [];
  const line = code(`palisade:requirements: { version: "${needed}" }`);
  return [
    `The pin is ${requirements}. To keep these policies and their admission rules enforced, write ${line} in the stack file`,
  ];
}

function describeCost({ cost: { before, after, unpriced } }: ChangeImpact, style: MarkupEscaper): readonly string[] {
  const format = (amount: number): string => amount.toLocaleString("en-US");
  const parts: string[] = [];
  if (after !== undefined && before !== undefined && after !== before) {
    const sign = after > before ? "+" : "";
    parts.push(`${sign}${format(after - before)} USD a month (${format(before)} → ${format(after)})`);
  }
  if (unpriced.length > 0) {
    const names = [...new Set(unpriced.map(getResourceNameFromUrn))];
    parts.push(`no price for ${formatTruncatedList(names.map(style.code))}`);
  }
  return parts.length === 0 ? [] : [parts.join("; ")];
}

function describeOtherChanges({ impact }: BaselineDifference, style: MarkupEscaper): readonly string[] {
  const bootstrap = impact.effects.filter(({ kind }) => kind === "bootstrap");
  const inPlace = impact.effects.filter(
    ({ kind, causes }) => kind === "in-place" && causes[0]?.key !== "protection.acceptedChanges",
  );
  const plain = describeChangeEffects(
    inPlace.filter(({ text }) => text === ""),
    style,
  );
  return [
    ...bootstrap.map(({ text }) => `The change ${style.text(text)}`),
    ...describeChangeEffects(
      inPlace.filter(({ text }) => text !== ""),
      style,
    ),
    ...(plain.length === 0 ? [] : [`In place: ${formatTruncatedList(plain)}`]),
    ...(impact.unexplained.length === 0
      ? []
      : [`The program or Palisade changes ${formatResourceNamesByType(impact.unexplained, style)}`]),
  ];
}
