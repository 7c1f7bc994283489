/** Decides which settings the `rotate` command writes next, and what it must wait for first. */
import { findRevert, formatRotation, type KeySettings, parseRotation } from "../../../config/schema/keys-schema";
import type { StackConfig } from "../../../config/schema/schema";
import { describeNodes, nameKeys } from "../../../model/control-plane/key-rotation";
import { defined } from "../../../model/defined";
import type { KeyReport } from "../../../operations/reconcile/key-rotation";
import { spellCommand } from "../../../policy/spelling";
import type { ConfigOption } from "../../lib/options";

export interface RotateOptions extends ConfigOption {
  readonly dryRun?: true;
  readonly revert?: true;
  readonly renew?: true;
  readonly skipWait?: true;
}

/**
 * The lifetime of a pod's service account token, for IRSA too. `rotate` waits this long, because pods on control plane
 * nodes started while old API servers still signed tokens with the old key.
 */
const TOKEN_MILLISECONDS = 3_600_000;

/** Returns the `keys` settings to write: the next stage of the rotation, the previous stage, or a renewal date. */
export function chooseKeys({ keys }: StackConfig, { renew, revert }: RotateOptions, now: Date): KeySettings {
  if (renew) return { ...keys, renewedOn: now.toISOString().slice(0, 10) };
  const next = { rotation: formatRotation(parseRotation(keys?.rotation).position + 1) };
  return defined({ ...keys, ...(revert ? findRevert(keys?.rotation) : next) });
}

/** Lists the reasons why the key rotation can't go on to its next stage yet. */
export function listObstacles(
  { keys, environment }: StackConfig,
  report: KeyReport,
  options: RotateOptions,
  now: Date,
): readonly string[] {
  const planned = nameKeys(keys);
  const up = spellCommand("up", environment);
  if (report.stored !== planned)
    return [`the stack file is at ${planned}, and the cluster at ${report.stored}; update your checkout, or run ${up}`];
  const behind = describeNodes(report.nodes, (name) => name !== planned).map(
    (text) =>
      `${text}, so ${planned} has not reached every node; wait for the instance refreshes, run ${up} again, or replace that node`,
  );
  if (behind.length > 0 || options.renew) return behind;
  const minutes = Math.ceil((report.rolled + TOKEN_MILLISECONDS - now.getTime()) / 60_000);
  const mustWait = parseRotation(planned).stage === "issue" && minutes > 0 && !options.skipWait;
  const wait = `pods on control plane nodes may still have tokens of the old key; wait ${minutes} min, or add --skip-wait to let them fail until drop replaces their node`;
  return [...report.obstacles, ...(mustWait ? [wait] : [])];
}

/**
 * Returns `backups.signers` for the next stage, or undefined if that stage doesn't change the signers. The signer is
 * derived from the secretbox key, and the bucket's first signer can't vouch for its successor, so both are pinned. The
 * old signer gets an expiry, because whoever has its key could forge a newer backup.
 */
export function chooseSigners(
  { keys, backups }: StackConfig,
  { signers }: KeyReport,
  now: Date,
): readonly string[] | undefined {
  const { stage } = parseRotation(keys?.rotation);
  if (backups === undefined || stage === "drop") return undefined;
  const all = [...new Set([...(backups.signers ?? []), ...signers.slice(0, 2)])];
  return all.map((signer) =>
    stage === "issue" && signer === signers[1] ? `${signer} until ${now.toISOString()}` : signer,
  );
}
