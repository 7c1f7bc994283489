/** The `restore` command decrypts a backup with the user's age identity, and writes it to a file. */
import { text } from "node:stream/consumers";
import { type BackupSelectionOptions, readNewestValidBackup } from "../../incident/backup-source";
import { loadEnvironmentLeniently } from "../../lib/environment";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { toEnvironmentSelection } from "../../lib/options";
import { rejectExistingFile, streamToNewPrivateFile } from "../../lib/private-file";
import { printNotice } from "../../lib/terminal";

export interface RestoreBackupOptions extends BackupSelectionOptions {
  readonly identity: string;
  readonly out: string;
}

/**
 * Writes a backup's etcd snapshot or secrets bundle to a new file, without changing any cluster. Returns the exit code.
 */
export async function restoreBackupToFile(environment: string, options: RestoreBackupOptions): Promise<number> {
  const { out, secrets } = options;
  const { config } = loadEnvironmentLeniently(toEnvironmentSelection(environment, options));
  const isPiped = out === "-";
  // Only the Talos secrets bundle may be written to a pipe, and an etcd snapshot may not. Damage in a snapshot may be
  // detected only when its end is read, and by then the receiving program would already have most of the damaged
  // snapshot.
  if (isPiped && (!secrets || process.stdout.isTTY)) {
    throw new ExpectedError(
      secrets
        ? "--out: writing to - (standard output) would show the secrets bundle's private keys on the screen"
        : "--out: an etcd snapshot cannot be written to - (standard output)",
      { next: secrets ? "pipe the output into another command, or name a new file" : "name a new file" },
    );
  }
  if (!isPiped) rejectExistingFile(out);
  const source = await readNewestValidBackup(config, options, async ({ store, backup, manifest, decrypter }) => {
    const content = store[secrets ? "secrets" : "snapshot"](backup, manifest, decrypter);
    if (isPiped) process.stdout.write(await text(content));
    else await streamToNewPrivateFile(out, content);
  });
  const { talos, kubernetes } = source.manifest;
  printNotice(`Restored ${source.backup.id}, of Talos ${talos} and Kubernetes ${kubernetes}.`);
  if (!isPiped) printNotice(`${out} is not encrypted: delete it when you are done.`);
  return ExitCode.passed;
}
