/** Converts the gate's report to SARIF 2.1.0, for code scanning on GitHub and elsewhere. */
import type { Log, ReportingDescriptor, Result } from "sarif";
import { resourceName } from "../../../model/state";
import { describeAssumptions } from "../../../policy/assumptions";
import { RULES } from "../../../policy/catalogue";
import { describeNotEvaluated } from "../../evaluate/not-evaluated";
import type { Source } from "../../evaluate/verdict";
import { createLocator } from "./locations";
import type { GateReport, ReportedFinding } from "./report";

/**
 * The SARIF score and level of each severity. GitHub rates a score as critical from 9.0, high from 7.0, and medium from
 * 4.0.
 */
const SEVERITIES = {
  critical: { score: "9.5", level: "error" },
  high: { score: "8.0", level: "error" },
  medium: { score: "5.5", level: "warning" },
  low: { score: "2.0", level: "note" },
} as const;

export function sarifLog(report: GateReport, version: string): Log {
  const locate = createLocator(report.stack);
  const used = [...new Set([...RULES.map(({ name }) => name), ...report.rules.map(({ policy }) => policy)])];
  return {
    $schema: "https://json.schemastore.org/sarif-2.1.0.json",
    version: "2.1.0",
    runs: [
      {
        tool: {
          driver: { name: "Palisade", semanticVersion: version, rules: used.map((name) => descriptor(name, report)) },
        },
        automationDetails: { id: `palisade/${report.stack}/` },
        // Warnings and assumptions are notifications rather than results, because GitHub would open an alert for each
        // result.
        invocations: [
          {
            executionSuccessful: true,
            toolExecutionNotifications: [
              ...report.warnings,
              ...describeAssumptions(report.assumptions).map((sentence) => `Assumed: ${sentence}.`),
              ...describeNotEvaluated(report.notEvaluated).map((sentence) => `Not evaluated: ${sentence}.`),
            ].map((text) => ({ level: "warning", message: { text } })),
          },
        ],
        columnKind: "utf16CodeUnits",
        // Suppressed findings are left out, because GitHub ignores `suppressions` (github/codeql-action issue 1230) and
        // would open alerts for them.
        results: report.findings
          .filter(({ suppression }) => suppression === undefined)
          .map((finding) => result(finding, used.indexOf(finding.policy), locate(finding))),
      },
    ],
  };
}

function descriptor(name: string, report: GateReport): ReportingDescriptor {
  const rule = RULES.find((candidate) => candidate.name === name);
  const found = report.rules.find(({ policy }) => policy === name);
  const told = report.findings.find(({ policy }) => policy === name);
  const severity = rule?.severity ?? told?.severity ?? "high";
  const statement = rule?.statement ?? found?.statement ?? name;
  const help = rule?.remediation ?? told?.remediation ?? statement;
  return {
    id: name,
    name,
    shortDescription: { text: statement },
    fullDescription: { text: `${rule?.id ?? found?.id ?? ""}: ${statement}.` },
    help: { text: help },
    defaultConfiguration: { level: SEVERITIES[severity].level },
    properties: {
      tags: [rule?.id ?? found?.id ?? "", ...(rule?.references ?? [])],
      "security-severity": SEVERITIES[severity].score,
    },
  };
}

function result(finding: ReportedFinding, ruleIndex: number, { file, line }: Source): Result {
  const prefix = finding.outcome === "fail" ? "" : "could not be decided: ";
  return {
    ruleId: finding.policy,
    ruleIndex,
    level: finding.level === "advisory" ? "note" : SEVERITIES[finding.severity].level,
    message: {
      text: `${resourceName(finding.urn)}: ${prefix}${finding.message}. ${finding.remediation}`,
    },
    locations: [
      {
        physicalLocation: {
          artifactLocation: { uri: encodeURI(file), uriBaseId: "%SRCROOT%" },
          region: { startLine: line },
        },
        logicalLocations: [{ fullyQualifiedName: finding.urn, kind: "resource" }],
      },
    ],
    partialFingerprints: { "palisade/v1": finding.fingerprint },
  };
}
