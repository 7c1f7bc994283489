/** Runs a command of the installed package. Exit codes: 0 judged and passed, 1 judged and failed, 2 could not be judged. */
import { commands } from "./commands";
import { initCommands } from "./init/commands";
import { runCommand } from "./run-command";

runCommand(async () => {
  const program = commands({ addInit: initCommands });
  await program.parseAsync();
});
