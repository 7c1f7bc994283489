/** How long automatic healing is paused. Pure. */
import type { HealingRecord } from "./healing-record";

/** Longer than the function can run. Also the length of a stored pause that states none. */
export const DEFAULT_PAUSE_MINUTES = 20;
/** The journal is read for yesterday and today, so a longer pause could be missed. */
export const MAX_PAUSE_MINUTES = 24 * 60;

export interface Pause {
  readonly until: Date;
  readonly reason: string;
}

/** The pause in effect that ends last. A short pause never ends a longer one, but one of zero minutes ends them all. */
export function findPause(history: readonly HealingRecord[], now: Date): Pause | undefined {
  const pauses = history.filter((record) => record.do === "pause");
  return pauses
    .slice(pauses.findLastIndex(({ minutes }) => minutes === 0) + 1)
    .map(({ at, minutes = DEFAULT_PAUSE_MINUTES, reason = "no reason given" }) => ({
      until: new Date(at.getTime() + minutes * 60_000),
      reason,
    }))
    .filter(({ until }) => until > now)
    .toSorted((a, b) => b.until.getTime() - a.until.getTime())[0];
}
