/** Decides for which day the support of Talos, Kubernetes and Lambda runtimes is evaluated. */
import { formatRedactedValue } from "../../config/read/redacted-text";
import { ExpectedError } from "./exit";
import { printNotice } from "./terminal";

const VARIABLE = "PALISADE_SUPPORT_DATE";

/** Returns the day in `PALISADE_SUPPORT_DATE`, or else the current time. Throws ExpectedError if it is not a day. */
export function readSupportDate(): Date {
  const day = process.env[VARIABLE];
  const date = day ? parseDay(day) : new Date();
  if (date !== undefined) return date;
  throw new ExpectedError(`${VARIABLE}: must be a date, got ${formatRedactedValue(day ?? "")}`, {
    next: "write it as YYYY-MM-DD, or unset it",
  });
}

/** Returns the day in `PALISADE_SUPPORT_DATE` if it is one, or else the current time. It never throws. */
export function readSupportDateLeniently(): Date {
  return parseDay(process.env[VARIABLE] ?? "") ?? new Date();
}

function parseDay(day: string): Date | undefined {
  const date = new Date(day);
  return !Number.isNaN(date.getTime()) && date.toISOString() === `${day}T00:00:00.000Z` ? date : undefined;
}

/** Returns a warning for the readers of a result if `PALISADE_SUPPORT_DATE` replaces the day of the run. */
export function warnOfChosenSupportDate(): readonly string[] {
  const day = process.env[VARIABLE];
  return day ? [`${VARIABLE} is set, so support was evaluated for ${day}`] : [];
}

/** Prints that warning to standard error. */
export function printSupportDateWarning(): void {
  for (const warning of warnOfChosenSupportDate()) printNotice(warning, "Warning: ");
}
