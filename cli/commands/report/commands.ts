/** Declares the arguments, options and help text of the `report` command. */
import { type Command, Option } from "commander";
import { spellCommand } from "../../../policy/spelling";
import { CONFIG, ENVIRONMENT_OR_STATE, nonEmpty, type SourceOptions, STATE, sourceOf } from "../../lib/options";
import type { ReportFormat } from "./report";

/** The default output file for each report format. */
const FILES: Readonly<Record<ReportFormat, string>> = { html: "palisade-report.html", oscal: "palisade-report.json" };

interface ReportOptions extends SourceOptions {
  readonly format: ReportFormat;
  readonly out?: string;
}

export function reportCommand(program: Command): void {
  program
    .command("report")
    .description("write a compliance report in HTML or OSCAL")
    .argument(...ENVIRONMENT_OR_STATE)
    .option(...STATE)
    .option(...CONFIG)
    .addOption(
      new Option("--format <format>", "a web page, or OSCAL 1.1 assessment results in JSON")
        .choices(Object.keys(FILES))
        .default("html"),
    )
    .option("--out <file>", `file to write (default: ${Object.values(FILES).join(" or ")})`, nonEmpty)
    .addHelpText(
      "after",
      `
The page is a single file that works offline. It shows each item of the
checklist with its policies, the network, the port matrix, the node hardening,
and the evidence that you must collect yourself. An exported state has no plan,
so its page only has the checklist.

Examples:
  ${spellCommand("report prod")}
  ${spellCommand("report prod --out prod.html")}
  ${spellCommand("report prod --format oscal --out prod-results.json")}
  pulumi stack export -s prod --show-secrets | ${spellCommand("report --state -")}

Exit codes:
  0  written; every mandatory policy passed
  1  written; a mandatory policy failed or is undecided
  2  nothing written (bad configuration, bad file, wrong usage)`,
    )
    .action(async (environment: string | undefined, options: ReportOptions) => {
      const source = sourceOf(environment, options);
      const { report } = require("./report") as typeof import("./report");
      process.exitCode = await report(source, options.format, options.out ?? FILES[options.format]);
    });
}
