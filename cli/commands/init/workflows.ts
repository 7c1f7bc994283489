/**
 * Prepares the GitHub workflows that `init` copies into a project. They name no environment, so adding an environment
 * needs no edit of them.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { formatDocsPath } from "../../../policy/spelling";
import { findPnpmInstall } from "../../lib/package-manager";
import { getPathInRepository } from "../../lib/repository";
import type { FileContentsByPath } from "./template";

export const WORKFLOW_TEMPLATES_FOLDER = join(__dirname, "workflows");
const WORKFLOWS_FOLDER = ".github/workflows";

/**
 * Returns the workflow files to write, by path. Workflows that the project or its repository already has are left out,
 * because the team may have edited them.
 */
export function renderMissingWorkflows(folder: string): FileContentsByPath {
  const project = getPathInRepository(folder);
  const pnpm = findPnpmInstall(folder);
  const install =
    pnpm === undefined ? "npm ci" : `npm exec --yes -- pnpm@${pnpm.version ?? "latest"} install --frozen-lockfile`;
  const roots = [folder, join(folder, relative(project, "."))];
  return Object.fromEntries(
    readdirSync(WORKFLOW_TEMPLATES_FOLDER)
      .filter((name) => !roots.some((root) => existsSync(join(root, WORKFLOWS_FOLDER, name))))
      .map((name) => [
        `${WORKFLOWS_FOLDER}/${name}`,
        readFileSync(join(WORKFLOW_TEMPLATES_FOLDER, name), "utf8")
          .replace('PROJECT: "."', () => `PROJECT: ${JSON.stringify(project)}`)
          .replaceAll("npm ci", () => install),
      ]),
  );
}

/**
 * Returns notes on what the user still has to do for the workflows among the `written` files. In a subfolder of a
 * repository, that includes moving them to the root, because `init` writes nothing outside its folder.
 */
export function describeWorkflowSetup(folder: string, written: readonly string[]): readonly string[] {
  if (!written.some((name) => name.startsWith(WORKFLOWS_FOLDER))) return [];
  const project = getPathInRepository(folder);
  return [
    `The gate workflow needs no setup. Deploy and drift are off until you configure them (${formatDocsPath("docs/guides/pull-requests.md")}).`,
    ...(project === "."
      ? []
      : [`GitHub reads workflows only at the repository's root: move them to ${relative(project, WORKFLOWS_FOLDER)}.`]),
  ];
}
