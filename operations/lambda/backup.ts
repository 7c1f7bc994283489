/**
 * Contains the handlers of the `etcd-backup` and `restore-test` Lambda functions. model/backups/backups.ts sets their
 * environment variables.
 */
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { type BackupWork, saveBackup } from "../backup/backup";
import { kmsKey } from "../backup/kms-recipient";
import { connectMembers } from "../backup/members";
import { type RestoreResult, testRestore } from "../backup/restore-test";
import { BackupStore } from "../backup/store";
import { readRunningVersions } from "../backup/versions";
import { toStandardOutput } from "../log";
import { bundleAt, job, variable } from "./job";

/** Handles an invocation of the `etcd-backup` Lambda function, which saves an encrypted backup of etcd in S3. */
export function backup({ survivor }: { readonly survivor?: string }): ReturnType<typeof saveBackup> {
  return job(async () => {
    const now = new Date();
    const bundle = await bundleAt(variable("BUNDLE_ARN"));
    const addresses = variable("CONTROL_PLANES").split(",");
    const planned = { talos: variable("TALOS_VERSION"), kubernetes: variable("KUBERNETES_VERSION") };
    const versions = await readRunningVersions(addresses, bundle, planned, toStandardOutput);
    return await saveBackup(
      {
        ...readSharedSettings(),
        ...(await connectMembers({ bundle, role: variable("TALOS_ROLE"), addresses, survivor }, now)),
        about: { environment: variable("ENVIRONMENT"), ...versions },
        bundle,
        recipients: variable("AGE_RECIPIENTS").split(","),
        secretsRecipients: variable("SECRETS_RECIPIENTS").split(","),
      },
      now,
    );
  });
}

/** Handles an invocation of the `restore-test` Lambda function, which checks that a backup can be restored. */
export function restoreTest(): Promise<RestoreResult> {
  return job(() =>
    testRestore({
      ...readSharedSettings(),
      environment: variable("ENVIRONMENT"),
      quotaBytes: Number(variable("ETCD_QUOTA_BYTES")),
      programs: resolve(__dirname, variable("ETCD_FOLDER")),
      scratch: join(tmpdir(), "restore-test"),
    }),
  );
}

function readSharedSettings(): Pick<BackupWork, "store" | "testKey" | "signers" | "log"> {
  return {
    store: new BackupStore(variable("BUCKET"), { region: variable("AWS_REGION") }),
    testKey: kmsKey(variable("TEST_KEY")),
    signers: process.env["SIGNERS"]?.split(",") ?? [],
    log: toStandardOutput,
  };
}
