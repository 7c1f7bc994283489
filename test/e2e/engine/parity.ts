/** What the engine says of a state, beside what the offline evaluator says of it, in the words of the engine. */

import type { EvaluationFinding } from "../../../cli/evaluate/evaluation";
import { evaluatePoliciesOnState, type PulumiStateForPolicies } from "../../../cli/evaluate/evaluator";
import { POLICIES } from "../../../policy/catalog";
import { DEFAULT_ENFORCEMENT_LEVELS, type EnforcementLevels } from "../../../policy/levels";
import { mergeForPrinting } from "../../../policy/pack";
import { isOwnStack } from "../../../policy/stack/origin";
import { findSuppression } from "../../../policy/suppression-matching";
import { PROJECT_SUPPRESSIONS } from "../../support/policy/suppressed-evaluation";
import type { EngineEvaluator, Violation } from "./engine-evaluator";

/** Of one state: whether a deployment is stopped, and every violation in one line, in no order of account. */
export interface ViolationSummary {
  readonly stops: boolean;
  readonly violations: readonly string[];
}

export interface Compared {
  readonly engine: ViolationSummary;
  readonly offline: ViolationSummary;
}

/** `levels`: those that the engine was started with. */
export async function compare(
  engine: EngineEvaluator,
  state: PulumiStateForPolicies,
  levels: EnforcementLevels = DEFAULT_ENFORCEMENT_LEVELS,
): Promise<Compared> {
  const { stops, violations } = await engine.analyze(state);
  // The pack reads the same file: what it accepts is no violation.
  const findings = evaluatePoliciesOnState(state, POLICIES, undefined, levels).findings.filter(
    (finding) => findSuppression(PROJECT_SUPPRESSIONS, finding) === undefined,
  );
  return {
    engine: { stops, violations: violations.map(line).sort() },
    offline: {
      // `passed` also asks that something was looked at, which the engine does not.
      stops: findings.some(({ level }) => level === "mandatory"),
      violations: toViolations(findings, levels, isOwnStack(state.deployment)).map(line).sort(),
    },
  };
}

/** The pack merges some of the violations that a policy reports with the whole stack. */
export function toViolations(
  findings: readonly EvaluationFinding[],
  levels: EnforcementLevels,
  isOwn: boolean,
): readonly Violation[] {
  return POLICIES.flatMap((definition) => {
    const { name, id, statement, scope, adviceName } = definition;
    const same = findings.filter(({ policy }) => policy === name).map(violationOf);
    const isOfStack = ({ message }: Violation) =>
      scope === "stack" || adviceName !== undefined || message.includes("the policies for machine configurations");
    const [first] = same;
    if (first === undefined) return [];
    const merged = mergeForPrinting(same.filter(isOfStack), definition, levels, isOwn);
    // The SDK puts the policy's description before the message.
    return [...merged, ...same.filter((one) => !isOfStack(one))].map((one) => ({
      ...first,
      ...one,
      message: `${id}: ${statement}.\n${one.message}`,
    }));
  });
}

function line({ policy, urn, level, severity, message }: Violation): string {
  return `${level} ${severity} ${policy} ${urn}: ${message}`;
}

/** As policy/pack.ts reports it. */
function violationOf({ outcome, message, ...finding }: EvaluationFinding): Violation {
  const told = outcome === "inconclusive" ? `could not be checked: ${message}` : message;
  // Pulumi tells the pack its stack, so suggested commands name it. The test's process has no environment.
  const advice = finding.remediation.replaceAll(/(?<=palisade \S+ )ENVIRONMENT/g, finding.urn.split(":")[2] ?? "");
  return { ...finding, message: `${told}\n${advice}` };
}
