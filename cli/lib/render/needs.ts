/** Formats the findings about unmet needs. Their lines are meant to be pasted, so those are never wrapped. */
import { escapeControlCharacters } from "../../../config/read/visible-text";
import { objectsHaveWhatTheyNeedPolicy } from "../../../policy/needs/needs-policy";
import type { EvaluationFinding } from "../../evaluate/evaluation";
import { OUTPUT_COLUMNS, terminalColors, wrapText } from "../terminal";

export const UNMET_NEEDS_TITLE = "Unmet needs";

/** A finding's message, split into its description and its fixes. */
export interface ReportedNeed {
  readonly description: string;
  readonly fixes: readonly { readonly instruction: string; readonly lines: readonly string[] }[];
}

export function isAboutNeeds({ policy, pack }: Pick<EvaluationFinding, "policy" | "pack">): boolean {
  return pack === undefined && policy === objectsHaveWhatTheyNeedPolicy.name;
}

/** Returns a finding's message without the lines that meet a need, which have a block of their own. */
export function omitNeedFixes(finding: EvaluationFinding): string {
  return isAboutNeeds(finding) ? finding.message.replace(/\n.*/s, "") : finding.message;
}

/** Returns the needs that no suppression accepts. It reverses `formatNeedFixes`, which indents only a fix's lines. */
export function listReportedNeeds(findings: readonly EvaluationFinding[]): readonly ReportedNeed[] {
  return findings
    .filter((finding) => isAboutNeeds(finding) && finding.suppression === undefined)
    .map(({ message }) => {
      const [description = "", ...blocks] = message.split(/\n(?! {2})/);
      const fixes = blocks.map((block) => {
        const [instruction = "", ...lines] = block.split("\n  ").map(escapeControlCharacters);
        return { instruction, lines };
      });
      return { description: escapeControlCharacters(description), fixes };
    });
}

/** Returns one block for a terminal with at most `most` of the needs, or no block if there is no need. */
export function renderUnmetNeeds(findings: readonly EvaluationFinding[], most = Infinity): readonly string[] {
  const needs = listReportedNeeds(findings);
  if (needs.length === 0) return [];
  const wrap = (text: string): readonly string[] => wrapText(text, OUTPUT_COLUMNS - 2).map((line) => `  ${line}`);
  const shown = needs
    .slice(0, most)
    .flatMap(({ description, fixes }) => [
      ...wrap(`${description}.`).map((line, index) => (index === 0 ? `- ${line.trimStart()}` : line)),
      ...fixes.flatMap(({ instruction, lines }) => [
        ...wrap(instruction).map((line) => terminalColors.dim(line)),
        ...lines.map((line) => `    ${line}`),
      ]),
    ]);
  const { id, name } = objectsHaveWhatTheyNeedPolicy;
  const rest = needs.length > most ? [`and ${needs.length - most} more, which --full shows`] : [];
  return [[`${terminalColors.yellow(UNMET_NEEDS_TITLE)} (${id} ${name})`, ...shown, ...rest].join("\n")];
}
