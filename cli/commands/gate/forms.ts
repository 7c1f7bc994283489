/** Renders the gate's report in each output format. The code for a format is loaded only when it is used. */

import type { Verdict } from "../../evaluate/verdict";
import { palisadeVersion } from "../../lib/project";
import type { Difference } from "./baseline";
import { convertImpact, enforceNewFindings, withRejections } from "./impact-formats";
import type { GateReport } from "./report";

/** The result of one run of the gate, from which each output format is rendered. */
export interface Judged {
  readonly report: GateReport;
  readonly verdict: Verdict;
  /** The differences from the baseline. Undefined if the gate ran without a baseline. */
  readonly difference: Difference | undefined;
  /**
   * Whether the gate passed. With a baseline, this means that no finding is new or worse, and that the change can be
   * deployed.
   */
  readonly passed: boolean;
  readonly disposable: boolean;
}

/** The file name extension of each report format. */
export const ENDINGS = { json: "json", sarif: "sarif", junit: "xml", markdown: "md" } as const;
export type GateFormat = "text" | keyof typeof ENDINGS;
export const REPORT_FORMATS = ["json", "sarif", "junit", "markdown"] as const satisfies readonly GateFormat[];

export function formOf(format: GateFormat, { report, verdict, difference, passed, disposable }: Judged): string {
  switch (format) {
    case "json":
      return `${JSON.stringify({ ...report, passed, difference: difference && withFingerprints(difference) }, null, 2)}\n`;
    case "sarif": {
      const { sarifLog } = require("./sarif") as typeof import("./sarif");
      const completed = withRejections(enforceNewFindings(report, difference), difference);
      return `${JSON.stringify(sarifLog(completed, palisadeVersion()), null, 2)}\n`;
    }
    case "junit": {
      const { junitReport } = require("./junit") as typeof import("./junit");
      return junitReport(withRejections(enforceNewFindings(report, difference), difference));
    }
    case "markdown": {
      const { markdownComment } = require("./markdown") as typeof import("./markdown");
      return markdownComment(report, difference, passed);
    }
    case "text": {
      const { gateText } = require("./text") as typeof import("./text");
      return gateText(report, { ...verdict, passed }, difference, disposable);
    }
  }
}

/**
 * Converts the difference for the JSON report. Findings that the report already lists are replaced by their
 * fingerprints.
 */
function withFingerprints({
  fresh,
  worsened,
  repeated: _,
  known,
  accepted,
  advice,
  hidden,
  impact,
  ...rest
}: Difference) {
  const prints = (findings: typeof fresh) => findings.map(({ fingerprint }) => fingerprint);
  return {
    new: prints(fresh),
    worsened: prints(worsened),
    known: prints(known),
    accepted: prints(accepted),
    advice: prints(advice),
    hidden,
    ...rest,
    impact: convertImpact(impact, rest.machines),
  };
}
