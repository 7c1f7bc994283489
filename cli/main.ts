/**
 * The entry point of the CLI in the installed npm package. The exit code is 0 if the command passed, 1 if its check
 * failed, and 2 if it could not produce a result.
 */
import { createCommandLine } from "./commands/index";
import { runCommand } from "./lib/run-command";

runCommand(async () => {
  await createCommandLine().parseAsync();
});
