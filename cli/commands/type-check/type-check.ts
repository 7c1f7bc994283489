import { readProgramLoadSettings } from "../../evaluate/program-mode";
import { formatTypeError } from "../../evaluate/type-check";
import { ExitCode } from "../../lib/exit";
import { formatCountWithNoun } from "../../lib/render/findings";
import { PROJECT_FOLDER } from "../../lib/root";
import { clearProgressLine, formatJson, printLines, showProgressLine } from "../../lib/terminal";
import { checkProgramTypes } from "./diagnostics";

/**
 * Runs the `type-check` command: prints the program's type errors and returns the exit code. Throws ExpectedError or
 * ConfigError if the check can't run.
 */
export function reportTypeErrors(asJson: boolean): number {
  const { entry, tsconfig, format } = readProgramLoadSettings(PROJECT_FOLDER);
  const program = { project: PROJECT_FOLDER, entry, isModule: format !== "commonjs" };
  showProgressLine("checking the program's types ...");
  const result = tsconfig === undefined ? { errors: [], files: {} } : checkProgramTypes({ ...program, tsconfig });
  clearProgressLine();
  const { errors } = result;
  if (asJson) process.stdout.write(formatJson(result));
  else if (tsconfig === undefined) printLines("Pulumi checks no types in this project.");
  else
    printLines(
      ...errors.map(formatTypeError),
      errors.length === 0 ? "PASSED" : `FAILED: ${formatCountWithNoun(errors.length, "type error")}`,
    );
  return errors.length === 0 ? ExitCode.passed : ExitCode.failed;
}
