/** Formats a policy evaluation for the terminal: a table of the policies, and the findings below it. */
import { visible } from "../../../config/read/visible-text";
import { grouped } from "../../../model/grouped";
import { resourceName, typeOf } from "../../../model/state";
import { describeAssumptions } from "../../../policy/assumptions";
import { describeNotEvaluated } from "../../evaluate/not-evaluated";
import {
  type Finding,
  failing,
  isAdvice,
  type RuleResult,
  tallyOf,
  tallyText,
  type Verdict,
} from "../../evaluate/verdict";
import { splitWarnings } from "../../evaluate/warnings";
import { fillLines, paint, renderBullet, table, WIDTH } from "../terminal";
import { type AlikeFindings, alikeFindings, firstNames, worstFirst } from "./findings";

const OUTCOMES: Readonly<Record<RuleResult["outcome"], string>> = {
  pass: "passed",
  fail: "FAILED",
  inconclusive: "UNDECIDED",
  assumed: "assumed",
  suppressed: "suppressed",
  "not-applicable": "n/a",
  disabled: "disabled",
};

const QUIET: ReadonlySet<RuleResult["outcome"]> = new Set(["pass", "not-applicable", "disabled"]);

/**
 * Formats a policy evaluation as a table of policies followed by the findings. With "with-findings", which the gate
 * uses, the table omits the policies that passed, didn't apply or are disabled.
 */
export function renderVerdict(verdict: Verdict, rules: "all" | "with-findings"): string {
  const shown = rules === "all" ? verdict.rules : verdict.rules.filter((rule) => !QUIET.has(rule.outcome));
  const rows = shown.map((rule) => [rule.id, rule.statement, String(rule.checked), describeResult(rule)]);
  const results = table(
    [
      { title: "ITEM", width: 8 },
      { title: "POLICY", width: 51, grows: true },
      { title: "CHECKED", width: 9 },
      { title: "RESULT", width: 12 },
    ],
    rows,
  );
  const findings = alikeFindings(worstFirst(failing(verdict))).map(renderFindings);
  const open = renderOpen(verdict.findings.filter(({ suppression }) => suppression !== undefined));
  const advice = verdict.rules.filter(isAdvice).map((rule) => renderAdvice(rule, verdict.findings));
  const remedied = verdict.rules.flatMap((rule) => (rule.remedied === undefined ? [] : [renderRemedied(rule)]));
  const warnings = splitWarnings(verdict.warnings);
  const details = [
    ...renderBlock(paint.yellow("Assumed, not checked"), describeAssumptions(verdict.assumptions), renderBullet),
    ...renderBlock(paint.bold("Not evaluated"), describeNotEvaluated(verdict.notEvaluated).map(visible)),
    ...renderBlock(paint.yellow("Standby"), warnings.standby, renderBullet),
    ...warnings.others.flatMap((warning) => renderBlock(paint.yellow("warning"), [warning])),
    ...advice,
    ...remedied,
    ...open,
    ...findings,
  ];
  return [...(shown.length === 0 ? [] : [results]), ...details].join("\n\n");
}

function describeResult(rule: RuleResult): string {
  if (rule.deferred !== undefined) return `from ${rule.deferred}`;
  if (rule.lowered === true) return "lowered";
  return isAdvice(rule) ? "advice" : OUTCOMES[rule.outcome];
}

function renderBlock(title: string, texts: readonly string[], wrap = (text: string) => indented(text.split(" "))) {
  return texts.length === 0 ? [] : [[title, ...texts.flatMap(wrap)].join("\n")];
}

/**
 * Formats the advice of an advisory or not yet enforced policy once for all its resources. preview.json has each single
 * finding.
 */
function renderAdvice({ id, policy, deferred }: RuleResult, findings: readonly Finding[]): string {
  const about = findings.filter((finding) => finding.policy === policy);
  return [
    `${paint.bold(id)} ${policy}: ${paint.yellow(deferred === undefined ? "advice" : "warning")}`,
    ...(deferred === undefined
      ? namesIn(about.map(({ urn }) => urn))
      : [
          ...about.flatMap(({ urn, message, suppression }) => (suppression ? [] : `${resourceName(urn)}: ${message}`)),
          `Enforced from requirements.version ${deferred}.`,
        ].flatMap((text) => indented(text.split(" ")))),
    ...indented((about[0]?.remediation ?? "").split(" ")).map((line) => paint.dim(line)),
  ].join("\n");
}

function renderRemedied({ id, policy, remedied = [] }: RuleResult): string {
  const what = paint.yellow("corrected before it is created");
  return [`${paint.bold(id)} ${policy}: ${what}`, ...namesIn(remedied)].join("\n");
}

/** Returns indented lines with the distinct names of the resources, separated by commas. */
function namesIn(urns: readonly string[]): readonly string[] {
  const names = [...new Set(urns.map(resourceName))];
  return indented(names.map((name, index) => (index < names.length - 1 ? `${name},` : name)));
}

/** Wraps words to the terminal's width, indented by two columns. */
function indented(words: readonly string[]): readonly string[] {
  return fillLines(words, WIDTH, " ", (word) => [`  ${word}`]);
}

/** Formats a group of identical findings once for all its resources. The JSON formats list each single finding. */
function renderFindings({ first, findings, what, names }: AlikeFindings): string {
  const { id, policy, outcome, urn, message, remediation } = first;
  const verb = outcome === "fail" ? paint.red("failed") : paint.yellow("could not be decided");
  const about =
    findings.length === 1
      ? [`${resourceName(urn)} (${typeOf(urn)})`, message]
      : [`${names.length} resources: ${firstNames(names)}`, what];
  return [
    `${paint.bold(id)} ${policy}: ${verb}`,
    ...about.flatMap((text) => indented(text.split(" "))),
    ...indented(remediation.split(" ")).map((line) => paint.dim(line)),
  ].join("\n");
}

/**
 * Formats the suppressed findings, grouped by suppression. They are listed because a suppressed finding has not passed.
 */
function renderOpen(findings: readonly Finding[]): readonly string[] {
  const byReason = grouped(findings, ({ suppression }) => JSON.stringify(suppression));
  return [...byReason.values()].map((same) => {
    const { reason = "", owner = "", expires } = same[0]?.suppression ?? {};
    const ids = [...new Set(same.map(({ id }) => id))].join(", ");
    const duration = expires === undefined ? "permanently" : `until ${expires}`;
    const noun = same.length === 1 ? "finding" : "findings";
    return [
      `${paint.yellow("suppressed")} ${duration} by ${owner}: ${same.length} ${noun}`,
      ...indented(`${ids}:`.split(" ")).map((line) => paint.bold(line)),
      ...indented(reason.split(/\s+/)).map((line) => paint.dim(line)),
    ].join("\n");
  });
}

/** Returns the last line of the output, which says whether the stack passed, and how many policies had each result. */
export function verdictLine(environment: string, { passed, counts }: Verdict, disposable: boolean): string {
  const notes = disposable ? ["disposable: nothing is protected"] : [];
  const counted = [...tallyText(tallyOf({ counts })), ...notes].join(", ");
  const line = `${passed ? "PASSED" : "FAILED"} ${environment}: ${counted}`;
  // Colours are added after wrapping, because their escape sequences would be counted as width.
  const [first = "", ...more] = indented(line.split(" ")).map((text, index) => (index === 0 ? text.trim() : text));
  return [first.replace(/^[A-Z]+/, passed ? paint.green : paint.red), ...more].join("\n");
}
