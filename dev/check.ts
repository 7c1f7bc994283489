/**
 * The `check` command checks types, lint, format and the generated pages. All checks run even if an earlier check
 * fails, and the exit code shows whether any failed.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { findNativeCompiler } from "../cli/commands/type-check/native-compiler";
import { ExitCode } from "../cli/lib/exit";
import { PALISADE_ROOT } from "../cli/lib/root";
import { tryOrUndefined } from "../pki/attempt";
import { generateDocs } from "./docs";

export function runStaticChecks(): number {
  const checks: readonly (readonly [string, () => boolean])[] = [
    ["types (tsc)", checkTypes],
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

/** Uses TypeScript's native compiler, which is several times as fast, on the platforms that have it. */
function checkTypes(): boolean {
  const binary = tryOrUndefined(findNativeCompiler);
  return binary === undefined ? runNodeScript("typescript/bin/tsc", ["--noEmit"]) : runProgram(binary, ["--noEmit"]);
}

function runNodeScript(script: string, args: readonly string[]): boolean {
  return runProgram(process.execPath, [join(PALISADE_ROOT, "node_modules", script), ...args]);
}

function runProgram(program: string, args: readonly string[]): boolean {
  return spawnSync(program, args, { cwd: PALISADE_ROOT, stdio: "inherit" }).status === 0;
}
