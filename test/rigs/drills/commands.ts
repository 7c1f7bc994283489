/** `npm run test:drill`: arguments and help. */
import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { Argument, type Command } from "commander";
import type { Scenario } from "./drill";

const FOLDER = join(__dirname, "scenarios");
export const DRILLS = readdirSync(FOLDER).map((file) => basename(file, ".ts"));

export function drillCommand(program: Command): void {
  program
    .command("test:drill")
    .alias("drill")
    .description("practice an incident on real Talos nodes, while a client writes")
    .addArgument(new Argument("<drill>", "what happens").choices(DRILLS))
    .addHelpText(
      "after",
      `
Prints a timeline, the writes that were lost, and the manual steps.
Needs what the lab needs (npm run lab -- --help), and Python for moto, which
emulates AWS.

Examples:
  npm run test:drill -- lost-node
  npm run test:drill -- lost-quorum

Exit codes:
  0  the cluster is back, with every write that it must have
  1  it is not
  2  could not be started (no root, a tool's error)`,
    )
    .action(async (name: string) => {
      const { runDrill } = require("./drill") as typeof import("./drill");
      process.exitCode = await runDrill(name, require(join(FOLDER, name)) as Scenario);
    });
}
