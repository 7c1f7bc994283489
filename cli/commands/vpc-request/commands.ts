/** Declares the arguments, options and help text of the `vpc-request` command. */
import type { Command } from "commander";
import { spellCommand, spellPipedCommand } from "../../../policy/spelling";
import { CONFIG, type ConfigOption, ENVIRONMENT, nonEmpty, selectionOf } from "../../lib/options";

export function addVpcRequestCommand(program: Command): void {
  program
    .command("vpc-request")
    .description("print what to request from the team that owns the VPC")
    .argument(...ENVIRONMENT)
    .option("--cidr <range>", "divide this range into subnets (default: network.vpcCidr)", nonEmpty)
    .option(...CONFIG)
    .addHelpText(
      "after",
      `
Prints subnets, routes, endpoints, DNS settings and network ACL entries as plain
text. It needs no AWS credentials. If the stack file has no network.subnets, it
proposes a layout; a /22 is enough for three zones.

Examples:
  ${spellCommand("vpc-request prod --cidr 10.60.0.0/22")}
  ${spellPipedCommand("vpc-request prod")} > request.txt`,
    )
    .action((environment: string, options: ConfigOption & { readonly cidr?: string }) => {
      const { printRequest } = require("./request") as typeof import("./request");
      process.exitCode = printRequest(selectionOf(environment, options), options.cidr);
    });
}
