/**
 * Computes the result of each checklist item from its policies and from the evidence that it needs. An item passes only
 * if all of its policies that apply have passed.
 */

import { defined } from "../../../model/defined";
import type { Assumption } from "../../../policy/assumptions";
import { RULES } from "../../../policy/catalogue";
import {
  CHECKLIST,
  type ChecklistGroup,
  type ChecklistItem,
  ESSENTIAL_POLICIES,
  UNSUPPORTED,
} from "../../../policy/checklist/checklist";
import { EVIDENCE, type Evidence } from "../../../policy/checklist/evidence";
import { spellCommand } from "../../../policy/spelling";
import type { FindingSuppression, RuleResult } from "../../evaluate/verdict";
import type { GateReport, ReportedFinding } from "../gate/report";

/** The possible results of a checklist item, from worst to best. An item gets the worst result of its policies. */
export const RESULTS = [
  "failed",
  "undecided",
  "open",
  "lowered",
  "deferred",
  "advice",
  "unsupported",
  "no-rule",
  "no-subject",
  "assumed",
  "evidence",
  "passed",
] as const;

/** The result that the compliance report shows for a checklist item or for one of its policies. */
export type ItemResult = (typeof RESULTS)[number];

/** A policy as the compliance report shows it, with its result, findings and assumptions. */
export interface ReportedRule extends RuleResult {
  readonly result: ItemResult;
  readonly findings: readonly ReportedFinding[];
  /** The controls in other catalogues, such as the CIS benchmark, that have the same requirement as this policy. */
  readonly references: readonly string[];
  readonly assumptions: readonly Assumption[];
}

/** A checklist item as the compliance report shows it, with its result and its policies. */
export interface ReportedItem extends ChecklistItem {
  readonly result: ItemResult;
  readonly rules: readonly ReportedRule[];
  /**
   * The evidence that the user must provide for this item. Its command, if any, is complete and names the environment.
   */
  readonly evidence?: Evidence;
  /** The reason why no environment can meet this item, if Palisade doesn't support it. */
  readonly unsupported?: string;
}

/** A group of checklist items as the compliance report shows it. */
export interface ReportedGroup extends Pick<ChecklistGroup, "id" | "title"> {
  readonly items: readonly ReportedItem[];
}

const OUTCOMES: Readonly<Record<RuleResult["outcome"], ItemResult>> = {
  pass: "passed",
  fail: "failed",
  inconclusive: "undecided",
  assumed: "assumed",
  suppressed: "open",
  "not-applicable": "no-subject",
  disabled: "lowered",
};

/** Returns the groups of the checklist, with the result of each item according to the gate's report. */
export function reportedGroups(
  report: Pick<GateReport, "stack" | "rules" | "findings" | "assumptions">,
): readonly ReportedGroup[] {
  const rules = report.rules.map((rule) => ({
    ...rule,
    result: resultOf(rule),
    findings: report.findings.filter(({ policy }) => policy === rule.policy),
    references: RULES.find(({ name }) => name === rule.policy)?.references ?? [],
    assumptions: report.assumptions.filter(({ policies }) => policies.includes(rule.policy)),
  }));
  return CHECKLIST.map(({ id, title, items }) => ({
    id,
    title,
    items: items.map((item) => reportedItem(item, rules, report.stack)),
  }));
}

function findEvidence(item: ChecklistItem, environment: string): Evidence | undefined {
  const evidence = EVIDENCE.find(({ id }) => id === item.id);
  if (evidence?.command === undefined) return evidence;
  const [name = "", ...options] = evidence.command.split(" ");
  return { ...evidence, command: spellCommand(name, environment, ...options) };
}

function reportedItem(item: ChecklistItem, all: readonly ReportedRule[], environment: string): ReportedItem {
  const rules = all.filter(({ id }) => id === item.id);
  const evidence = findEvidence(item, environment);
  const unsupported = UNSUPPORTED[item.id];
  if (unsupported !== undefined) return { ...item, result: "unsupported", rules, unsupported };
  const judged = [...rules.map(({ result }) => result), ...(evidence === undefined ? [] : ["evidence" as const])];
  // A policy that applies to no resource doesn't affect the item's result if there are other results, unless the policy
  // is essential.
  const isUnseen = rules.some(({ policy, result }) => result === "no-subject" && ESSENTIAL_POLICIES.has(policy));
  const others = judged.filter((result) => isUnseen || result !== "no-subject");
  const results = others.length > 0 ? others : judged;
  return {
    ...item,
    result: RESULTS.find((result) => results.includes(result)) ?? "no-rule",
    rules,
    ...defined({ evidence }),
  };
}

function resultOf({ level, outcome, lowered, deferred }: RuleResult): ItemResult {
  if (lowered === true) return "lowered";
  const result = OUTCOMES[outcome];
  if (deferred !== undefined && result !== "no-subject") return "deferred";
  return level === "advisory" && (result === "failed" || result === "undecided") ? "advice" : result;
}

/** Lists the distinct suppressions of some findings, each with its reason, owner and expiry date. */
export function suppressionsOf(findings: readonly ReportedFinding[]): readonly FindingSuppression[] {
  const all = findings.flatMap(({ suppression }) => suppression ?? []);
  return [...new Map(all.map((suppression) => [JSON.stringify(suppression), suppression])).values()];
}

/** Counts how many checklist items have each result. */
export function countsOf(items: readonly Pick<ReportedItem, "result">[]): Readonly<Record<ItemResult, number>> {
  const count = (result: ItemResult) => items.filter((item) => item.result === result).length;
  return Object.fromEntries(RESULTS.map((result) => [result, count(result)])) as Record<ItemResult, number>;
}
