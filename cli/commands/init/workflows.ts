/** The GitHub workflows that `init` copies into a project. They name no environment, so a new one needs no edit. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { spellDocs } from "../../../policy/spelling";
import { findPnpm } from "../../lib/package-manager";
import { locateInRepository } from "../../lib/repository";
import type { Files } from "./template";

export const TEMPLATES = join(__dirname, "workflows");
const WORKFLOWS = ".github/workflows";

/** Leaves out those that the project or its repository has already, because the team may have edited them. */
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

/** What is left to do for the workflows among the written files. `init` writes nothing outside its folder. */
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
