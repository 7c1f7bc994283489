/** Declares the arguments and help of `npm run test:sandbox`. */
import { type Command, Option } from "commander";
import { createPatternParser } from "../../cli/lib/options";
import { PRICE } from "./price";
import type { SandboxOptions } from "./sandbox";

const OPTIONAL_STEPS = ["kubeconfig", "kubectl", "verify", "backup", "rebuild"];

export function addSandboxCommand(program: Command): void {
  program
    .command("test:sandbox")
    .description("create, test and destroy an environment in your AWS sandbox account, which costs money")
    .argument("<account>", "the account's ID, as your consent", createPatternParser("\\d{12}", "123456789012"))
    .argument(
      "<region>",
      "where to create the environment",
      createPatternParser("[a-z]+(?:-[a-z]+)+-\\d+", "eu-west-1"),
    )
    .option("--folder <path>", "the folder for the project (default: a new one beside the checkout)")
    .addOption(new Option("--skip <step...>", "report these steps as not run").choices(OPTIONAL_STEPS))
    .addHelpText(
      "after",
      `
${PRICE}

Needs an administrator's role. test/sandbox/steps.ts lists every command that it
runs. See docs/guides/sandbox-test.md.

Example:
  npm run test:sandbox -- 123456789012 eu-west-1

Exit codes:
  0  every step that ran has passed
  1  one failed, or was interrupted
  2  nothing was started (wrong usage, other credentials, or no kubectl)`,
    )
    .action(async (account: string, region: string, options: SandboxOptions) => {
      const { testSandboxAccount } = require("./sandbox") as typeof import("./sandbox");
      process.exitCode = await testSandboxAccount(account, region, options);
    });
}
