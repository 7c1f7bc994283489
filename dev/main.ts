/** Runs a command of this checkout. Exit codes: 0 passed, 1 failed, 2 could not run. */

import { runCommand } from "../cli/lib/run-command";
import { allCommands } from "./commands";
import { refuseKeptOptions } from "./npm-options";

runCommand(async () => {
  const program = allCommands();
  refuseKeptOptions(program, process.argv.slice(2), process.env);
  await program.parseAsync();
});
