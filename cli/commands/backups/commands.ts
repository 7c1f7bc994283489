/** Declares the arguments, options and help of the `backups` and `restore` commands. */
import { type Command, InvalidArgumentError, Option } from "commander";
import { spellCommand } from "../../../policy/spelling";
import { CONFIG, ENVIRONMENT, nonEmpty } from "../../lib/options";
import type { BackupsOptions } from "./backups";
import type { RestoreOptions } from "./restore";

const PROFILE = ["--profile <name>", "AWS profile for the bucket", nonEmpty] as const;

function parseSigner(text: string): string {
  const { SIGNER } = require("../../../pki/backup-signature") as typeof import("../../../pki/backup-signature");
  if (SIGNER.test(text)) return text;
  throw new InvalidArgumentError("Use ed25519- and 64 hexadecimal digits, as backups --now prints it.");
}

function parseTime(text: string): Date {
  const time = new Date(text);
  // The parsed time is compared with the text, because `Date` accepts days such as February 30.
  if (/T\d\d:\d\d(?::\d\d)?Z$/.test(text) && time.toJSON()?.startsWith(text.slice(0, -1))) return time;
  throw new InvalidArgumentError("Use a time in UTC, such as 2026-12-24T03:00Z.");
}

/** Adds the environment argument, and the options that select which copy of the backups to read and to trust. */
function withPlace(command: Command): Command {
  return command
    .argument(...ENVIRONMENT)
    .option("--region <region>", "read the copy in this region of account.backupRegions", nonEmpty)
    .option("--second-account", "read the copy of backups.secondAccount")
    .option("--signer <key>", "trust this key instead of backups.signers", parseSigner)
    .option(...CONFIG);
}

/** Adds the environment argument, and the options that select one backup and decrypt it. */
export function withSource(command: Command, needsIdentity = true): Command {
  const identity = new Option("--identity <file>", "age identity of a recipient; - for standard input");
  return withPlace(command)
    .addOption(identity.argParser(nonEmpty).makeOptionMandatory(needsIdentity))
    .option("--before <time>", "ignore backups that S3 stored from this time on", parseTime)
    .option("--backup <id>", "use this backup instead of the newest complete one", nonEmpty);
}

export function backupCommands(program: Command): void {
  withPlace(program.command("backups"))
    .description("list etcd backups, or create and test one")
    .option("--now", "create a backup first")
    .option("--test", "restore the newest into a scratch etcd, as happens monthly")
    .option("--all", "list every backup, and not only the newest 20")
    .option("--json", "print JSON, with every backup")
    .option(...PROFILE)
    .option("--print-template", "print the CloudFormation template for a second account")
    .addHelpText(
      "after",
      `
Examples:
  ${spellCommand("backups prod")}
  ${spellCommand("backups prod --now --test")}

Exit codes:
  0  the newest complete, verified backup is recent enough
  1  it is too old, there is none, or --now or --test failed
  2  could not be checked: no permission, no connection, wrong usage`,
    )
    .action(async (environment: string, options: BackupsOptions) => {
      process.exitCode = await (require("./backups") as typeof import("./backups")).backups(environment, options);
    });

  withSource(program.command("restore"))
    .description("decrypt and verify a backup, and write it to a file")
    .requiredOption("-o, --output <file>", "a new file, mode 0600; with --secrets also - for a pipe", nonEmpty)
    .option("--secrets", "the secrets bundle instead of etcd's snapshot")
    .option(...PROFILE)
    .addHelpText(
      "after",
      `
Changes no cluster: rebuild does that. If the newest backup is damaged or its
signature is invalid, it says so and uses the previous one.

Examples:
  ${spellCommand("restore prod --identity ../snapshots.txt -o ../etcd.db")}
  ${spellCommand("restore prod --secrets --identity ../secrets.txt -o ../talos.yaml")}

Exit codes:
  0  written
  2  nothing was written: no backup, a wrong identity, no permission`,
    )
    .action(async (environment: string, options: RestoreOptions) => {
      process.exitCode = await (require("./restore") as typeof import("./restore")).restore(environment, options);
    });
}
