/** Prints the progress of a download or upload on standard error. */
import { printNotice, showProgressLine } from "../../lib/terminal";

export function formatMiB(bytes: number): string {
  return `${Math.ceil(bytes / 1024 ** 2)} MiB`;
}

/**
 * Returns a function that takes the number of bytes transferred so far, and prints the progress. A terminal gets one
 * line that is updated in place, and a log gets one line for each quarter of the total.
 */
export function createProgressReporter(verb: string, total: number | undefined): (done: number) => void {
  let shownAt = 0;
  let quarters = 0;
  return (done) => {
    const share = total === undefined ? "" : ` of ${formatMiB(total)} (${Math.floor((100 * done) / total)}%)`;
    const line = `${verb}: ${formatMiB(done)}${share}`;
    const reached = total === undefined ? 0 : Math.floor((4 * done) / total);
    if (reached > quarters && (reached === 4 || process.stderr.isTTY !== true)) printNotice(line);
    else if (Date.now() - shownAt >= 200) {
      showProgressLine(line);
      shownAt = Date.now();
    }
    quarters = reached;
  };
}
