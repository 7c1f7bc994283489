/** Reads the commands of a runbook, so that a drill fails when the page is wrong. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../../cli/root";

/** The commands in the `sh` blocks of a page. A line that ends with `\`, `|` or `&&` continues on the next. */
export function parseCommands(page: string): readonly string[] {
  return [...page.matchAll(/^ *```sh\n(.*?)^ *```/gms)]
    .flatMap(([, block = ""]) => block.replaceAll(/(?: *\\|(\||&&))\n\s*/g, "$1 ").split("\n"))
    .map((line) => line.trim())
    .filter((line) => line !== "" && !line.startsWith("#"));
}

/** The first command in docs/runbooks/RUNBOOK.md that contains `text`. */
export function findCommand(runbook: string, text: string): string {
  const file = join("docs", "runbooks", `${runbook}.md`);
  const found = parseCommands(readFileSync(join(ROOT, file), "utf8")).find((command) => command.includes(text));
  if (found === undefined) throw new Error(`${file} has no command that contains "${text}"`);
  return found;
}
