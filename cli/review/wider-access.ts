/**
 * Judges whether a change widens access or takes it away. Access to or for something that the change creates doesn't
 * count, so that a new application with its own role and route is no news.
 */
import { isDeepStrictEqual } from "node:util";
import { getAtDottedPath } from "../../config/read/schema-walk";
import { listAddedEntries, type SettingChange } from "../../config/schema/change-conditions";
import type { ChangeEffect, ChangeRisk } from "../../model/change/effect";
import { groupByKey } from "../../model/grouping";
import { getResourceTypeFromUrn } from "../../model/state";
import { listTexts } from "./access-lines";
import { type ChangeEffectOnResource, GRANTS_KEY } from "./effect-on-resource";
import { isOnResource } from "./effect-text";
import { type Grant, listUncoveredGrants } from "./grant-coverage";
import { isShownInGrants } from "./grants";
import { REORDERED_PLACEHOLDER } from "./input-changes";
import { createNoveltyTest } from "./new-names";
import type { BaselineResourceComparison, GateReportResourceData } from "./replacements";
import { GRANTEE_TYPES } from "./resource-types";
import { compareRoutes, isRoute } from "./route-reach";
import { isStoreSetting } from "./unjudged-changes";

/** Matches the grants that count even for something new: those for outsiders, and those for the whole cluster. */
const FAR_REACHING_GRANTS = /^allow .* for (?:.*another account|anyone$)| gets .* in all namespaces$/s;
/** Matches the fields of an access control that decide nobody's access. */
const HARMLESS_FIELDS =
  /^(?:tags|description|metadata)\b|\.Sid$|(?:timeout|retry|retries|weight|sessionDuration|maxAge|logging)/i;
/** Matches the inputs that name the resource itself or make up its grants, and don't say what those apply to. */
const OWN_INPUTS = /^(?:name|namePrefix|tags|description|metadata|policy\w*|rules|roleRef|subjects)$/;

const listIf = (applies: boolean, risk: ChangeRisk): readonly ChangeRisk[] => (applies ? [risk] : []);

/** Returns a function that lists the risks of an effect of the kind "access". */
export function createAccessJudge(
  comparison: BaselineResourceComparison,
): (effect: ChangeEffect) => readonly ChangeRisk[] {
  const { before, now } = comparison;
  const [isNew, isGone] = [createNoveltyTest(before, now), createNoveltyTest(now, before)];
  const [listOldGrants, listCurrentGrants] = [poolGrants(before), poolGrants(now)];
  const judgeRoute = compareRoutes(comparison);

  // A list in the stack file names who or what has access. A planned role binding lists roles, under its holder.
  const judgeKey = ({ key, before: old, after: current }: SettingChange): readonly ChangeRisk[] => {
    if (!Array.isArray(old) || !Array.isArray(current)) return ["changes-access"];
    const listParties = (entry: unknown): readonly string[] => {
      // The deploy role reaches everything, so even a principal that is new, or named like something new, counts.
      if (key === "account.deployers") return [];
      return key.includes(" ") ? [key] : listTexts(entry);
    };
    const gains = listAddedEntries(old, current).some((entry) => !isNew(listParties(entry)));
    const loses = listAddedEntries(current, old).some((entry) => !isGone(listParties(entry)));
    return [...listIf(gains, "widens-access"), ...listIf(loses, "cuts-off-users")];
  };

  const judgeResource = ({ urn, causes, inputs }: ChangeEffectOnResource): readonly ChangeRisk[] => {
    const type = getResourceTypeFromUrn(urn);
    const grants = causes.find(({ key }) => key === GRANTS_KEY);
    const isKept = urn in before.resources && urn in now.resources;
    const fields = causes.filter((cause) => cause !== grants && mayDecideAccess(type, cause));
    if (isRoute(type)) {
      // The fields of a rule that comes or goes say no more than its grant.
      const isEdit = ({ key, before: old, after }: SettingChange): boolean =>
        !grants || (old !== null && (after !== null || !key.includes("backendRefs")));
      return [...judgeRoute(urn), ...listIf(isKept && fields.some(isEdit), "changes-access")];
    }
    const [side, isTransient] = urn in now.resources ? [now, isNew] : [before, isGone];
    const isOwnSubject = GRANTEE_TYPES.test(type) || !type.includes("/");
    const comesWithSubject = !isKept && (isOwnSubject || isTransient(listTargets(side, urn)));
    const hasHiddenChange = causes.length === 0 && inputs.length > 0;
    const isUnjudged = isKept ? fields.length > 0 || hasHiddenChange : !grants && !comesWithSubject;

    const [old = [], current = []] = [grants?.before, grants?.after].map((lines) => [lines ?? []].flat().map(String));
    const holder = identifyHolder(side, urn);
    const added = listUncoveredGrants(current, listOldGrants(holder) ?? old).filter(
      ({ line, parties }) => FAR_REACHING_GRANTS.test(line) || !(comesWithSubject || isNew(parties)),
    );
    const dropped = listUncoveredGrants(old, listCurrentGrants(holder) ?? current).filter(
      ({ parties }) => !(comesWithSubject || isGone(parties)),
    );
    const isDenial = ({ parts }: Grant): boolean => parts[0] === "deny";
    return [
      ...listIf(!added.every(isDenial) || dropped.some(isDenial), "widens-access"),
      ...listIf(!dropped.every(isDenial), "cuts-off-users"),
      ...listIf(isUnjudged || added.some(isDenial), "changes-access"),
    ];
  };

  return (effect) => {
    if (isOnResource(effect)) return isStoreSetting(effect.urn) ? [] : judgeResource(effect);
    return effect.causes.length === 0 ? ["changes-access"] : effect.causes.flatMap(judgeKey);
  };
}

/** Checks whether a changed field may change access in a way that the resource's grants don't show. */
function mayDecideAccess(type: string, { key, before, after }: SettingChange): boolean {
  if (HARMLESS_FIELDS.test(key) || after === REORDERED_PLACEHOLDER) return false;
  // Grants look the same if one hidden value becomes another.
  return !isShownInGrants(type, key) || isDeepStrictEqual(before, after);
}

/** Returns a key that is the same for the resources between which a grant can move without an effect. */
function identifyHolder({ lifecycles }: GateReportResourceData, urn: string): string {
  const type = getResourceTypeFromUrn(urn);
  // The grant of a binding names its holder.
  if (/^kubernetes:rbac\..*Binding$/.test(type)) return "bindings";
  const role = type.startsWith("aws:iam/rolePolicy") ? lifecycles?.[urn]?.fields?.["role"] : undefined;
  return typeof role === "string" && !role.endsWith("#") ? role : urn;
}

/** Returns a function that lists all grants of a holder, or undefined if the report has none. */
function poolGrants(side: GateReportResourceData): (holder: string) => readonly string[] | undefined {
  const granting = Object.keys(side.resources).filter((urn) => side.lifecycles?.[urn]?.grants !== undefined);
  const urns = groupByKey(granting, (urn) => identifyHolder(side, urn));
  return (holder) => urns.get(holder)?.flatMap((urn) => side.lifecycles?.[urn]?.grants ?? []);
}

/** Returns the values that say what an access control applies to, such as a role, a bucket or a pod selector. */
function listTargets({ lifecycles }: GateReportResourceData, urn: string): readonly string[] {
  const { fields = {} } = lifecycles?.[urn] ?? {};
  const inputs = Object.entries(fields).filter(([input]) => !OWN_INPUTS.test(input));
  return listTexts([getAtDottedPath(fields, "metadata.namespace"), ...inputs.map(([, value]) => value)]);
}
