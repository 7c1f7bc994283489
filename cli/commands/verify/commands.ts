/** Declares the arguments, options and help of the `verify` command. */

import { type Command, InvalidArgumentError } from "commander";
import { spellCommand } from "../../../policy/spelling";
import { CONFIG, nonEmpty, OPTIONAL_ENVIRONMENT } from "../../lib/options";
import { addRoleOptions } from "../access/role-options";
import type { VerifyOptions } from "./verify";

export function verifyCommand(program: Command): void {
  addRoleOptions(program.command("verify"), ["admin"])
    .description("test the security controls of a running cluster")
    .argument(...OPTIONAL_ENVIRONMENT)
    .option("--image <image>", "another image with /bin/busybox, for the network tests", nonEmpty)
    .option("--seconds <number>", "how long to wait for a pod or a log line", wholeSeconds, 120)
    .option(...CONFIG)
    .option("--json", "print JSON")
    .addHelpText(
      "after",
      `
Creates a temporary namespace, and deletes it. Needs --role or the deploy role.

Example:
  ${spellCommand("verify prod --role admin")}

Exit codes:
  0  every check passed
  1  one failed
  2  none failed, but one could not run`,
    )
    .action(async (environment: string, options: VerifyOptions) => {
      process.exitCode = await (require("./verify") as typeof import("./verify")).verify(environment, options);
    });
}

/** Parses `--seconds`. The limit is 400, because the certificates of `verify` last 15 minutes, and it waits twice. */
function wholeSeconds(text: string): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= 400) return Number(text);
  throw new InvalidArgumentError("Must be a whole number from 1 to 400.");
}
