/** Renders the results of `diagnose`: one row for each check, and at the end the first problem with its next step. */
import { visible } from "../../../config/read/visible-text";
import { defined } from "../../../model/defined";
import { type CheckResult, findFirstProblem, type Status } from "../../../operations/diagnose/finding";
import { paint, WIDTH } from "../../lib/terminal";
import { redact } from "./redact";

const COLORS: Readonly<Record<Status, (text: string) => string>> = {
  pass: paint.green,
  warn: paint.yellow,
  pending: paint.yellow,
  fail: paint.red,
  unknown: paint.yellow,
};
const STATUS = 8;
const CHECK = 15;
const MOST_LINES = 12;
const LONGEST_LINE = 1200;

/**
 * Removes secrets and control characters from a check's result, and shortens long lines. Every result passes through
 * this function before it is printed or written.
 */
export function sanitize({ check, status, summary, evidence, next, entry }: CheckResult): CheckResult {
  const cleanLines = (lines: readonly string[]): readonly string[] =>
    redact(lines.join("\n"))
      .split(/\r*\n/)
      .map((line) => visible(line.replaceAll("\t", " ")))
      .map((line) => (line.length > LONGEST_LINE ? `${line.slice(0, LONGEST_LINE)}...` : line))
      .filter((line) => line.trim() !== "");
  const clean = (text: string): string => cleanLines([text]).join(" ");
  return {
    check,
    status,
    summary: clean(summary),
    ...defined({
      evidence: evidence?.map((one) => ({ ...one, title: clean(one.title), lines: cleanLines(one.lines) })),
      next: next && clean(next),
      entry: entry && cleanLines(entry),
    }),
  };
}

/** Wraps text to the terminal's width, after `lead`. A long URL or ARN is not broken, so that it can be copied. */
function wrap(text: string, lead: string, indent = " ".repeat(lead.length)): string {
  const lines = text.match(new RegExp(`\\S.{0,${WIDTH - indent.length - 1}}(?= |$)|\\S+`, "g")) ?? [];
  return lead + lines.join(`\n${indent}`);
}

/** Renders a check's result as a table row with its status, name and summary. */
export function renderRow({ check, status, summary }: CheckResult): string {
  return wrap(summary, COLORS[status](status.padEnd(STATUS)) + check.padEnd(CHECK), " ".repeat(STATUS + CHECK));
}

/** Renders a problem in detail: its summary, the quoted evidence and the next step. */
export function renderProblem(title: string, { summary, evidence = [], next, entry }: CheckResult): string {
  const quoted = evidence
    .filter(({ isForBundle, lines }) => !isForBundle && lines.length > 0)
    // Each quoted line starts with a bar, so that it can't pass for Palisade's own output or for a CI runner's command.
    .map(({ title, lines }) => [
      `${title}:`,
      ...lines.slice(0, MOST_LINES).map((line) => wrap(line, "  | ", "  |   ")),
    ]);
  return [
    [wrap(summary, paint.bold(`${title}: `), " ".repeat(title.length + 2))],
    ...quoted,
    ...(next ? [[wrap(next.charAt(0).toUpperCase() + next.slice(1), paint.bold("Next: "), "      ")]] : []),
    ...(entry ? [entry.map((line) => `  ${line}`)] : []),
  ]
    .map((lines) => lines.join("\n"))
    .join("\n\n");
}

/** Renders the complete output of `diagnose`. */
export function renderDiagnosis(results: readonly CheckResult[]): string {
  const first = findFirstProblem(results);
  const unknown = results.filter(({ status }) => status === "unknown");
  // Warnings get no details if a check has failed, because they would distract from the failure.
  const others = first?.status === "fail" ? [] : results.filter(({ status }) => status === "warn");
  const unknownByNextStep = new Map(unknown.map((one) => [one.next, one]));
  const hints = first === undefined ? [...unknownByNextStep.values()] : [];
  const outcome = others.length === 0 ? "No problem found" : "Nothing has failed";
  const caveats = [
    ...(others.length === 0 ? [] : ["see the warnings"]),
    ...(unknown.length === 0 ? [] : ["not every check could run"]),
  ];
  const conclusion = caveats.length === 0 ? `${outcome}.` : `${outcome}, but ${caveats.join(", and ")}.`;
  return `${[
    results.map(renderRow).join("\n"),
    ...others.map((one) => renderProblem("Warning", one)),
    ...hints.filter(({ next }) => next !== undefined).map((one) => renderProblem("Not checked", one)),
    first === undefined ? conclusion : renderProblem("First problem", first),
  ].join("\n\n")}\n`;
}
