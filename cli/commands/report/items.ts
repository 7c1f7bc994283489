/** The result of each item of the checklist, from its rules and the evidence that it needs. An item only passes if all its rules that apply have passed. */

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

/** From worst to best. An item has the worst result of its rules. */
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

export type ItemResult = (typeof RESULTS)[number];

export interface ReportedRule extends RuleResult {
  readonly result: ItemResult;
  readonly findings: readonly ReportedFinding[];
  /** Controls in other catalogues with the same requirement. */
  readonly references: readonly string[];
  readonly assumptions: readonly Assumption[];
}

export interface ReportedItem extends ChecklistItem {
  readonly result: ItemResult;
  readonly rules: readonly ReportedRule[];
  /** Its command is complete, and names the environment. */
  readonly evidence?: Evidence;
  /** Why no environment can meet it. */
  readonly unsupported?: string;
}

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
  // A rule that applies to nothing doesn't change the result of the others, unless it is essential.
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

/** The reasons, owners and last days for which findings are accepted, each once. */
export function suppressionsOf(findings: readonly ReportedFinding[]): readonly FindingSuppression[] {
  const all = findings.flatMap(({ suppression }) => suppression ?? []);
  return [...new Map(all.map((suppression) => [JSON.stringify(suppression), suppression])).values()];
}

/** How many items have each result. */
export function countsOf(items: readonly Pick<ReportedItem, "result">[]): Readonly<Record<ItemResult, number>> {
  const count = (result: ItemResult) => items.filter((item) => item.result === result).length;
  return Object.fromEntries(RESULTS.map((result) => [result, count(result)])) as Record<ItemResult, number>;
}
