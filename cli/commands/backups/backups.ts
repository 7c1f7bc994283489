/** The `backups` command lists etcd backups, and invokes the Lambda functions that create and test them. */

import { buildSecondAccountTemplate } from "../../../model/backups/second-account-template";
import { requireCaller } from "../../../operations/aws-identity";
import type { SavedBackup } from "../../../operations/backup/backup";
import type { RestoreResult } from "../../../operations/backup/restore-test";
import { ageOf, openCatalog, type Place, sizeOf, storeOf } from "../../../operations/backup/source";
import { isAccepted, type ReviewedBackup, reviewBackups } from "../../../operations/backup/trust";
import { spellDocs } from "../../../policy/spelling";
import { loadForOperation } from "../../lib/environment";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { type ConfigOption, selectionOf } from "../../lib/options";
import { formatJson, table, tell, withProgress } from "../../lib/terminal";
import { FunctionFailure, invoke } from "../access/deployed";

export interface BackupsOptions extends ConfigOption, Place {
  readonly printTemplate?: true;
  readonly now?: true;
  readonly test?: true;
  readonly all?: true;
  readonly json?: true;
}

const SHOWN = 20;
const COLUMNS = [
  { title: "BACKUP", width: 23 },
  { title: "AGE", width: 10 },
  { title: "SIZE", width: 12 },
  { title: "GENERATION", width: 12 },
  { title: "STATE", width: 12 },
  { title: "SIGNATURE", width: 11 },
];

/**
 * Lists an environment's etcd backups, after creating or testing a backup if the options ask for that. The exit code is
 * 1 if either fails, or if no complete, verified backup is recent enough.
 */
export async function backups(environment: string, options: BackupsOptions): Promise<number> {
  const { config, plan } = loadForOperation(selectionOf(environment, options));
  if (plan.backups === undefined) {
    throw new ExpectedError(
      `palisade:backups: is missing, so ${environment} has no backups; add it (${spellDocs("docs/guides/backups.md")})`,
    );
  }
  const { backup, restoreTest } = plan.backups;
  if (options.printTemplate) {
    process.stdout.write(formatJson(buildSecondAccountTemplate(config)));
    return ExitCode.passed;
  }
  // Creating the store rejects an invalid backup location before any Lambda function runs.
  storeOf(config, options);
  // A Lambda function may be silent for 15 minutes, so a short call to STS first shows whether AWS responds at all.
  if (options.now || options.test) await withProgress(requireCaller(plan.account));
  try {
    if (options.now) {
      tell("Creating a backup");
      const { signer } = (await withProgress(invoke(plan, backup.name))) as Partial<SavedBackup>;
      if (signer !== undefined && config.backups?.signers === undefined)
        tell(`Add the cluster's key to backups.signers in the stack file: ${signer}`);
    }
    if (options.test) {
      tell("Restoring the newest backup into a scratch etcd");
      const { id, objects, seconds } = (await withProgress(invoke(plan, restoreTest.name))) as RestoreResult;
      tell(`${id} restores: ${objects} objects in ${seconds.toFixed(1)} s, and accepts a write`);
    }
  } catch (error) {
    if (!(error instanceof FunctionFailure)) throw error;
    tell(error.message);
    return ExitCode.failed;
  }
  const catalog = await withProgress(openCatalog(config, options));
  const all = await withProgress(reviewBackups(catalog.store, catalog.all, catalog.trust, SHOWN));
  for (const warning of catalog.warnings) tell(warning);
  for (const { id, reason } of all.slice(0, SHOWN)) if (reason !== undefined) tell(`${id} is rejected: ${reason}`);
  process.stdout.write(options.json ? formatJson(all) : listOf(all, options.all ? all.length : SHOWN));
  const hours = backup.alarm.overdueHours ?? 0;
  const isRecent = ({ taken }: ReviewedBackup): boolean => Date.now() - taken.getTime() < hours * 3_600_000;
  if (all.some((one) => isAccepted(one) && isRecent(one))) return ExitCode.passed;
  tell(`No complete backup in the last ${hours} hours; add --now to create one, or to see why that fails.`);
  return ExitCode.failed;
}

function listOf(all: readonly ReviewedBackup[], most: number): string {
  if (all.length === 0) return "";
  const rows = all
    .slice(0, most)
    .map((one) => [
      one.id,
      ageOf(one),
      sizeOf(one),
      one.generation,
      one.isWhole ? "complete" : "incomplete",
      one.signature ?? "unchecked",
    ]);
  const footer = all.length > most ? `and ${all.length - most} older ones: add --all\n` : "";
  return `${table(COLUMNS, rows)}\n${footer}`;
}
