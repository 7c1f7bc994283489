/** The pages of the manual, and their code blocks. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../cli/lib/root";

export const DOCS: readonly string[] = readdirSync(join(PALISADE_ROOT, "docs"), { recursive: true, encoding: "utf8" })
  .filter((name) => name.endsWith(".md"))
  .map((name) => `docs/${name}`)
  .sort();

export const PAGES: readonly string[] = [
  "README.md",
  "CHANGELOG.md",
  "CONTRIBUTING.md",
  "SECURITY.md",
  "dev/README.md",
  "dev/bench/README.md",
  "test/rigs/README.md",
  ...DOCS,
];

const BLOCK = /^( *)```(\w*)\n(.*?)^ *```/gms;

export function readPage(page: string): string {
  return readFileSync(join(PALISADE_ROOT, page), "utf8");
}

export function readProse(page: string): string {
  return readPage(page).replaceAll(BLOCK, "");
}

export function readBlocks(page: string, ...languages: readonly string[]): readonly string[] {
  return [...readPage(page).matchAll(BLOCK)]
    .filter(([, , language = ""]) => languages.includes(language))
    .map(([, indent, , block = ""]) => block.replaceAll(new RegExp(`^${indent}`, "gm"), ""));
}
