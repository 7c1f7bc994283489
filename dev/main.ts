/** Runs a command of this checkout. Exit codes: 0 passed, 1 failed, 2 could not run. */

import { runCommand } from "../cli/lib/run-command";
import { createCheckoutCommandLine } from "./commands";
import { rejectOptionsKeptByNpm } from "./npm-options";

runCommand(async () => {
  const program = createCheckoutCommandLine();
  rejectOptionsKeptByNpm(program, process.argv.slice(2), process.env);
  await program.parseAsync();
});
