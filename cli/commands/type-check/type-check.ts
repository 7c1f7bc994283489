import { readProgramMode } from "../../evaluate/program-mode";
import { describeProblem } from "../../evaluate/type-check";
import { ExitCode } from "../../lib/exit";
import { count } from "../../lib/render/findings";
import { PROJECT_FOLDER } from "../../lib/root";
import { formatJson, print, progress, progressDone } from "../../lib/terminal";
import { checkTypes } from "./diagnostics";

/**
 * Runs the `type-check` command: prints the program's type errors and returns the exit code. Throws ExpectedError or
 * ConfigError if the check can't run.
 */
export function reportTypeErrors(asJson: boolean): number {
  const { entry, tsconfig, format } = readProgramMode(PROJECT_FOLDER);
  const subject = { project: PROJECT_FOLDER, entry, isModule: format !== "commonjs" };
  progress("checking the program's types ...");
  const result = tsconfig === undefined ? { errors: [], files: {} } : checkTypes({ ...subject, tsconfig });
  progressDone();
  const { errors } = result;
  if (asJson) process.stdout.write(formatJson(result));
  else if (tsconfig === undefined) print("Pulumi checks no types in this project.");
  else
    print(
      ...errors.map(describeProblem),
      errors.length === 0 ? "PASSED" : `FAILED: ${count(errors.length, "type error")}`,
    );
  return errors.length === 0 ? ExitCode.passed : ExitCode.failed;
}
