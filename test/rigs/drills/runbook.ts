/** Reads the commands of a runbook, so that a drill fails when the page is wrong. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";

/** The region of the samples, and that of their backups' copies. The runbooks' output shows the same. */
export const HOME_REGION = "eu-west-1";
export const BACKUP_REGION = "eu-central-1";

const EXAMPLE = /\bprod(?=\d?\b)/g;

/** The code blocks of docs/runbooks/RUNBOOK.md, with the drill's environment in place of `prod`. */
export function readBlocks(runbook: string, language: string, environment = "drill"): readonly string[] {
  const page = readFileSync(join(PALISADE_ROOT, "docs", "runbooks", `${runbook}.md`), "utf8");
  return [...page.matchAll(/^ *```(\w*)\n(.*?)^ *```/gms)]
    .filter(([, found]) => found === language)
    .map(([, , block = ""]) => block.replaceAll(EXAMPLE, environment));
}

/** The first command that contains `text`. A line that ends with `\`, `|` or `&&` continues on the next. */
export function findCommand(runbook: string, text: string, environment = "drill"): string {
  const found = readBlocks(runbook, "sh", environment)
    .flatMap((block) => block.replaceAll(/(?: *\\|(\||&&))\n\s*/g, "$1 ").split("\n"))
    .find((command) => command.includes(text.replaceAll(EXAMPLE, environment)));
  if (found === undefined) throw new Error(`docs/runbooks/${runbook}.md has no command that contains "${text}"`);
  return found.trim();
}
