/** Renders the results of `diagnose`: one row for each check, and at the end the first problem with its next step. */
import { escapeControlCharacters } from "../../../config/read/visible-text";
import { omitUndefined } from "../../../model/optional-properties";
import {
  type DiagnosisCheckResult,
  type DiagnosisStatus,
  findFirstFailedOrPendingResult,
} from "../../../operations/diagnose/finding";
import { formatNeedFixes } from "../../../policy/needs/need";
import { redactSecrets } from "../redact";
import { OUTPUT_COLUMNS, terminalColors } from "../terminal";

const COLORS: Readonly<Record<DiagnosisStatus, (text: string) => string>> = {
  pass: terminalColors.green,
  warn: terminalColors.yellow,
  pending: terminalColors.yellow,
  fail: terminalColors.red,
  unknown: terminalColors.yellow,
};
const STATUS_WIDTH = 8;
const CHECK_WIDTH = 15;
const MAX_EVIDENCE_LINES = 12;
const MAX_LINE_LENGTH = 1200;

/**
 * Removes secrets and control characters from a check's result, and shortens long lines. The `diagnose` and `up`
 * commands pass their checks' results through this function before they print or write them.
 */
export function sanitizeCheckResult({
  check,
  status,
  summary,
  evidence,
  next,
  entry,
  fixes,
}: DiagnosisCheckResult): DiagnosisCheckResult {
  const cleanLines = (lines: readonly string[]): readonly string[] =>
    redactSecrets(lines.join("\n"))
      .split(/\r*\n/)
      .map((line) => escapeControlCharacters(line.replaceAll("\t", " ")))
      .map((line) => (line.length > MAX_LINE_LENGTH ? `${line.slice(0, MAX_LINE_LENGTH)}...` : line))
      .filter((line) => line.trim() !== "");
  const clean = (text: string): string => cleanLines([text]).join(" ");
  return {
    check,
    status,
    summary: clean(summary),
    ...omitUndefined({
      evidence: evidence?.map((item) => ({ ...item, title: clean(item.title), lines: cleanLines(item.lines) })),
      next: next && clean(next),
      entry: entry && cleanLines(entry),
      // Redaction would break an entry for a workload such as external-secrets.
      fixes: fixes?.map((fix) => ({ ...fix, lines: fix.lines.map(escapeControlCharacters) })),
    }),
  };
}

/** Wraps text to the terminal's width, after `lead`. A long URL or ARN is not broken, so that it can be copied. */
function wrap(text: string, lead: string, indent = " ".repeat(lead.length)): string {
  const lines = text.match(new RegExp(`\\S.{0,${OUTPUT_COLUMNS - indent.length - 1}}(?= |$)|\\S+`, "g")) ?? [];
  return lead + lines.join(`\n${indent}`);
}

/** Renders a check's result as a table row with its status, name and summary. */
export function renderCheckRow({ check, status, summary }: DiagnosisCheckResult): string {
  return wrap(
    summary,
    COLORS[status](status.padEnd(STATUS_WIDTH)) + check.padEnd(CHECK_WIDTH),
    " ".repeat(STATUS_WIDTH + CHECK_WIDTH),
  );
}

/** Renders a problem in detail: its summary, the quoted evidence and the next step. */
export function renderProblemDetails(
  title: string,
  { summary, evidence = [], next, entry, fixes = [] }: DiagnosisCheckResult,
): string {
  const quoted = evidence
    .filter(({ isForBundle, lines }) => !isForBundle && lines.length > 0)
    // Each line that is quoted from another program starts with "|", so that it can't be mistaken for Palisade's own
    // output, or be interpreted as a command by a CI runner.
    .map(({ title, lines }) => [
      `${title}:`,
      ...lines.slice(0, MAX_EVIDENCE_LINES).map((line) => wrap(line, "  | ", "  |   ")),
    ]);
  return [
    [wrap(summary, terminalColors.bold(`${title}: `), " ".repeat(title.length + 2))],
    ...quoted,
    ...(next ? [[wrap(next.charAt(0).toUpperCase() + next.slice(1), terminalColors.bold("Next: "), "      ")]] : []),
    ...(entry ? [entry.map((line) => `  ${line}`)] : []),
    ...fixes.map((fix) => formatNeedFixes([fix])),
  ]
    .map((lines) => lines.join("\n"))
    .join("\n\n");
}

/** Renders the complete output of `diagnose`. */
export function renderDiagnosis(results: readonly DiagnosisCheckResult[]): string {
  const first = findFirstFailedOrPendingResult(results);
  const unknown = results.filter(({ status }) => status === "unknown");
  // Warnings get no details if a check has failed, because they would distract from the failure.
  const warnings = first?.status === "fail" ? [] : results.filter(({ status }) => status === "warn");
  const unknownByNextStep = new Map(unknown.map((result) => [result.next, result]));
  const hints = first === undefined ? [...unknownByNextStep.values()] : [];
  const outcome = warnings.length === 0 ? "No problem found" : "Nothing has failed";
  const caveats = [
    ...(warnings.length === 0 ? [] : ["see the warnings"]),
    ...(unknown.length === 0 ? [] : ["not every check could run"]),
  ];
  const conclusion = caveats.length === 0 ? `${outcome}.` : `${outcome}, but ${caveats.join(", and ")}.`;
  return `${[
    results.map(renderCheckRow).join("\n"),
    ...warnings.map((result) => renderProblemDetails("Warning", result)),
    ...hints.filter(({ next }) => next !== undefined).map((result) => renderProblemDetails("Not checked", result)),
    first === undefined ? conclusion : renderProblemDetails("First problem", first),
  ].join("\n\n")}\n`;
}
