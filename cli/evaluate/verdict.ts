/** The result of judging a stack. */
import type { Assumption } from "../../policy/assumptions";
import type { RequirementsVersion } from "../../policy/requirements";
import type { Outcome, RuleFacts } from "../../policy/rule";
import type { NotEvaluated } from "./not-evaluated";

export interface Finding {
  readonly id: RuleFacts["id"];
  /** Name of the policy. */
  readonly policy: string;
  readonly severity: RuleFacts["severity"];
  readonly level: RuleFacts["level"];
  /** The pin from which this advisory finding is mandatory. */
  readonly deferred?: RequirementsVersion;
  readonly outcome: Exclude<Outcome, "pass">;
  readonly urn: string;
  readonly message: string;
  readonly remediation: string;
  /** What a suppression of this finding must name. */
  readonly digest?: string;
  /** Somebody has accepted the finding for some time. Until then it is open, and fails nothing. */
  readonly suppression?: FindingSuppression;
  readonly source?: Source;
}

/** A file of the project, and a line, counted from 1. */
export interface Source {
  readonly file: string;
  readonly line: number;
}

export interface FindingSuppression {
  readonly reason: string;
  readonly owner: string;
  /** The last day, "YYYY-MM-DD" in UTC. Missing if the resource is declared public, which does not expire. */
  readonly expires?: string;
}

export interface RuleResult {
  readonly id: RuleFacts["id"];
  readonly policy: string;
  readonly statement: string;
  /** The rule's level in this environment. "advisory" for a disabled rule. */
  readonly level: RuleFacts["level"];
  /**
   * `suppressed`: the rule didn't pass, but all its findings are accepted. `not-applicable`: the stack has nothing that the rule applies to. `disabled`: the rule
   * is switched off in this environment, and checked nothing. `assumed`: it found nothing, but depends on a network that others manage.
   */
  readonly outcome: Outcome | "assumed" | "suppressed" | "not-applicable" | "disabled";
  /** The rule would be mandatory, but is only advice in this environment. It then counts as lowered, whatever its outcome. */
  readonly lowered?: true;
  /** The version of a rule that is newer than the pin. It only warns, and counts as deferred whatever its outcome. */
  readonly deferred?: RequirementsVersion;
  /** How many resources the rule checked, and how many had each result. */
  readonly checked: number;
  readonly passed: number;
  readonly failed: number;
  readonly inconclusive: number;
  readonly suppressed: number;
  /** URNs of resources that a deployment would correct before it creates them (level `remediate`). They are judged as corrected. */
  readonly remedied?: readonly string[];
}

export interface Verdict {
  /** True if no mandatory rule failed or was inconclusive, except for accepted findings, and at least one rule found resources to check. */
  readonly passed: boolean;
  /** The stack's pin. */
  readonly requirements: RequirementsVersion;
  /** How many rules had each result. `rules` is their sum. `fail` and `inconclusive` only count rules that fail the stack; the others count as `advice`. */
  readonly counts: Readonly<Record<RuleResult["outcome"] | "advice" | "lowered" | "deferred" | "rules", number>>;
  readonly rules: readonly RuleResult[];
  readonly findings: readonly Finding[];
  readonly notEvaluated: NotEvaluated;
  readonly assumptions: readonly Assumption[];
  /** About the stack file, the program and the suppressions, as plain text. They fail nothing. */
  readonly warnings: readonly string[];
}

/** Fails the verdict for something that no policy of the pack can see. Nothing suppresses or lowers these findings. */
export function addFailure(
  verdict: Verdict,
  {
    statement,
    remediation,
    urn,
    policy,
  }: Pick<Finding, "policy" | "remediation" | "urn"> & Pick<RuleResult, "statement">,
  problems: readonly Pick<Finding, "message" | "source">[],
): Verdict {
  const common = { id: "CMP-09", policy, level: "mandatory", outcome: "fail" } as const;
  const rule = { ...common, statement, checked: 0, passed: 0, failed: 0, inconclusive: 0, suppressed: 0 };
  const { counts, rules, findings } = verdict;
  return {
    ...verdict,
    passed: false,
    counts: { ...counts, rules: counts.rules + 1, fail: counts.fail + 1 },
    rules: [...rules, rule],
    findings: [
      ...findings,
      ...problems.map((one): Finding => ({ ...common, severity: "high", urn, remediation, ...one })),
    ],
  };
}

/** Whether a rule has findings that are only advice. */
export function isAdvice({ level, outcome }: RuleResult): boolean {
  return level === "advisory" && (outcome === "fail" || outcome === "inconclusive");
}

export interface Tally {
  readonly passed: number;
  readonly failed: number;
  readonly undecided: number;
  /** Rules that depend on a network that others manage. They have not passed. */
  readonly assumed: number;
  /** Advisory rules with findings. They don't fail the stack. */
  readonly advice: number;
  /** Rules whose findings are accepted for some time. They have not passed. */
  readonly open: number;
  readonly withoutSubject: number;
  /** Rules that this environment treats as advice or switches off. They have not passed, whatever they found. */
  readonly lowered: number;
  /** Rules that are newer than the pin. They have not passed either. */
  readonly deferred: number;
}

/** Counts rules by result, each rule once. */
export function tallyOf({ counts }: Pick<Verdict, "counts">): Tally {
  return {
    passed: counts.pass,
    failed: counts.fail,
    undecided: counts.inconclusive,
    assumed: counts.assumed,
    advice: counts.advice,
    open: counts.suppressed,
    withoutSubject: counts["not-applicable"],
    lowered: counts.lowered + counts.disabled,
    deferred: counts.deferred,
  };
}

/** "36 policies passed", "1 failed", "0 undecided", and other results if there are any. */
export function tallyText(tally: Tally): readonly string[] {
  return [
    `${tally.passed} policies passed`,
    `${tally.failed} failed`,
    `${tally.undecided} undecided`,
    ...(tally.assumed === 0 ? [] : [`${tally.assumed} assumed`]),
    ...(tally.advice === 0 ? [] : [`${tally.advice} with advice`]),
    ...(tally.lowered === 0 ? [] : [`${tally.lowered} lowered in this environment`]),
    ...(tally.deferred === 0 ? [] : [`${tally.deferred} newer than the pin`]),
    ...(tally.open === 0 ? [] : [`${tally.open} suppressed`]),
    ...(tally.withoutSubject === 0 ? [] : [`${tally.withoutSubject} not applicable`]),
  ];
}

/** Findings that fail the gate: those of mandatory rules that nobody has accepted. */
export function failing<Found extends { readonly level: string; readonly suppression?: object | undefined }>(report: {
  readonly findings: readonly Found[];
}): readonly Found[] {
  return report.findings.filter(({ level, suppression }) => level === "mandatory" && suppression === undefined);
}
