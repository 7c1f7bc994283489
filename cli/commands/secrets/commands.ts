/** Declares the arguments, options and help of `secrets new`, `secrets check` and `secrets encrypt`. */
import type { Command } from "commander";
import { spellCommand, spellPipedCommand } from "../../../policy/spelling";
import { collected, nonEmpty } from "../../lib/options";
import type { CheckOptions, WriteOptions } from "./secrets";

export function secretsCommands(program: Command): void {
  const secrets = program
    .command("secrets")
    .description("create, check or encrypt a Talos secrets bundle")
    .addHelpText("after", `\nExample:\n  ${spellCommand("secrets check secrets.yaml")}`);

  secrets
    .command("new")
    .description("create a bundle, encrypted with age")
    .option("--recipient <recipient>", "age recipient who can decrypt it (age1...); may be repeated", collected)
    .option("-o, --output <file>", "write to this new file; - or no file means standard output", nonEmpty)
    .option("--plain-text", "write it unencrypted, mode 0600; needs -o")
    .addHelpText(
      "after",
      `
Examples:
  ${spellCommand("secrets new --recipient age1... -o ../secrets.yaml.age")}
  ${spellPipedCommand("secrets new --recipient age1...")} | ssh vault 'cat > it'`,
    )
    .action(async (options: WriteOptions) => {
      const { secretsNew } = require("./secrets") as typeof import("./secrets");
      process.exitCode = await secretsNew(options);
    });

  secrets
    .command("check")
    .description("check a plain or encrypted bundle, and print its public details")
    .argument("<file>", "secrets bundle in talosctl's format; - for standard input", nonEmpty)
    .option("--identity <file>", "age identity that decrypts the bundle; - for standard input", nonEmpty)
    .option("--json", "print JSON")
    .addHelpText(
      "after",
      `
Examples:
  ${spellCommand("secrets check secrets.yaml")}
  ${spellCommand("secrets check secrets.yaml.age --identity key.txt --json")}
  age -d key.txt.age | ${spellCommand("secrets check secrets.yaml.age --identity -")}

Exit codes:
  0  the bundle is valid
  1  it has problems
  2  could not be checked`,
    )
    .action(async (file: string, options: CheckOptions) => {
      const { secretsCheck } = require("./secrets") as typeof import("./secrets");
      process.exitCode = await secretsCheck(file, options);
    });

  secrets
    .command("encrypt")
    .description("check a plain bundle and write it encrypted with age beside it")
    .argument("<file>", "plain secrets bundle; - for standard input", nonEmpty)
    .option("--recipient <recipient>", "age recipient who can decrypt it (age1...); may be repeated", collected)
    .option("-o, --output <file>", "write to this new file instead of <file>.age", nonEmpty)
    .addHelpText(
      "after",
      `
Example:
  ${spellCommand("secrets encrypt secrets.yaml --recipient age1...")}`,
    )
    .action(async (file: string, options: WriteOptions) => {
      const { secretsEncrypt } = require("./secrets") as typeof import("./secrets");
      process.exitCode = await secretsEncrypt(file, options);
    });
}
