/** `palisade init`: arguments, options and help. */
import type { Command } from "commander";
import { ExpectedError } from "../exit";
import { callersPath, PROJECT_FOLDER } from "../root";
import type { InitOptions } from "./init";

interface Options extends Partial<InitOptions> {
  readonly offline?: true;
  readonly workflows?: true;
}

export function initCommands(program: Command): void {
  program
    .command("init")
    .description("create a project, or add an environment to it")
    .argument("[environment]", "name of the stack, such as dev")
    .option("--account <id>", "AWS account (default: that of your credentials)")
    .option("--region <region>", "AWS region (default: that of your AWS profile)")
    .option("--production", "highly available and protected; the default for names such as prod")
    .option("--alarm-email <address>", "who gets alarms")
    .option("--backup-region <region>", "where backups are copied to")
    .option("--offline", "do not call AWS")
    .option("--yes", "do not ask")
    .option("--workflows", "only add the GitHub workflows that the project lacks")
    .addHelpText(
      "after",
      `
Configures a small cluster to try things out, or one for production in three
zones. With AWS credentials it looks up zones, instance types and AMIs. Without,
it marks them as unverified, and bootstrap looks them up. Existing files are
never changed.

Examples:
  npx palisade init dev --region eu-west-1
  npx palisade init prod --region eu-west-1 --alarm-email ops@example.com
  npx palisade init dev --account 123456789012 --region eu-west-1 --offline
  npx palisade init --workflows

Files: Pulumi.<environment>.yaml and policy/config/<environment>.json. For the
first environment also Pulumi.yaml, index.ts, policy/, .gitignore, package.json
and .github/workflows/palisade-{gate,deploy,drift}.yml`,
    )
    .action(async (environment: string | undefined, options: Options) => {
      if ((environment === undefined) !== (options.workflows === true)) {
        throw new ExpectedError("init: needs either an environment, such as dev, or --workflows");
      }
      const { addWorkflows, init } = require("./init") as typeof import("./init");
      const answers = { ...options, yes: options.yes === true, lookUp: options.offline !== true };
      process.exitCode =
        environment === undefined
          ? addWorkflows(PROJECT_FOLDER)
          : await init({ ...answers, environment }, callersPath("."));
    });
}
