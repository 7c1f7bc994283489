/** Connects `palisade restore-namespace` to backups, local files and the terminal. */
import { AwsLookups } from "../../operations/access/aws-lookups";
import { EtcdDatabase } from "../../operations/etcd/database";
import type { StoredObject } from "../../operations/etcd/stored-object";
import { describeBackup } from "../../operations/incidents/rebuild-snapshot";
import { planNamespaceRestore, readNamespace } from "../../operations/incidents/restore-namespace";
import type { Bytes } from "../../pki/age-stream";
import { firstSound, type SourceOptions } from "../backups/source";
import { type IncidentOptions, runProcedure } from "./procedure";
import { readSnapshotFile } from "./snapshot-files";

export interface RestoreNamespaceOptions extends IncidentOptions, SourceOptions {
  readonly file?: string;
  readonly withoutVolumes?: true;
}

export function restoreNamespace(
  environment: string,
  namespace: string,
  options: RestoreNamespaceOptions,
): Promise<number> {
  return runProcedure("restore-namespace", environment, options, async (deployed) => {
    const bundle = await new AwsLookups(deployed.config).bundle();
    let objects: readonly StoredObject[] = [];
    const read = async (content: Bytes): Promise<void> => {
      objects = await readNamespace(await EtcdDatabase.open(content), namespace, bundle.secretboxEncryptionSecret);
    };
    if (options.file === undefined)
      await firstSound(deployed.config, options, (source) => read(describeBackup(source).read()));
    else await readSnapshotFile(options.file, options.identity, read);
    return await planNamespaceRestore(deployed, namespace, objects, options.withoutVolumes === true);
  });
}
