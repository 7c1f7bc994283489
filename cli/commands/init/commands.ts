/** `palisade init`: arguments, options and help. */
import type { Command } from "commander";
import { spellCommand } from "../../../policy/spelling";
import { ExpectedError } from "../../lib/exit";
import { collected } from "../../lib/options";
import { callersPath, PROJECT_FOLDER } from "../../lib/root";
import type { InitOptions } from "./options";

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
    .option("--vpc <id>", "use this existing VPC, and pin its subnets")
    .option("--subnets <tier=id,id>", "a tier's subnets, one in each zone; repeat for each tier", collected)
    .option("--endpoint-cidr <range>", "where the company's interface endpoints are; repeatable", collected)
    .option("--hosted-zone <id>", "your Route 53 zone that the VPC resolves; needed in a shared VPC")
    .option("--dns-zone <name>", "its name, or a name below it")
    .option("--offline", "do not call AWS")
    .option("--yes", "do not ask")
    .option("--workflows", "only add the GitHub workflows that the project lacks")
    .addHelpText(
      "after",
      `
Configures a small cluster to try things out, or one for production in three
zones. With AWS credentials it looks up zones, instance types and AMIs. Without,
it marks them as unverified, and bootstrap looks them up. It changes no existing
file, except that --vpc pins the VPC in an existing stack file.

With --vpc, each zone needs a subnet of the tiers control-plane, provisioning,
worker, management and endpoints; public and database are optional. They come
from --subnets, from the subnets' tag palisade:segment, or from questions.

Examples:
  ${spellCommand("init dev --region eu-west-1")}
  ${spellCommand("init prod --region eu-west-1 --alarm-email ops@example.com")}
  ${spellCommand("init dev --account 123456789012 --region eu-west-1 --offline")}
  ${spellCommand("init prod --vpc vpc-0a1b2c3d --subnets worker=subnet-1a,... ...")}
  ${spellCommand("init --workflows")}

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
