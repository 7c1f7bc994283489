/** The alarms' event patterns, evaluated by the library that EventBridge uses. */
import type { StackConfig } from "../../../config/schema/schema";
import { planAudit } from "../../../model/monitoring/audit";
import { limitToSecurityGroups } from "../../../model/monitoring/event-rules";
import { evaluateWithEventRuler, matchWithEventRuler, type RuleResult } from "../../rigs/event-ruler/event-ruler";
import { listMatchingEvents } from "../../rigs/event-ruler/matching-events";
import { testAlarmEvents, WATCHED_CONFIG } from "../../support/model/alarm-events";

/**
 * EventBridge rejects a rule that is more complex. AWS documents no number. Public reports show rules of the complexity
 * 9 accepted and of 11 and 12 rejected, such as vals-ai/Valkyrie#278, so 10 itself is unconfirmed.
 */
const MAX_COMPLEXITY = 10;

const CONFIGS: Readonly<Record<string, StackConfig>> = {
  prod: WATCHED_CONFIG,
  "prod without function-bound roles": {
    ...WATCHED_CONFIG,
    protection: { ...WATCHED_CONFIG.protection, functionBoundRoles: false },
  },
  // The names of the secrets then repeat their beginning, which makes their wildcards more complex.
  palisade: { ...WATCHED_CONFIG, environment: "palisade" },
};

const RULES = Object.entries(CONFIGS).flatMap(([environment, config]) => {
  const { rules, forwardings } = planAudit(config);
  return [...rules, ...forwardings.map(({ rule }) => rule)].map(({ key, pattern }) => ({
    name: `${key} of ${environment}`,
    pattern: limitToSecurityGroups(pattern, ["sg-0000000000000000a", "sg-0000000000000000b"], "vpc-0000000000000000a"),
  }));
});

/** Patterns with the faults that the tests look for. */
const FAULTY = [
  { name: "wildcards", pattern: JSON.stringify({ x: [..."abcdef"].map((name) => ({ wildcard: `*/p/${name}*` })) }) },
  { name: "overlapping alternatives", pattern: JSON.stringify({ $or: [{ x: ["q"] }, { x: ["q", "y"] }] }) },
];

testAlarmEvents(matchWithEventRuler);

describe("in event-ruler", () => {
  const trials = [...RULES, ...FAULTY].map((rule) => ({
    ...rule,
    events: listMatchingEvents(JSON.parse(rule.pattern)),
  }));
  let results: readonly RuleResult[];
  beforeAll(() => {
    results = evaluateWithEventRuler(trials);
  });

  function readResult(name: string): { readonly complexity: number; readonly missed: readonly object[] } {
    const row = trials.findIndex((trial) => trial.name === name);
    const { complexity, matches } = results[row] as RuleResult;
    expect(matches.length).toBeGreaterThan(0);
    return { complexity, missed: trials[row]?.events.filter((_, index) => matches[index] !== "always") ?? [] };
  }

  it.each(RULES)("$name is not too complex, and matches each value of each alternative", ({ name }) => {
    const { complexity, missed } = readResult(name);
    expect(complexity).toBeLessThanOrEqual(MAX_COMPLEXITY);
    expect(missed).toEqual([]);
  });

  it("six wildcards for one field are too complex", () => {
    expect(readResult("wildcards").complexity).toBeGreaterThan(MAX_COMPLEXITY);
  });

  it("an alternative that repeats a value of another one loses its own", () => {
    expect(readResult("overlapping alternatives").missed).toEqual([{ x: "y" }]);
  });
});
