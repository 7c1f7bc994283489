/** Defines the arguments, options and help of the `preview` command. */
import { type Command, Option } from "commander";
import { spellCommand } from "../../../policy/spelling";
import type { EnvironmentSelection } from "../../lib/environment";
import {
  CONFIG,
  type ConfigOption,
  nonEmpty,
  OPTIONAL_ENVIRONMENT,
  preparedKeys,
  selectionOf,
} from "../../lib/options";

/** A function that runs the preview on Pulumi's own engine, and resolves with the exit code. */
export type EnginePreview = (
  selection: EnvironmentSelection & { readonly json: boolean; readonly download: boolean },
) => Promise<number>;

interface Options extends ConfigOption {
  readonly json?: true;
  readonly full?: true;
  readonly against?: string;
  readonly engine?: string;
  readonly download?: true;
}

export function previewCommand(program: Command, engine?: EnginePreview): void {
  const command = program
    .command("preview")
    .description("show resources, exposure, cost and policy results")
    .argument(...OPTIONAL_ENVIRONMENT)
    .option(...CONFIG)
    .option("--full", "print resources, network, ports, hardening and every policy")
    .option("--json", "print preview.json instead of text")
    .addOption(
      new Option("--against <git-ref>", "show what changes since this commit, as the gate's comment does")
        .argParser(nonEmpty)
        .conflicts(["full", "json", "engine"]),
    )
    .addHelpText(
      "after",
      `
Examples:
  ${spellCommand("preview")}
  ${spellCommand("preview prod")}
  ${spellCommand("preview prod --full")}
  ${spellCommand("preview prod --json")}
  ${spellCommand("preview prod --against origin/main")}
  ${spellCommand("preview staging --config /path/to/changed.yaml")}

Files: .palisade/<environment>/state.json, plan.json, preview.json, and
machine/*.yaml, with temporary secrets created for this run

Exit codes:
  0  every mandatory policy passed; with --against: as for gate --baseline
  1  a mandatory policy failed or is undecided
  2  could not be evaluated (invalid configuration, wrong usage)`,
    )
    .action(async (environment: string, options: Options) => {
      const json = options.json === true;
      const selection = { ...selectionOf(environment, options), json };
      if (engine !== undefined && options.engine === "pulumi") {
        process.exitCode = await engine({ ...selection, download: options.download === true });
        return;
      }
      const keys = preparedKeys();
      if (options.against !== undefined) {
        const { previewChange } = require("./against") as typeof import("./against");
        process.exitCode = await previewChange({ ...selectionOf(environment, options), keys }, options.against);
        return;
      }
      const { preview } = require("./preview") as typeof import("./preview");
      process.exitCode = await preview({ ...selection, full: options.full === true, keys });
    });
  if (engine !== undefined) addEngine(command);
}

function addEngine(command: Command): void {
  command
    .addOption(
      new Option("--engine <engine>", "what runs the program: the offline recorder or Pulumi's engine")
        .choices(["recorded", "pulumi"])
        .default("recorded"),
    )
    .option("--download", "run Pulumi's installer if PATH has no Pulumi CLI")
    .addHelpText(
      "after",
      `
With --engine pulumi, the Pulumi CLI runs the program and the policy pack with
mock providers, and no files are written. The CLI is the one on PATH. If
there is none, it is built from its pinned Go module, or with --download it is
Pulumi's own release.

Example:
  ${spellCommand("preview staging --engine pulumi")}`,
    );
}
