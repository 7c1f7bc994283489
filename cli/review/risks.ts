/**
 * Decides what the gate's headline says about a change, apart from lost data and a failing `up`. An effect on access,
 * capacity or protection is in the headline unless it is known to be routine, so that a plain "passed" hides nothing.
 */
import type { ChangeEffect, ChangeRisk } from "../../model/change/effect";
import { isOnResource } from "./effect-text";
import { parseNetworkFlow } from "./flow-text";
import type { BaselineResourceComparison } from "./replacements";
import { createAccessJudge } from "./wider-access";

/** The words of the headline for each risk, in their order. */
const RISK_WORDS: Readonly<Record<ChangeRisk, string>> = {
  "changes-data": "up changes a resource that holds data, with unknown effect",
  "changes-workload": "up changes how a workload runs, with unknown effect",
  "cuts-off-users": "up may cut off users",
  "widens-access": "up widens access",
  "changes-access": "up changes access",
  "reduces-protection": "up reduces protection",
};

export function describeRisks(risks: readonly ChangeRisk[]): readonly string[] {
  const isImplied = (risk: string): boolean => risk === "changes-access" && risks.includes("widens-access");
  return Object.entries(RISK_WORDS).flatMap(([risk, words]) =>
    risks.some((found) => found === risk) && !isImplied(risk) ? words : [],
  );
}

/** Returns the effects with their `risks`. An effect keeps the risks that it has already. */
export function addRisks(
  comparison: BaselineResourceComparison,
  effects: readonly ChangeEffect[],
): readonly ChangeEffect[] {
  const judgeAccess = createAccessJudge(comparison);
  return effects.map((effect) => {
    const judge = effect.kind === "access" ? judgeAccess : listRisksByKind;
    const found = hasOwnWords(effect) ? [] : judge(effect);
    const risks = [...new Set([...(effect.risks ?? []), ...found])];
    return risks.length === 0 ? effect : { ...effect, risks };
  });
}

/** Checks whether an effect is routine, or the headline has more exact words for it. */
function hasOwnWords(effect: ChangeEffect): boolean {
  return Boolean(effect.isRoutine || effect.isWarning || effect.headline || (isOnResource(effect) && effect.outage));
}

function listRisksByKind(effect: ChangeEffect): readonly ChangeRisk[] {
  switch (effect.kind) {
    case "capacity":
      return ["cuts-off-users"];
    case "protection":
      return ["reduces-protection"];
    case "data":
      return isOnResource(effect) && effect.keepsData && effect.risks === undefined ? ["changes-data"] : [];
    default:
      return [];
  }
}

/** Checks whether one of the `opened` network flows connects two ends that the flows `before` have too. */
export function connectsExistingEnds(opened: readonly string[], before: readonly string[]): boolean {
  const listEnds = (flow: string): readonly string[] => [parseNetworkFlow(flow).from, parseNetworkFlow(flow).to];
  const existing = new Set(opened.length === 0 ? [] : before.flatMap(listEnds));
  return opened.some((flow) => listEnds(flow).every((end) => existing.has(end)));
}
