/** Declares the arguments, options and help of the `isolate`, `revoke`, `rebuild` and `restore-namespace` commands. */
import { type Command, Option } from "commander";
import { spellCommand, spellDocs, spellPipedCommand } from "../../../policy/spelling";
import { CONFIG, ENVIRONMENT, nonEmpty } from "../../lib/options";
import { withSource } from "../backups/commands";
import type { IsolateOptions, RevokeOptions } from "./incidents";
import type { RebuildOptions } from "./rebuild";
import type { RestoreNamespaceOptions } from "./restore-namespace";

const YES = ["--yes", "do not ask"] as const;

function createFileOption(): Option {
  return new Option("--file <file>", "use this etcd snapshot, db file or snapshot.db.age")
    .argParser(nonEmpty)
    .conflicts(["backup", "before", "from", "region", "secondAccount", "signer"]);
}

/** Returns the end of an incident command's help: its runbook, its examples and its exit codes. */
export function help(runbook: string, examples: string): string {
  return `
Shows what it will do, and asks once. After an interruption, run it again.
Runbook: ${spellDocs(`docs/runbooks/${runbook}.md`)}

Examples:${examples}

Exit codes:
  0  done
  1  started, but not finished: the last lines say why
  2  nothing was changed`;
}

export function incidentCommands(program: Command): void {
  program
    .command("isolate")
    .description("isolate a suspect node, and keep its disks as evidence")
    .argument(...ENVIRONMENT)
    .argument("<node>", "instance ID, IP address, node name, or a control plane node's letter", nonEmpty)
    .option("--lose-quorum", "even if etcd loses its quorum without this node")
    .option("--end", "terminate the isolated node, so that it can be replaced")
    .option("--discard-disk", "with --end: even if its disk can never be read")
    .option(...YES)
    .option(...CONFIG)
    .addHelpText(
      "after",
      help(
        "compromised-node",
        `
  ${spellCommand("isolate prod i-0123456789abcdef0")}
  ${spellCommand("isolate prod b --end")}`,
      ),
    )
    .action(async (environment: string, node: string, options: IsolateOptions) => {
      process.exitCode = await (require("./incidents") as typeof import("./incidents")).isolate(
        environment,
        node,
        options,
      );
    });

  program
    .command("revoke")
    .description("revoke all client certificates and bootstrap tokens")
    .argument(...ENVIRONMENT)
    .option("--print-authority", "only print the CA and tokens for the stack file")
    .option(...YES)
    .option(...CONFIG)
    .addHelpText(
      "after",
      help(
        "leaked-talosconfig",
        `
  ${spellCommand("revoke prod")}
  ${spellPipedCommand("revoke prod --print-authority")} |
    pulumi config set -s prod --secret palisade:talosAuthority`,
      ),
    )
    .action(async (environment: string, options: RevokeOptions) => {
      process.exitCode = await (require("./incidents") as typeof import("./incidents")).revoke(environment, options);
    });

  withSource(program.command("rebuild"))
    .description("restore etcd from a surviving member or from a backup")
    .option("--from <environment>", "use the backups of this other stack", nonEmpty)
    .option("--profile <name>", "AWS profile that may read those backups", nonEmpty)
    .addOption(createFileOption())
    .option("--replace-running", "even if etcd is healthy: back it up, then replace it")
    .option("--discard-unsaved", "also wipe nodes whose data cannot be backed up")
    .option(...YES)
    .addHelpText(
      "after",
      help(
        "lost-quorum",
        `
  ${spellCommand("rebuild prod --identity ../snapshots.txt")}
  ${spellCommand("rebuild prod --identity ../snapshots.txt --backup survivor")}
  ${spellCommand("rebuild prod --identity ../snapshots.txt --file ../etcd.db")}
  ${spellCommand("rebuild prod2 --identity ../snapshots.txt --replace-running")} \\
    --from prod --region eu-west-1 --profile prod`,
      ),
    )
    .action(async (environment: string, options: RebuildOptions) => {
      process.exitCode = await (require("./rebuild") as typeof import("./rebuild")).rebuild(environment, options);
    });

  withSource(program.command("restore-namespace"), false)
    .description("restore a namespace with its volumes, or write it as YAML")
    .argument("<namespace>", "the namespace, which need not exist", nonEmpty)
    .addOption(createFileOption())
    .option("--without-volumes", "restore no PVC that had data, but all workloads")
    .addOption(
      new Option("-o, --output <file>", "change no cluster, and write YAML to this new file")
        .argParser(nonEmpty)
        .conflicts("withoutVolumes"),
    )
    .option("--with-rbac", "with --output: include objects that grant permissions")
    .option(
      "--with-secrets <file>",
      "with --output: include Secrets, using the old cluster's secrets bundle or control plane configuration; - for standard input",
      nonEmpty,
    )
    .option("--profile <name>", "AWS profile that may read the backups", nonEmpty)
    .option(...YES)
    .addHelpText(
      "after",
      help(
        "lost-quorum",
        `
  ${spellCommand("restore-namespace prod shop --identity ../snapshots.txt")}

For another cluster (${spellDocs("docs/runbooks/new-cluster.md")}):
  ${spellCommand("restore-namespace prod shop --identity ../id.txt -o shop.yaml")}
  ${spellCommand("restore-namespace prod2 shop --file ../etcd.db -o shop.yaml")}`,
      ),
    )
    .action(async (environment: string, namespace: string, options: RestoreNamespaceOptions) => {
      const { restoreNamespace } = require("./restore-namespace") as typeof import("./restore-namespace");
      process.exitCode = await restoreNamespace(environment, namespace, options);
    });
}
