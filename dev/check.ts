/**
 * The `check` command checks types, lint, format and the generated pages. All checks run even if an earlier check
 * fails, and the exit code shows whether any failed.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { ExitCode } from "../cli/lib/exit";
import { PALISADE_ROOT } from "../cli/lib/root";
import { generateDocs } from "./docs";

export function runStaticChecks(): number {
  const checks: readonly (readonly [string, () => boolean])[] = [
    ["types (tsc)", () => runNodeScript("typescript/bin/tsc", ["--noEmit"])],
    ["lint and format (biome)", () => runNodeScript("@biomejs/biome/bin/biome", ["check", "--error-on-warnings", "."])],
    ["generated docs", () => generateDocs({ check: true }) === ExitCode.passed],
  ];
  const failed = checks.filter(([name, runCheck]) => {
    const passed = runCheck();
    process.stdout.write(`${passed ? "ok    " : "FAILED"}  ${name}\n`);
    return !passed;
  });
  return failed.length === 0 ? ExitCode.passed : ExitCode.failed;
}

function runNodeScript(script: string, args: readonly string[]): boolean {
  return (
    spawnSync(process.execPath, [join(PALISADE_ROOT, "node_modules", script), ...args], {
      cwd: PALISADE_ROOT,
      stdio: "inherit",
    }).status === 0
  );
}
