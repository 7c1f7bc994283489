import { NEWEST_PIN } from "../../../policy/requirements";
import { spellDocs } from "../../../policy/spelling";
import type { Verdict } from "../../evaluate/verdict";
import { count, firstNames } from "./findings";

/**
 * Returns one sentence that says which policies and findings the newest requirements pin would enforce. Returns an
 * empty list if the stack already has the newest pin.
 */
export function describeOlderPin({
  requirements: pin,
  rules,
  findings,
}: Pick<Verdict, "requirements" | "rules" | "findings">): readonly string[] {
  if (pin === NEWEST_PIN) return [];
  const newer = rules.filter(({ deferred }) => deferred !== undefined);
  const open = findings.filter(({ deferred, suppression }) => deferred !== undefined && suppression === undefined);
  const names = firstNames([...new Set(open.map(({ policy }) => policy))]);
  const found = open.length === 0 ? "no findings" : `${count(open.length, "finding")}: ${names}`;
  const policies = count(newer.length, "more policy", "more policies");
  const guide = spellDocs("docs/guides/policies.md#pin-the-requirements");
  return [`${pin}. requirements.version ${NEWEST_PIN} would enforce ${policies} (${found}); see ${guide}`];
}
