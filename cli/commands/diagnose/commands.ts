/** Declares the arguments, options and help of the `diagnose` command. */
import type { Command } from "commander";
import { spellCommand } from "../../../policy/spelling";
import { CONFIG, ENVIRONMENT, nonEmpty } from "../../lib/options";
import { MFA_CODE, MFA_DEVICE } from "../up/commands";
import type { DiagnoseOptions } from "./diagnose";

export function addDiagnoseCommand(program: Command): void {
  program
    .command("diagnose")
    .description("find the first thing that is wrong with a deployment")
    .argument(...ENVIRONMENT)
    .option("--out <file>", "also write a bundle for a bug report, without secrets", nonEmpty)
    .option("--json", "print the results as JSON")
    .option(...CONFIG)
    .option(...MFA_CODE)
    .option(...MFA_DEVICE)
    .addHelpText(
      "after",
      `
Only reads, as the deploy role, and works on a half-built environment. up runs
it after a failure.

Examples:
  ${spellCommand("diagnose dev")}
  ${spellCommand("diagnose prod --out diagnosis.json")}

Exit codes:
  0  every check passed, or only warns
  1  something has failed, or is not there yet
  2  neither, but a check could not run`,
    )
    .action(async (environment: string, options: DiagnoseOptions) => {
      const { diagnose } = require("./diagnose") as typeof import("./diagnose");
      process.exitCode = await diagnose(environment, options);
    });
}
