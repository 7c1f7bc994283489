/**
 * Contains the handlers of the `etcd-backup` and `restore-test` Lambda functions. model/backups/backups.ts sets their
 * environment variables.
 */
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { type BackupContext, saveBackup } from "../backup/backup";
import { createKmsAgeRecipient } from "../backup/kms-recipient";
import { createEtcdMemberReader } from "../backup/members";
import { type RestoreTestResult, runRestoreTest } from "../backup/restore-test";
import { BackupStore } from "../backup/store";
import { readRunningVersions } from "../backup/versions";
import { logToStandardOutput } from "../log";
import { fetchSecretsBundle, requireEnvironmentVariable, runLambdaJob } from "./job";

/** Handles an invocation of the `etcd-backup` Lambda function, which saves an encrypted backup of etcd in S3. */
export function backup({ survivor }: { readonly survivor?: string }): ReturnType<typeof saveBackup> {
  return runLambdaJob(async () => {
    const now = new Date();
    const bundle = await fetchSecretsBundle(requireEnvironmentVariable("BUNDLE_ARN"));
    const addresses = requireEnvironmentVariable("CONTROL_PLANES").split(",");
    const planned = {
      talos: requireEnvironmentVariable("TALOS_VERSION"),
      kubernetes: requireEnvironmentVariable("KUBERNETES_VERSION"),
    };
    const versions = await readRunningVersions(addresses, bundle, planned, logToStandardOutput);
    return await saveBackup(
      {
        ...readSharedSettings(),
        ...(await createEtcdMemberReader(
          { bundle, role: requireEnvironmentVariable("TALOS_ROLE"), addresses, survivor },
          now,
        )),
        about: { environment: requireEnvironmentVariable("ENVIRONMENT"), ...versions },
        bundle,
        recipients: requireEnvironmentVariable("AGE_RECIPIENTS").split(","),
        secretsRecipients: requireEnvironmentVariable("SECRETS_RECIPIENTS").split(","),
      },
      now,
    );
  });
}

/** Handles an invocation of the `restore-test` Lambda function, which checks that a backup can be restored. */
export function restoreTest(): Promise<RestoreTestResult> {
  return runLambdaJob(() =>
    runRestoreTest({
      ...readSharedSettings(),
      environment: requireEnvironmentVariable("ENVIRONMENT"),
      quotaBytes: Number(requireEnvironmentVariable("ETCD_QUOTA_BYTES")),
      programs: resolve(__dirname, requireEnvironmentVariable("ETCD_FOLDER")),
      scratch: join(tmpdir(), "restore-test"),
    }),
  );
}

function readSharedSettings(): Pick<BackupContext, "store" | "testKey" | "signers" | "log"> {
  return {
    store: new BackupStore(requireEnvironmentVariable("BUCKET"), { region: requireEnvironmentVariable("AWS_REGION") }),
    testKey: createKmsAgeRecipient(requireEnvironmentVariable("TEST_KEY")),
    signers: process.env["SIGNERS"]?.split(",") ?? [],
    log: logToStandardOutput,
  };
}
