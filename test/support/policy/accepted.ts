/** Judging as the environments are judged: with what policy/suppressions.yaml accepts, on a day on which it does. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { judge, type State } from "../../../cli/evaluate/judge";
import type { Finding, RuleResult, Verdict } from "../../../cli/evaluate/verdict";
import { RULES } from "../../../policy/catalogue";
import type { Rule } from "../../../policy/rule";
import { readSuppressions, type Suppressions, suppressionOf } from "../../../policy/suppressions";

const FILE = readFileSync(join(__dirname, "../../../policy/suppressions.yaml"), "utf8");

/** The latest day on which an entry was written: that it holds today is the gate's affair, and no test fails on its last day. */
const DAY =
  [...FILE.matchAll(/^ +created: (\S+)$/gm)]
    .map(([, day = ""]) => day)
    .sort()
    .at(-1) ?? "2026-01-01";

export const ACCEPTED: Suppressions = readSuppressions(FILE, RULES, DAY);

/** Whether anything mandatory stands against the state, findings that nobody accepted, and each rule's result. */
export function judgeAccepted(
  state: State,
  rules: readonly Rule[] = RULES,
): Pick<Verdict, "passed" | "findings" | "rules"> {
  const verdict = judge(state, rules);
  const open = (finding: Finding) => suppressionOf(ACCEPTED, finding) !== undefined;
  const findings = verdict.findings.filter((finding) => !open(finding));
  const isOpen = ({ policy }: RuleResult) =>
    verdict.findings.some((finding) => finding.policy === policy) &&
    !findings.some((finding) => finding.policy === policy);
  return {
    passed: verdict.rules.some(({ checked }) => checked > 0) && !findings.some(({ level }) => level === "mandatory"),
    findings,
    rules: verdict.rules.map((rule) => (isOpen(rule) ? { ...rule, outcome: "suppressed" } : rule)),
  };
}
