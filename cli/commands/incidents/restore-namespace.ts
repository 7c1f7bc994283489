/** The `restore-namespace` command restores a namespace from a backup or a snapshot file, or exports it as YAML. */

import { AwsLookups } from "../../../operations/access/aws-lookups";
import { findEncryptionKeys } from "../../../operations/etcd/encryption-keys";
import { exportNamespace } from "../../../operations/incidents/export-namespace";
import { planNamespaceRestore, readNamespace } from "../../../operations/incidents/restore-namespace";
import { listSecretboxKeys } from "../../../pki/bundle";
import { spellDocs } from "../../../policy/spelling";
import { loadForOperation } from "../../lib/environment";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { STANDARD_INPUT } from "../../lib/input-text";
import { selectionOf } from "../../lib/options";
import { tell } from "../../lib/terminal";
import { readBundleText } from "../secrets/bundle-file";
import { refuseExisting, writeNewFile } from "../secrets/private-file";
import { refusal } from "../secrets/private-input";
import { renderExport, summarizeExport } from "./export-text";
import { type IncidentOptions, runProcedure } from "./procedure";
import { type DatabaseOptions, readDatabase } from "./snapshot-files";

export interface RestoreNamespaceOptions extends IncidentOptions, DatabaseOptions {
  readonly withoutVolumes?: true;
  readonly output?: string;
  readonly withRbac?: true;
  /** The file that contains the old cluster's keys for encrypting Secrets. */
  readonly withSecrets?: string;
}

/** Restores a namespace into the cluster, or with `--output` writes it to a YAML file. Returns the exit code. */
export async function restoreNamespace(
  environment: string,
  namespace: string,
  options: RestoreNamespaceOptions,
): Promise<number> {
  const { identity, file, output, withRbac, withSecrets } = options;
  const problems = [
    (identity ?? file) === undefined &&
      "--identity: is needed to read a backup; add it, or name a snapshot with --file",
    output === undefined &&
      (withRbac ?? withSecrets) !== undefined &&
      "--with-rbac, --with-secrets: are only for --output; a restore into the same cluster includes both",
    output === STANDARD_INPUT && "--output: cannot be -, because the YAML is for review; name a new file",
  ].filter((problem) => problem !== false);
  if (problems.length > 0) throw new ExpectedError(problems.join("\n"));
  if (output !== undefined) return await writeNamespace(environment, namespace, output, options);
  return await runProcedure("restore-namespace", environment, options, async (deployed) => {
    const keys = listSecretboxKeys(await new AwsLookups(deployed.config).bundle());
    const saved = await readDatabase(
      () => deployed.config,
      options,
      (database) => readNamespace(database, namespace, ...keys),
    );
    return await planNamespaceRestore(deployed, namespace, saved, options.withoutVolumes === true);
  });
}

/**
 * Writes a namespace from a backup to a new YAML file, without calling any cluster. With `--file`, it needs neither AWS
 * nor a stack file.
 */
async function writeNamespace(
  environment: string,
  namespace: string,
  output: string,
  options: RestoreNamespaceOptions,
): Promise<number> {
  refuseExisting(output);
  const keys = options.withSecrets === undefined ? [] : await readKeys(options.withSecrets, options.identity);
  const result = await readDatabase(
    () => loadForOperation(selectionOf(environment, options)).config,
    options,
    (database) => exportNamespace(database, namespace, { keys, withRbac: options.withRbac === true }),
  );
  writeNewFile(output, renderExport(result), { encrypted: false });
  for (const line of summarizeExport(result)) tell(line.trimStart(), line.startsWith(" ") ? "  " : "");
  tell("");
  tell(`Wrote ${output}. Read it before you apply it: ${spellDocs("docs/runbooks/new-cluster.md")}`);
  if (keys.length > 0) tell("Its Secrets are not encrypted: do not commit it, and delete it when you are done.");
  return ExitCode.passed;
}

async function readKeys(file: string, identity: string | undefined): Promise<readonly string[]> {
  const keys = findEncryptionKeys((await readBundleText(file, identity)).text);
  if (keys.length > 0) return keys;
  throw refusal(
    file,
    "has no key that encrypts Secrets",
    "name the old cluster's secrets bundle, or the machine configuration of one of its control plane nodes",
  );
}
