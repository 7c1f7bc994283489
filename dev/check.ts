/**
 * The `check` command checks types, lint, format and the generated pages. All checks run even if an earlier check
 * fails, and the exit code shows whether any failed.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { ExitCode } from "../cli/lib/exit";
import { ROOT } from "../cli/lib/root";
import { generateDocs } from "./docs";

export function check(): number {
  const gates: readonly (readonly [string, () => boolean])[] = [
    ["types (tsc)", () => run("typescript/bin/tsc", ["--noEmit"])],
    ["lint and format (biome)", () => run("@biomejs/biome/bin/biome", ["check", "--error-on-warnings", "."])],
    ["generated docs", () => generateDocs({ check: true }) === ExitCode.passed],
  ];
  const failed = gates.filter(([name, gate]) => {
    const passed = gate();
    process.stdout.write(`${passed ? "ok    " : "FAILED"}  ${name}\n`);
    return !passed;
  });
  return failed.length === 0 ? ExitCode.passed : ExitCode.failed;
}

function run(script: string, args: readonly string[]): boolean {
  return (
    spawnSync(process.execPath, [join(ROOT, "node_modules", script), ...args], { cwd: ROOT, stdio: "inherit" })
      .status === 0
  );
}
