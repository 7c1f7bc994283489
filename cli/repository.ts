/** Where a project is in its Git repository. GitHub reads workflows and SARIF paths from the repository's root. */
import { existsSync } from "node:fs";
import { dirname, join, relative } from "node:path";

/** "infra/cluster", or "." for the root and for a folder outside any repository. */
export function locateInRepository(folder: string): string {
  for (let above = folder; above !== dirname(above); above = dirname(above)) {
    if (existsSync(join(above, ".git"))) return relative(above, folder).replaceAll("\\", "/") || ".";
  }
  return ".";
}
