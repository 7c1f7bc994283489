/** Prints a rehearsal for people: a line for each step when it ends, with its findings below. */

import {
  formatHeading,
  OUTPUT_COLUMNS,
  renderTerminalTable,
  terminalColors,
  wrapText,
} from "../../../cli/lib/terminal";
import type { FoundPulumi } from "../engine/pulumi-command";
import type { StepResult } from "./step-result";

const COLUMNS = [
  { title: "STEP", width: 24 },
  { title: "SECONDS", width: 8 },
  { title: "OPERATIONS", width: 40 },
  { title: "RESULT", width: 7 },
];

export function formatLifecycleHeader(
  environment: string,
  { version, from }: Pick<FoundPulumi, "version" | "from">,
): string {
  const titles = COLUMNS.map(({ title, width }) => title.padEnd(width)).join("");
  return [
    wrapText(`Rehearsal of ${environment} on Pulumi ${version} (${from})`, OUTPUT_COLUMNS)
      .map((line, index) => (index === 0 ? formatHeading(line) : terminalColors.bold(line)))
      .join("\n"),
    "The providers are simulated: no real resource is touched.",
    "",
    terminalColors.dim(titles.trimEnd()),
  ].join("\n");
}

export function renderStep(result: StepResult): string {
  const { name, milliseconds, findings, notHere, remark } = result;
  const row =
    notHere === undefined
      ? [name, (milliseconds / 1000).toFixed(1), remark ?? countsOf(result), findings.length === 0 ? "ok" : "FAILED"]
      : [name, "", notHere, "-"];
  // The header is printed once, above the first step.
  const [, ...lines] = renderTerminalTable(COLUMNS, [row]).split("\n");
  return [...lines, ...findings.slice(0, SHOWN).map(shownFinding), ...moreOf(findings)].join("\n");
}

/** Number of printed findings for each step. --json has all of them. */
const SHOWN = 20;

function moreOf(findings: readonly string[]): readonly string[] {
  return findings.length > SHOWN ? [`  and ${findings.length - SHOWN} more: --json has all`] : [];
}

/** At most four lines, because a finding may be a whole error of the engine. */
function shownFinding(text: string): string {
  const [first = "", ...others] = wrapText(text.slice(0, 4 * OUTPUT_COLUMNS), OUTPUT_COLUMNS - 4);
  return [`  ${first}`, ...others.map((line) => `    ${line}`)].map((line) => terminalColors.red(line)).join("\n");
}

function countsOf({ counts }: StepResult): string {
  const told = [
    [counts.create, "created"],
    [counts.update, "updated"],
    [counts.replace, "replaced"],
    [counts.delete, "deleted"],
  ] as const;
  const some = told.filter(([count]) => count > 0).map(([count, verb]) => `${count} ${verb}`);
  return some.length === 0 ? "nothing changes" : some.join(", ");
}

export function formatLifecycleSummary(environment: string, steps: readonly StepResult[], seconds: number): string {
  const failed = steps.filter(({ findings }) => findings.length > 0).length;
  const done = steps.filter(({ notHere }) => notHere === undefined).length;
  const operations = steps.reduce((sum, step) => sum + step.operations.length, 0);
  const outcome = failed === 0 ? terminalColors.green("PASSED") : terminalColors.red("FAILED");
  const counts = `${done - failed} steps passed, ${failed} failed, ${operations} operations, ${seconds.toFixed(0)} s`;
  const lines = wrapText(`${environment}: ${counts}`, OUTPUT_COLUMNS - "PASSED ".length);
  return `\n${outcome} ${lines.join("\n  ")}`;
}

/** `folder`: relative to the user's folder. */
export function keptNote(folder: string, environment: string): string {
  return [
    "",
    ...wrapText(`Kept in ${folder}:`, OUTPUT_COLUMNS),
    "  project/  program and stack file",
    "  backend/  state",
    "  cloud/    the simulated resources, and a journal of changes",
    "To continue with the CLI and the simulated providers:",
    `  . ${folder}/env.sh`,
    `  cd ${folder}/project`,
    `  pulumi stack -s ${environment}`,
  ].join("\n");
}
