/** Declares the arguments, options and help text of the `destroy` command. */
import type { Command } from "commander";
import { spellCommand, spellDocs } from "../../../policy/spelling";
import { ENVIRONMENT } from "../../lib/options";
import { MFA_CODE, MFA_DEVICE } from "../up/commands";
import type { DestroyOptions } from "./destroy";

export function addDestroyCommand(program: Command): void {
  program
    .command("destroy")
    .description("delete a disposable environment with all its data")
    .argument(...ENVIRONMENT)
    .option(...MFA_CODE)
    .option(...MFA_DEVICE)
    .option("--preview-only", "list the resources, and delete nothing")
    .option("--run-program", "run the program too, as delete hooks need")
    .option("-y, --yes", "do not ask")
    .addHelpText(
      "after",
      `
Runs pulumi destroy as the deploy role, and lists what still costs money. It
deletes nothing while a deployed resource is protected or a PVC has a volume.
See ${spellDocs("docs/guides/removal.md")}.

Example:
  ${spellCommand("destroy dev")}

Exit codes: Pulumi's own, 1 if resources remain, or 2 if it was not started`,
    )
    .action(async (environment: string, options: DestroyOptions) => {
      process.exitCode = await (require("./destroy") as typeof import("./destroy")).destroy(environment, options);
    });
}
