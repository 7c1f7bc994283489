/** Lists the checks of a deployment that one run may skip (docs/reference/variables.md). */
import type { Accident } from "./accidents";

/** Each check's variable, which skips it with the value `true`, and what the log then says is skipped. */
export const SKIPPABLE_CHECKS = {
  account: { variable: "PALISADE_SKIP_ACCOUNT_CHECK", subject: "the checks of the account before a first deployment" },
  backup: { variable: "PALISADE_SKIP_BACKUP", subject: "the backup before a single control plane node restarts" },
  cluster: {
    variable: "PALISADE_SKIP_CLUSTER_CHECK",
    subject:
      "the check of the cluster, replaces no node, and stores the stack's secrets without comparing them with the cluster's",
  },
  launch: { variable: "PALISADE_SKIP_LAUNCH_CHECK", subject: "the check that EC2 can launch control plane nodes" },
  role: { variable: "PALISADE_SKIP_ROLE_CHECK", subject: "the check of the caller's permissions" },
  vpc: { variable: "PALISADE_SKIP_VPC_CHECK", subject: "the check of an existing VPC" },
} as const;
export type SkippableCheck = keyof typeof SKIPPABLE_CHECKS;

/** What a command can skip by itself: a check, or the stop after an accident. */
export type CommandSkip = SkippableCheck | Accident;

/** Returns the assignment that skips a check, for advice. */
export function formatSkipSetting(check: SkippableCheck): string {
  return `${SKIPPABLE_CHECKS[check].variable}=true`;
}

/** Returns the warning for a check that its variable skips. */
export function describeSkipByVariable(check: SkippableCheck): string {
  const { variable, subject } = SKIPPABLE_CHECKS[check];
  return `${variable} is set: this run skips ${subject}`;
}

/** The values of `PALISADE_ACCEPT_CHANGES` that each let a run deploy without one of its checks. */
export const MISSING_CHECKS = ["state", "policies", "skip-preview", "offline-checks"] as const;
export type MissingCheck = (typeof MISSING_CHECKS)[number];

/** Matches the Pulumi options that skip the preview, including `-f` among other short options, as in `-yf`. */
export const PREVIEW_SKIPPING_OPTION = /^(?:--skip-preview(?!=false$)|-[dejQry]*f)/;
