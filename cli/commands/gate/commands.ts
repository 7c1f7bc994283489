/** Defines the arguments, options and help of the `gate` command. */

import { type Command, Option } from "commander";
import { spellCommand } from "../../../policy/spelling";
import { CONFIG, ENVIRONMENT_OR_STATE, nonEmpty, type SourceOptions, STATE, sourceOf } from "../../lib/options";
import type { GateFormat } from "./forms";
import type { GateArgs } from "./gate";

const FORMATS = ["text", "json", "sarif", "junit", "markdown"] as const satisfies readonly GateFormat[];

export function gateCommand(program: Command): void {
  program
    .command("gate")
    .description("evaluate the policies in CI, and compare with a baseline")
    .argument(...ENVIRONMENT_OR_STATE)
    .option(...STATE)
    .option("--refresh-log <file>", "with --state: find additions in this event log of a refresh", nonEmpty)
    .option(...CONFIG)
    .addOption(new Option("--format <format>", "format of the report").choices(FORMATS).default("text"))
    .option("--baseline <file>", "fail only for findings that are new or worse since this JSON report", nonEmpty)
    .option("--out <file>", "write the report to this file, and nothing to the terminal", nonEmpty)
    .option("--reports <folder>", "also write it there as JSON, SARIF, JUnit and Markdown", nonEmpty)
    .addHelpText(
      "after",
      `
Runs the offline preview, so it needs no AWS credentials or Pulumi plugins.
policy/config/<environment>.json sets the enforcement levels. A finding that
policy/suppressions.yaml suppresses is reported as open, and does not fail the
gate until the suppression expires. With a baseline, the report also says what
the change does to data, access, nodes, ports and cost, and a change that cannot
be deployed fails the gate.

Examples:
  ${spellCommand("gate prod")}
  ${spellCommand("gate prod --format sarif --out palisade.sarif")}
  ${spellCommand("gate prod --format json --out baseline.json")}
  ${spellCommand("gate prod --baseline baseline.json --reports reports")}
  pulumi stack export -s prod --show-secrets | ${spellCommand("gate --state -")}

Exit codes:
  0  every mandatory policy passed; with a baseline: nothing is new or worse
  1  a mandatory policy failed or is undecided, or the change cannot be deployed
  2  could not be evaluated (invalid configuration or file, wrong usage)`,
    )
    .action(async (environment: string | undefined, options: SourceOptions & Omit<GateArgs, "source">) => {
      const source = sourceOf(environment, options);
      const { gate } = require("./gate") as typeof import("./gate");
      process.exitCode = await gate({ ...options, source });
    });
}
