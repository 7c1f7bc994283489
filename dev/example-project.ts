/** An example as a project of its own, in which this checkout takes the place of the installed package. */
import { cpSync, mkdirSync, mkdtempSync, realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ROOT } from "../cli/lib/root";

/** Node's arguments for `npx palisade`. The checkout's own start script would work in the checkout. */
export const PALISADE: readonly string[] = [
  ...["cli/guard.cjs", "cli/loader.cjs"].flatMap((file) => ["--require", join(ROOT, file)]),
  join(ROOT, "cli", "main.ts"),
];

/** Returns a temporary folder, which the caller removes. */
export function copyExample(name: string): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), `palisade-${name}-`)));
  cpSync(join(ROOT, "examples", name), folder, { recursive: true });
  const modules = join(folder, "node_modules");
  mkdirSync(modules);
  symlinkSync(join(ROOT, "node_modules", "@pulumi"), join(modules, "@pulumi"));
  const entry = JSON.stringify(join(ROOT, "program", "deploy.ts"));
  writeFileSync(join(modules, "palisade.js"), `module.exports = require(${entry});\n`);
  // The gate checks the program's types.
  writeFileSync(join(modules, "palisade.d.ts"), `export * from ${entry.replace(/\.ts"$/, '"')};\n`);
  symlinkSync(join(ROOT, "node_modules", "@types"), join(modules, "@types"));
  return folder;
}
