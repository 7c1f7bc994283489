/** Runs a command of the installed package. Exit codes: 0 judged and passed, 1 judged and failed, 2 could not be judged. */
import { commands } from "./commands/index";
import { initCommands } from "./commands/init/commands";
import { runCommand } from "./lib/run-command";

runCommand(async () => {
  const program = commands({ addInit: initCommands });
  await program.parseAsync();
});
