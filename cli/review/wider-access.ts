/**
 * Judges whether a change of a resource widens access or takes it away. Access to or for something that the change
 * creates doesn't count, so that a new application with its own role and route is no news.
 */
import { isDeepStrictEqual } from "node:util";
import { getAtDottedPath, isObject } from "../../config/read/schema-walk";
import { listAddedEntries, type SettingChange, type SettingValue } from "../../config/schema/change-conditions";
import type { ChangeEffect, ChangeRisk } from "../../model/change/effect";
import { getResourceNameFromUrn, getResourceTypeFromUrn } from "../../model/state";
import { GRANTS_KEY } from "./effect-on-resource";
import { isOnResource } from "./effect-text";
import { type Grant, listUncoveredGrants } from "./grant-coverage";
import { isShownInGrants } from "./grants";
import { REORDERED_PLACEHOLDER } from "./input-changes";
import type { BaselineResourceComparison, GateReportResourceData } from "./replacements";
import { toEffectKind } from "./resource-types";
import { compareRoutes, isRoute } from "./route-reach";
import { isStoreSetting } from "./unjudged-changes";
import { reveal } from "./values";

/** Matches the types that give nobody access until another resource refers to them. */
const GRANTEE_TYPES =
  /^aws:iam\/(?:role|policy|user|group):|^aws:cognito\/userPool:|:SecurityGroup$|^kubernetes:rbac\..*Role$/;
/** Matches the definitions of permissions. To bind a new one to somebody who exists widens their access. */
const PERMISSION_TYPES = /^aws:iam\/policy:|^kubernetes:rbac\./;
/** Matches the grants that count even for something new: those for outsiders, and those for the whole cluster. */
const FAR_REACHING_GRANTS = /^allow .* for (?:.*another account|anyone$)| gets .* in all namespaces$/s;
/** Matches the fields of an access control that decide nobody's access. */
const HARMLESS_FIELDS =
  /^(?:tags|description|metadata)\b|\.Sid$|(?:timeout|retry|retries|weight|sessionDuration|maxAge|logging)/i;
/** Matches the inputs that name the resource itself or its permissions, and not what they apply to. */
const OWN_INPUTS = /^(?:name|namePrefix|tags|description|metadata|policy\w*|rules)$/;

/** Returns a function that lists the risks of an effect of the kind "access". */
export function createAccessJudge(
  comparison: BaselineResourceComparison,
): (effect: ChangeEffect) => readonly ChangeRisk[] {
  const { before, now } = comparison;
  const namesSomethingNew = createNoveltyTest(before, now);
  const namesSomethingGone = createNoveltyTest(now, before);
  const judgeRoute = compareRoutes(comparison);

  // A list in the stack file names who or what has access. The key of a planned role binding names its holder.
  const judgeKey = ({ key, before: old, after: current }: SettingChange): readonly ChangeRisk[] => {
    if (!Array.isArray(old) || !Array.isArray(current)) return ["changes-access"];
    const gains = listAddedEntries(old, current).some((entry) => !namesSomethingNew([key, ...listTexts(entry)]));
    const loses = listAddedEntries(current, old).some((entry) => !namesSomethingGone([key, ...listTexts(entry)]));
    return [...(gains ? (["widens-access"] as const) : []), ...(loses ? (["cuts-off-users"] as const) : [])];
  };

  return (effect) => {
    if (!isOnResource(effect)) return effect.causes.length === 0 ? ["changes-access"] : effect.causes.flatMap(judgeKey);
    const { urn, causes, inputs } = effect;
    const type = getResourceTypeFromUrn(urn);
    const grants = causes.find(({ key }) => key === GRANTS_KEY);
    const isKept = urn in before.resources && urn in now.resources;
    const fields = causes.filter((cause) => cause !== grants && mayDecideAccess(type, cause));
    if (isStoreSetting(urn)) return [];
    if (isRoute(type) && grants) {
      // A new rule comes with new fields, and its backends say what it opens.
      const isEdited = isKept && fields.some((field) => field.before !== null && field.after !== null);
      const losesCondition = isKept && fields.some(({ key, after }) => after === null && !key.includes("backendRefs"));
      return [...judgeRoute(urn), ...(isEdited || losesCondition ? (["changes-access"] as const) : [])];
    }
    const [side, isTransient] = urn in now.resources ? [now, namesSomethingNew] : [before, namesSomethingGone];
    const standsAlone =
      !isKept && (GRANTEE_TYPES.test(type) || !type.includes("/") || isTransient(listTargets(side, urn)));
    const counts = ({ line }: Grant): boolean =>
      FAR_REACHING_GRANTS.test(line) || !(standsAlone || namesSomethingNew([line]));
    const isUnjudged = isKept
      ? fields.length > 0 || (causes.length === 0 && inputs.length > 0)
      : !grants && !standsAlone;
    return [
      ...(grants ? judgeGrants(grants, counts, (line) => !standsAlone && !namesSomethingGone([line])) : []),
      ...(isUnjudged ? (["changes-access"] as const) : []),
    ];
  };
}

/** Checks whether a changed field may change access in a way that the resource's grants don't show. */
function mayDecideAccess(type: string, { key, before, after }: SettingChange): boolean {
  if (HARMLESS_FIELDS.test(key) || after === REORDERED_PLACEHOLDER) return false;
  // Grants look the same if one hidden value becomes another.
  return !isShownInGrants(type, key) || isDeepStrictEqual(before, after);
}

/**
 * Judges two lists of grants.
 *
 * @param counts Checks whether a new grant is news.
 * @param isStillNeeded Checks whether those whom a dropped grant concerns still exist.
 */
function judgeGrants(
  { before, after }: SettingChange,
  counts: (grant: Grant) => boolean,
  isStillNeeded: (line: string) => boolean,
): readonly ChangeRisk[] {
  const [old = [], current = []] = [before, after].map((lines) => [lines].flat().map(String));
  const isDenial = ({ parts }: Grant): boolean => parts[0] === "deny";
  return [
    ...listUncoveredGrants(current, old)
      .filter(counts)
      .map((grant): ChangeRisk => (isDenial(grant) ? "changes-access" : "widens-access")),
    ...listUncoveredGrants(old, current)
      .filter(({ line }) => isStillNeeded(line))
      .map((grant): ChangeRisk => (isDenial(grant) ? "widens-access" : "cuts-off-users")),
  ];
}

/** Returns a function that checks whether some texts have the name of something that `side` has, and `other` lacks. */
function createNoveltyTest(
  other: GateReportResourceData,
  side: GateReportResourceData,
): (texts: readonly string[]) => boolean {
  const listAllNames = (report: GateReportResourceData): readonly string[] =>
    Object.keys(report.resources).flatMap((urn) => listNames(report, urn));
  const shared = new Set(listAllNames(other));
  const names = new Set(listAllNames(side).filter((name) => !shared.has(name)));
  // A name may be a part of an ARN, a URL or a label selector, and may have slashes of its own.
  return (texts) =>
    texts.some((text) => [/[\s:,=]/, /[\s:,=/]/].some((gap) => text.split(gap).some((word) => names.has(word))));
}

/** Returns the names by which a grant can refer to a resource: its own, those in AWS or Kubernetes, and its pods' labels. */
function listNames({ lifecycles }: GateReportResourceData, urn: string): readonly string[] {
  const type = getResourceTypeFromUrn(urn);
  const isGrant = toEffectKind(type) === "access" && !GRANTEE_TYPES.test(type);
  if (isGrant || PERMISSION_TYPES.test(type) || /:(?:ConfigMap|Secret)$/.test(type)) return [];
  const { fields } = lifecycles?.[urn] ?? {};
  const paths = ["name", "bucket", "identifier", "metadata.name", "spec.selector.matchLabels"];
  return [getResourceNameFromUrn(urn), ...paths.flatMap((path) => listTexts(getAtDottedPath(fields, path)))];
}

/** Returns the values that say what an access control applies to, such as a role, a bucket or a pod selector. */
function listTargets({ lifecycles }: GateReportResourceData, urn: string): readonly string[] {
  const { fields = {} } = lifecycles?.[urn] ?? {};
  const inputs = Object.entries(fields).filter(([input]) => !OWN_INPUTS.test(input) && input !== "roleRef");
  return listTexts([getAtDottedPath(fields, "metadata.namespace"), ...inputs.map(([, value]) => value)]);
}

function listTexts(value: unknown): readonly string[] {
  if (Array.isArray(value) || isObject(value)) return Object.values(value).flatMap(listTexts);
  return typeof value === "string" ? [String(reveal(value as SettingValue))] : [];
}
