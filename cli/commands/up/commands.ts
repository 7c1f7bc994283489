/** Declares the arguments, options and help text of the `up` and `shell` commands. */
import type { Command } from "commander";
import { spellCommand } from "../../../policy/spelling";
import { ENVIRONMENT } from "../../lib/options";
import type { MfaOptions } from "./role-session";
import type { UpOptions } from "./up";

export const MFA_CODE = ["--mfa-code <code>", "an IAM user's MFA code (default: ask for it)"] as const;
export const MFA_DEVICE = ["--mfa-device <arn>", "its device (default: the user's only one)"] as const;

export function addUpCommand(program: Command): void {
  program
    .command("up")
    .description("run pulumi up as the deploy role, with the policy pack")
    .argument(...ENVIRONMENT)
    .argument("[pulumi-options...]", "passed on to pulumi up")
    .option(...MFA_CODE)
    .option(...MFA_DEVICE)
    .option("--yes", "do not ask after the preview")
    .option("--no-wait", "end while workers are still being replaced")
    .allowUnknownOption()
    .addHelpText(
      "after",
      `
Selects backend and stack for this run only, and renews the role's session for
as long as Pulumi runs. Then checks the add-ons and waits for new workers, or
runs diagnose after a failure.

Examples:
  ${spellCommand("up dev")}
  ${spellCommand("up prod --refresh --diff")}

Exit codes: Pulumi's own; 1 if workers keep an earlier configuration; 2 if
Pulumi could not be started, or the workers could not be checked`,
    )
    .action(async (environment: string, args: readonly string[], options: UpOptions) => {
      const { up } = require("./up") as typeof import("./up");
      process.exitCode = await up(environment, args, options);
    });
}

export function addShellCommand(program: Command): void {
  program
    .command("shell")
    .description("start a shell, or run one command, as the deploy role")
    .argument(...ENVIRONMENT)
    .argument("[command...]", "after --; run this instead of $SHELL")
    .option(...MFA_CODE)
    .option(...MFA_DEVICE)
    .addHelpText(
      "after",
      `
Selects the environment's kubeconfig, backend and stack, and renews the role's
session until the shell ends.

Examples:
  ${spellCommand("shell dev")}
  ${spellCommand("shell dev -- kubectl get pods -A")}
  ${spellCommand("shell dev -- pulumi stack output")}

Exit codes: the command's own, or 2 if it could not be started`,
    )
    .action(async (environment: string, command: readonly string[], options: MfaOptions) => {
      const { openShell } = require("./shell") as typeof import("./shell");
      process.exitCode = await openShell(environment, command, options);
    });
}
