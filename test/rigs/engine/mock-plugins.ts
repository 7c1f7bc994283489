/** Writes a folder of executables that the engine finds before any real plugin: simulated providers, and a language host if the CLI has none. */
import { existsSync, mkdirSync, realpathSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";

export const PROVIDERS = ["aws", "kubernetes", "random", "tls"] as const;

const LANGUAGE_HOST = "pulumi-language-nodejs";
const EXECUTABLE = 0o700;

/** `cli` is the Pulumi executable. If it has a language host of its own beside it, that one is used. */
export function writeMockPlugins(folder: string, cli: string): void {
  mkdirSync(folder, { recursive: true });
  for (const provider of PROVIDERS) write(folder, `pulumi-resource-${provider}`, `provider-plugin.ts ${provider}`);
  if (!hasLanguageHost(cli)) write(folder, LANGUAGE_HOST, "language-host.ts");
}

function write(folder: string, name: string, start: string): void {
  const script = [
    "#!/bin/sh",
    `exec '${quoted(process.execPath)}' --require '${quoted(join(PALISADE_ROOT, "cli", "loader.cjs"))}' '${quoted(join(PALISADE_ROOT, "test", "rigs", "mock-cloud"))}'/${start} "$@"`,
    "",
  ].join("\n");
  writeFileSync(join(folder, name), script, { mode: EXECUTABLE });
}

/** Escapes a text for single quotes in a shell. */
function quoted(text: string): string {
  return text.replaceAll("'", `'\\''`);
}

export function hasLanguageHost(cli: string): boolean {
  const places = cli.includes("/") ? [cli] : (process.env["PATH"] ?? "").split(":").map((part) => join(part, cli));
  const found = places.find((place) => existsSync(place));
  return found !== undefined && existsSync(join(dirname(realpathSync(found)), LANGUAGE_HOST));
}
