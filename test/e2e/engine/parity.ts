/** What the engine says of a state, beside what the offline evaluator says of it, in the words of the engine. */

import { judge, type State, stackOf } from "../../../cli/evaluate/judge";
import type { Finding } from "../../../cli/evaluate/verdict";
import { RULES } from "../../../policy/catalogue";
import { type Levels, OWN_LEVELS } from "../../../policy/levels";
import { isEnforced } from "../../../policy/requirements";
import { readPin } from "../../../policy/stack/environment";
import { findStackFileAdvice } from "../../../policy/stack-file-advice";
import { suppressionOf } from "../../../policy/suppressions";
import { ACCEPTED } from "../../support/policy/accepted";
import type { EngineJudge, Violation } from "./engine-evaluator";

/** Of one state: whether a deployment is stopped, and every violation in one line, in no order of account. */
export interface Said {
  readonly stops: boolean;
  readonly violations: readonly string[];
}

export interface Compared {
  readonly engine: Said;
  readonly offline: Said;
}

const TITLES = new Map(RULES.map(({ name, id, statement }) => [name, `${id}: ${statement}.`]));

/** `levels`: those that the engine was started with. */
export async function compare(engine: EngineJudge, state: State, levels: Levels = OWN_LEVELS): Promise<Compared> {
  const { stops, violations } = await engine.analyze(state);
  // Policies that are newer than the pin warn on standard error.
  const pin = readPin(stackOf(state));
  const enforced = RULES.filter(({ since }) => isEnforced(since, pin));
  // The pack reads the same file: what it accepts is no violation.
  const findings = judge(state, enforced, undefined, levels).findings.filter(
    (finding) => suppressionOf(ACCEPTED, finding) === undefined,
  );
  return {
    engine: { stops, violations: violations.map(line).sort() },
    offline: {
      // `passed` also asks that something was looked at, which the engine does not.
      stops: findings.some(({ level }) => level === "mandatory"),
      violations: findings.map((finding) => line(violationOf(finding))).sort(),
    },
  };
}

function line({ policy, urn, level, severity, message }: Violation): string {
  return `${level} ${severity} ${policy} ${urn}: ${message}`;
}

/** As policy/pack.ts reports it. */
function violationOf({ outcome, message, ...finding }: Finding): Violation {
  const told = outcome === "inconclusive" ? `could not be decided: ${message}` : message;
  const advice = findStackFileAdvice(finding.policy, finding.urn) ?? "";
  return { ...finding, message: `${TITLES.get(finding.policy)}\n${told}\n${advice}`.trimEnd() };
}
