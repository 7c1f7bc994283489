/** Declares the arguments, options and help text of the `bootstrap` command. */
import { type Command, Option } from "commander";
import { spellCommand, spellPipedCommand } from "../../../policy/spelling";
import { collected, ENVIRONMENT } from "../../lib/options";
import type { BootstrapOptions } from "./bootstrap";

export function addBootstrapCommand(program: Command): void {
  program
    .command("bootstrap")
    .description("create the state bucket, KMS keys, deploy role and stack")
    .argument(...ENVIRONMENT)
    .option(
      "--trust <arn>",
      "IAM user or role that may assume the deploy role; repeatable (default for a new role: you)",
      collected,
    )
    .option("--alarm-email <address>", "who gets alarms, if init did not know")
    .option("--print", "change nothing, and print the policy documents as JSON")
    .addOption(new Option("--skip-iam", "leave out the role and the managed policies").conflicts(["print", "trust"]))
    .option("--yes", "do not ask")
    .addHelpText(
      "after",
      `
Needs an administrator's credentials. Shows its plan, and asks once. Run it
again after an interruption, after an upgrade of Palisade, and before a change
that needs new IAM permissions.

Examples:
  ${spellCommand("bootstrap dev")}
  ${spellCommand("bootstrap prod --trust arn:aws:iam::123456789012:role/platform")}
  ${spellCommand("bootstrap prod --skip-iam")}
  ${spellPipedCommand("bootstrap prod --print")} > review.json

Exit codes:
  0  done, printed, or nothing to change
  2  not confirmed, or not finished`,
    )
    .action(async (environment: string, options: BootstrapOptions) => {
      const { bootstrap } = require("./bootstrap") as typeof import("./bootstrap");
      process.exitCode = await bootstrap(environment, options);
    });
}
