/**
 * Prepares the GitHub workflows that `init` copies into a project. They name no environment, so adding an environment
 * needs no edit of them.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { spellDocs } from "../../../policy/spelling";
import { findPnpm } from "../../lib/package-manager";
import { locateInRepository } from "../../lib/repository";
import type { Files } from "./template";

export const TEMPLATES = join(__dirname, "workflows");
const WORKFLOWS = ".github/workflows";

/**
 * Returns the workflow files to write, by path. Workflows that the project or its repository already has are left out,
 * because the team may have edited them.
 */
export function listMissingWorkflows(folder: string): Files {
  const project = locateInRepository(folder);
  const pnpm = findPnpm(folder);
  const install =
    pnpm === undefined ? "npm ci" : `npm exec --yes -- pnpm@${pnpm.version ?? "latest"} install --frozen-lockfile`;
  const places = [folder, join(folder, relative(project, "."))];
  return Object.fromEntries(
    readdirSync(TEMPLATES)
      .filter((name) => !places.some((place) => existsSync(join(place, WORKFLOWS, name))))
      .map((name) => [
        `${WORKFLOWS}/${name}`,
        readFileSync(join(TEMPLATES, name), "utf8")
          .replace('PROJECT: "."', () => `PROJECT: ${JSON.stringify(project)}`)
          .replaceAll("npm ci", () => install),
      ]),
  );
}

/**
 * Returns notes on what the user still has to do for the workflows among the `written` files. In a subfolder of a
 * repository, that includes moving them to the root, because `init` writes nothing outside its folder.
 */
export function describeWorkflows(folder: string, written: readonly string[]): readonly string[] {
  if (!written.some((name) => name.startsWith(WORKFLOWS))) return [];
  const project = locateInRepository(folder);
  return [
    `The gate workflow needs no setup. Deploy and drift are off until you configure them (${spellDocs("docs/guides/pull-requests.md")}).`,
    ...(project === "."
      ? []
      : [`GitHub reads workflows only at the repository's root: move them to ${relative(project, WORKFLOWS)}.`]),
  ];
}
