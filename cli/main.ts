/**
 * Runs a command of the installed package. The exit code is 0 if the command passed, 1 if its check failed, and 2 if it
 * could not produce a result.
 */
import { commands } from "./commands/index";
import { initCommands } from "./commands/init/commands";
import { runCommand } from "./lib/run-command";

runCommand(async () => {
  const program = commands({ addInit: initCommands });
  await program.parseAsync();
});
