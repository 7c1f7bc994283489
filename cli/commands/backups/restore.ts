/** The `restore` command decrypts a backup with the user's age identity, and writes it to a file. */
import { text } from "node:stream/consumers";
import { loadForOperation } from "../../lib/environment";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { selectionOf } from "../../lib/options";
import { tell } from "../../lib/terminal";
import { refuseExisting, streamToNewFile } from "../secrets/private-file";
import { firstSound, type SourceOptions } from "./source";

export interface RestoreOptions extends SourceOptions {
  readonly output: string;
}

/**
 * Writes a backup's etcd snapshot or secrets bundle to a new file, without changing any cluster. Returns the exit code.
 */
export async function restore(environment: string, options: RestoreOptions): Promise<number> {
  const { output, secrets } = options;
  const { config } = loadForOperation(selectionOf(environment, options));
  const isPiped = output === "-";
  // An etcd snapshot is never piped, because damage may show only at its end, when the reader already has most of it.
  if (isPiped && (!secrets || process.stdout.isTTY)) {
    throw new ExpectedError("--output: - is only for --secrets into a pipe; name a new file");
  }
  if (!isPiped) refuseExisting(output);
  const source = await firstSound(config, options, async ({ store, backup, manifest, decrypter }) => {
    const content = store[secrets ? "secrets" : "snapshot"](backup, manifest, decrypter);
    if (isPiped) process.stdout.write(await text(content));
    else await streamToNewFile(output, content);
  });
  const { talos, kubernetes } = source.manifest;
  tell(`Restored ${source.backup.id}, of Talos ${talos} and Kubernetes ${kubernetes}.`);
  if (!isPiped) tell(`${output} is not encrypted: delete it when you are done.`);
  return ExitCode.passed;
}
