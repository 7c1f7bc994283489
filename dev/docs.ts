/**
 * The `docs` command generates the reference pages in docs/. Each page depends only on the source that it describes.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ExitCode } from "../cli/lib/exit";
import { ROOT } from "../cli/lib/root";
import { renderApiReference } from "./api-docs";
import { renderChecklist } from "./checklist-docs";
import { renderCommands } from "./command-docs";
import { generate as configurationDocument } from "./config-docs";
import { portMatrixDocument } from "./port-docs";
import { wrapProse } from "./wrap-prose";

const PAGES: readonly (readonly [string, () => string])[] = [
  ["docs/reference/api.md", renderApiReference],
  ["docs/reference/configuration.md", configurationDocument],
  ["docs/reference/commands.md", renderCommands],
  ["docs/reference/checklist.md", renderChecklist],
  ["docs/reference/port-matrix.md", portMatrixDocument],
];

/** Writes the generated pages, and returns the exit code. With `check`, it only lists the pages that are outdated. */
export function generateDocs(options: { readonly check: boolean }): number {
  const stale = PAGES.filter(([page, render]) => {
    const file = join(ROOT, page);
    const current = existsSync(file) ? readFileSync(file, "utf8") : undefined;
    const text = wrapProse(render());
    if (current === text) return false;
    if (!options.check) writeFileSync(file, text);
    return true;
  }).map(([page]) => page);
  if (!options.check) {
    process.stdout.write(stale.length === 0 ? "docs are current\n" : `written: ${stale.join(", ")}\n`);
    return ExitCode.passed;
  }
  if (stale.length === 0) return ExitCode.passed;
  process.stderr.write(`${stale.join(", ")}: outdated; run npm run docs, and commit the result\n`);
  return ExitCode.failed;
}
