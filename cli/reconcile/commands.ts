/** `npm run reconcile`: arguments, options and help. */
import { type Command, InvalidArgumentError } from "commander";
import { CONFIG, type ConfigOption, ENVIRONMENT, selectionOf } from "../options";

const LONGEST_SECONDS = 3600;

interface Options extends ConfigOption {
  readonly look?: true;
  readonly seconds: number;
  readonly json?: true;
}

export function reconcileCommand(program: Command): void {
  program
    .command("reconcile")
    .description("join control plane nodes to the cluster now")
    .argument(...ENVIRONMENT)
    .option("--look", "change nothing, only show the cluster's status")
    .option("--seconds <number>", "give up after this time", wholeSeconds, 300)
    .option(...CONFIG)
    .option("--json", "print JSON")
    .addHelpText(
      "after",
      `
Calls the Lambda function. If that fails, it runs the same code on this machine,
which cannot configure new nodes.
See docs/design/architecture.md.

Examples:
  npm run reconcile -- staging --look
  npm run reconcile -- staging

Exit codes:
  0  every control plane node is a voting member, and the API is ready
  1  not yet: the last lines say what is missing and what to do
  2  could not be checked: no permission, no connection, wrong usage`,
    )
    .action(async (environment: string, { look, seconds, json, ...options }: Options) => {
      const { reconcileFromHere } = require("./reconcile") as typeof import("./reconcile");
      process.exitCode = await reconcileFromHere({
        ...selectionOf(environment, options),
        seconds: look === true ? undefined : seconds,
        json: json === true,
      });
    });
}

function wholeSeconds(text: string): number {
  const seconds = /^\d{1,4}$/.test(text) ? Number(text) : 0;
  if (seconds >= 1 && seconds <= LONGEST_SECONDS) return seconds;
  throw new InvalidArgumentError(`Must be a whole number from 1 to ${LONGEST_SECONDS}.`);
}
