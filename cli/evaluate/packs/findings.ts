/** Adds the results of the listed packs to an evaluation. Suppressions and levels don't apply, as in `up`. */
import { escapeControlCharacters } from "../../../config/read/visible-text";
import { redactSecrets } from "../../lib/redact";
import {
  type EvaluationFinding,
  failEvaluationWithFindings,
  hasAdvisoryFindings,
  listBlockingFindings,
  type PolicySummary,
  type StackEvaluation,
} from "../evaluation";
import type { PulumiStateForPolicies } from "../evaluator";
import type { PackAnalysis, PackViolation } from "./analyze";
import { PACK_LIST_FILE } from "./list";
import type { PackResult } from "./run";

export const PACKS_RUN_POLICY_NAME = "policy-packs-must-run";

/** The checklist item about the controls of the user's organization. */
const CHECKLIST_ID = "CMP-01";

/** The start of the advisory message with which the policy SDK reports that a policy has read an unknown value. */
const UNKNOWN_VALUE_MESSAGE = /^can't run (?:policy|remediation) .* during preview: /;

/** GitHub limits the size of a comment. */
const MAX_MESSAGE_LENGTH = 500;

const ADVICE = {
  mandatory: "This stops up, and Palisade's suppressions don't apply to this pack.",
  advisory: "This doesn't stop up.",
  unknown: "The value is a secret or not known offline. The policy gets it during up, and may stop it.",
} as const;

export function addPackFindings(
  evaluation: StackEvaluation,
  results: readonly PackResult[],
  { deployment: { resources } }: PulumiStateForPolicies,
): StackEvaluation {
  const combined = results.reduce(
    (sum, { pack, analysis }) => ("failure" in analysis ? sum : addAnalysis(sum, pack.source, analysis)),
    evaluation,
  );
  const source = { file: PACK_LIST_FILE, line: 1 };
  const problems = results.flatMap(({ pack, analysis }) =>
    "failure" in analysis ? { message: `${pack.source} ${analysis.failure}`, source } : [],
  );
  if (problems.length === 0) return combined;
  const failure = {
    policy: PACKS_RUN_POLICY_NAME,
    statement: `Every pack in ${PACK_LIST_FILE} runs`,
    remediation: "Its policies were not evaluated. Any output of the pack is in the log.",
    urn: resources[0]?.urn ?? "",
  };
  return failEvaluationWithFindings(combined, failure, problems);
}

function addAnalysis(evaluation: StackEvaluation, pack: string, analysis: PackAnalysis): StackEvaluation {
  const { name, violations, remediations } = analysis;
  const qualify = (policy: string): string => escapeControlCharacters(`${name}/${policy}`);
  const findings = violations.map((violation) => toFinding(pack, qualify(violation.policyName), violation));
  // Pulumi names only the policies that report something. A pack that reports nothing counts as one passed policy.
  const named = [...new Set([...violations, ...remediations].map(({ policyName }) => policyName))];
  const rules = (named.length === 0 ? ["*"] : named).map((policyName): PolicySummary => {
    const policy = qualify(policyName);
    const remedied = remediations.flatMap((entry) => (entry.policyName === policyName ? entry.resourceUrn : []));
    return {
      id: CHECKLIST_ID,
      policy,
      pack,
      statement: `The stack complies with ${policy}`,
      ...summarizeFindings(findings.filter((finding) => finding.policy === policy)),
      ...(remedied.length > 0 && { remedied }),
    };
  });
  const counts = { ...evaluation.counts, rules: evaluation.counts.rules + rules.length };
  for (const rule of rules) counts[hasAdvisoryFindings(rule) ? "advice" : rule.outcome] += 1;
  return {
    ...evaluation,
    passed: evaluation.passed && listBlockingFindings({ findings }).length === 0,
    counts,
    rules: [...evaluation.rules, ...rules],
    findings: [...evaluation.findings, ...findings],
  };
}

function toFinding(pack: string, policy: string, violation: PackViolation): EvaluationFinding {
  const { enforcementLevel, exceptions, message, resourceUrn: urn, severity } = violation;
  const level = enforcementLevel === "advisory" ? "advisory" : "mandatory";
  const isUnknown = level === "advisory" && UNKNOWN_VALUE_MESSAGE.test(message);
  const [exception] = exceptions ?? [];
  return {
    id: CHECKLIST_ID,
    policy,
    pack,
    severity,
    level,
    outcome: isUnknown ? "inconclusive" : "fail",
    urn,
    message: toReportableText(message.replace(UNKNOWN_VALUE_MESSAGE, "")),
    remediation: ADVICE[isUnknown ? "unknown" : level],
    ...(exception && {
      suppression: { owner: `exception ${exception.id}`, reason: toReportableText(exception.reason) },
    }),
  };
}

/** Returns a pack's text as one line without a final full stop. It may quote a password that isn't marked as secret. */
function toReportableText(text: string): string {
  const lines = redactSecrets(text)
    .split("\n")
    .map((line) => line.trim().replace(/\.$/, ""));
  const joined = escapeControlCharacters(lines.filter(Boolean).join(". "));
  return joined.length > MAX_MESSAGE_LENGTH ? `${joined.slice(0, MAX_MESSAGE_LENGTH)} …` : joined;
}

function summarizeFindings(findings: readonly EvaluationFinding[]): Omit<PolicySummary, "id" | "policy" | "statement"> {
  const countResources = (of: readonly EvaluationFinding[]): number => new Set(of.map(({ urn }) => urn)).size;
  const open = findings.filter(({ suppression }) => suppression === undefined);
  const checked = countResources(findings);
  const failed = countResources(open.filter(({ outcome }) => outcome === "fail"));
  const inconclusive = countResources(open) - failed;
  const counts = { checked, passed: 0, failed, inconclusive, suppressed: checked - failed - inconclusive };
  if (open.length === 0) return { level: "mandatory", outcome: checked === 0 ? "pass" : "suppressed", ...counts };
  const level = listBlockingFindings({ findings }).length > 0 ? "mandatory" : "advisory";
  return { level, outcome: failed > 0 ? "fail" : "inconclusive", ...counts };
}
