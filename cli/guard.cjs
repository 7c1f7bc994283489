/**
 * Reports an error that happens before a command starts, such as in a damaged installation, in one line and with exit
 * code 2. Node itself would print a stack trace and exit with 1, which Palisade uses for a failed check. Node loads
 * this file first, and `run-command.ts` takes over the error handling later.
 */
function onEarlyError(error) {
  const text = error instanceof Error ? error.message.split("\n")[0] : String(error);
  process.stderr.write(`palisade: cannot start (${text}); delete node_modules and run the command again\n`);
  process.exit(2);
}

process.on("uncaughtException", onEarlyError);
/** Removes the early error handler. `runCommand` calls this hook when it starts to handle errors itself. */
globalThis.palisadeStarted = () => process.off("uncaughtException", onEarlyError);
