/** ARNs of KMS keys, a different one for each purpose, so that tests notice a wrong key. */
import type { KmsKeyPurpose } from "../../model/arns";

export const keyArn = (purpose: string) => `arn:aws:kms:eu-central-1:111122223333:key/${purpose}`;

export const keyArns = {
  volumes: keyArn("volumes"),
  secrets: keyArn("secrets"),
  "machine-configs": keyArn("machine-configs"),
  logs: keyArn("logs"),
  backups: keyArn("backups"),
  alarms: keyArn("alarms"),
  forensics: keyArn("forensics"),
} satisfies Record<KmsKeyPurpose, string>;
