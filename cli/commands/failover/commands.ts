/** Declares the arguments, options and help of the `failover` command. */
import { type Command, InvalidArgumentError, Option } from "commander";
import { spellCommand } from "../../../policy/spelling";
import { nonEmpty } from "../../lib/options";
import { withSource } from "../backups/commands";
import { help } from "../incidents/commands";
import { MFA_CODE, MFA_DEVICE } from "../up/commands";
import type { FailoverOptions } from "./failover";

function collectSource(value: string, before: ReadonlyMap<string, string> = new Map()): ReadonlyMap<string, string> {
  const [, claim, id] = /^([a-z0-9.-]+\/[a-z0-9.-]+)=((?:vol|snap)-[0-9a-f]+)$/.exec(value) ?? [];
  if (claim !== undefined && id !== undefined) return new Map(before).set(claim, id);
  throw new InvalidArgumentError("Give a value such as shop/data=snap-0123456789abcdef0.");
}

function collectClaim(value: string, before: readonly string[] = []): readonly string[] {
  if (/^[a-z0-9.-]+\/[a-z0-9.-]+$/.test(value)) return [...before, value];
  throw new InvalidArgumentError("Give a value such as shop/data.");
}

export function addFailoverCommand(program: Command): void {
  withSource(program.command("failover"), false)
    .description("move the applications and their data to a standby")
    .option("--secrets-identity <file>", "age identity of the secrets bundle, which decrypts the Secrets", nonEmpty)
    .option("--from-snapshots", "use snapshots, not the primary's volumes: for a lost region or a rehearsal")
    .option("--source <pvc=id>", "use this volume or snapshot for a PVC; repeatable", collectSource)
    .option("--allow-empty", "let the backup's PVCs that have no snapshot start empty")
    .option("--new-pvc <pvc>", "let a workload create this PVC, which the backup lacks; repeatable", collectClaim)
    .addOption(
      new Option("--only-volumes", "take only PVCs from the backup, and no Secrets or workloads").conflicts(
        "secretsIdentity",
      ),
    )
    .addOption(
      new Option("--file <file>", "with --only-volumes: use this etcd snapshot of any Talos cluster")
        .argParser(nonEmpty)
        .conflicts(["backup", "before", "secondAccount", "signer"]),
    )
    .option("--no-dns", "stop before the DNS records")
    .option("--ignore-unready", "write them even if workloads are missing or not ready")
    .option("--profile <name>", "AWS profile that may read the backups (default: the primary's deploy role)", nonEmpty)
    .option(...MFA_CODE)
    .option(...MFA_DEVICE)
    .option("--yes", "do not ask")
    .addHelpText(
      "after",
      `
Run it as an administrator. It deploys the standby's cluster, restores the PVCs,
starts the workloads, and writes the DNS records when they are ready. It records
its progress in the stack file, as palisade:standby.stage.
${help(
  "lost-region",
  `
  ${spellCommand("failover prod2 --identity ../snapshots.txt")} \\
    --secrets-identity ../secrets.txt --from-snapshots
  ${spellCommand("failover prod2 --identity ../snapshots.txt --only-volumes")}`,
)}`,
    )
    .action(async (environment: string, options: FailoverOptions) => {
      process.exitCode = await (require("./failover") as typeof import("./failover")).failOver(environment, options);
    });
}
