/** Predicts from the digests in two gate reports whether a change replaces a resource. */

import { isObject } from "../../config/read/schema-walk";
import type { SettingChange, SettingsByKeyPath, SettingValue } from "../../config/schema/change-conditions";
import { getResourceNameFromUrn, getResourceTypeFromUrn } from "../../model/state";
import { isFromStackFile } from "../../policy/stack/origin";
import { compareInputs } from "./input-changes";
import {
  type ChangeImpactDataByUrn,
  type ChartDigestsByUrn,
  INSTANCE_REPLACING_INPUT_PATHS,
  isControlPlaneOrBastionInstance,
  resourceMayHoldData,
} from "./lifecycle";
import type { MachineConfigDifference } from "./machine-fields";
import type { ObjectOwners } from "./object-claims";
import {
  digestEachInput,
  hasResourceOptionPrefix,
  listKeysWithDifferentValues,
  type ResourceDifference,
  type ResourceInputDigests,
} from "./resource-changes";
import { findInputsThatForceReplacement, isInChart } from "./resource-types";
import { doesInputChangeForceReplacement, listEffectsOfInputChange } from "./value-changes";
import {
  HIDDEN_VALUE_PLACEHOLDER,
  type InputValuesByPath,
  isInputPathAtOrBelow,
  isRedacted,
  readSafeValue,
  UNKNOWN_VALUE_PLACEHOLDER,
} from "./values";

/** The resource data of one of the two compared reports. An older baseline lacks some of the fields. */
export interface GateReportResourceData extends ResourceInputDigests {
  readonly lifecycles?: ChangeImpactDataByUrn | undefined;
  readonly charts?: ChartDigestsByUrn | undefined;
  readonly owners?: ObjectOwners | undefined;
  readonly release?: string | undefined;
  readonly configuration?: { readonly settings: SettingsByKeyPath } | undefined;
  /** A digest of the ciphertexts of the stack file's secrets outside the `palisade` namespace. */
  readonly secrets?: string | undefined;
}

/** The current report, the baseline, and the resources and machine configurations that differ between them. */
export interface BaselineResourceComparison {
  readonly now: GateReportResourceData;
  readonly before: GateReportResourceData;
  readonly resources: ResourceDifference;
  readonly machines?: MachineConfigDifference | undefined;
}

/** The prediction of whether a change replaces a resource, with the inputs that cause it. */
export interface ReplacementPrediction {
  /** Whether the change replaces the resource. */
  readonly is: "certain" | "possible" | "none";
  /** The causes of the replacement as the gate shows them: input paths, and phrases such as "the provider's region". */
  readonly inputs: readonly string[];
  /** Whether the region of the resource or of its provider is among the causes. */
  readonly changesRegion: boolean;
  /**
   * The URNs of other resources whose outputs this resource uses as inputs. It is set if changes of those resources are
   * the only reason why this resource may be replaced.
   */
  readonly onlyFollows?: readonly string[];
  /**
   * True if Pulumi deletes the resource before it creates a certain or possible replacement, because it is a Kubernetes
   * object that keeps its name.
   */
  readonly isDeletedFirst?: boolean;
  /** True if Pulumi may delete the resource first, because it uses an output of a resource that is deleted first. */
  readonly mayBeDeletedFirst?: boolean;
}

/**
 * The placeholder in a list of changed inputs if a resource has changed, but it is not known which of its inputs did.
 */
const UNIDENTIFIED_INPUTS = "inputs";

/**
 * Returns the names of a resource's changed inputs, without options and ignored inputs. If the baseline has no digests
 * of individual inputs, a changed resource yields only `UNIDENTIFIED_INPUTS`.
 */
export function listChangedInputs(
  { now, before, resources }: BaselineResourceComparison,
  urn: string,
): readonly string[] {
  const secrets = listKeysWithDifferentValues(
    now.lifecycles?.[urn]?.secretInputs,
    before.lifecycles?.[urn]?.secretInputs,
  );
  const named = [...new Set([...(resources.properties[urn] ?? []), ...secrets])].filter(
    (input) => !hasResourceOptionPrefix(input),
  );
  if (named.length === 0) return now.resources[urn] === before.resources[urn] ? [] : [UNIDENTIFIED_INPUTS];
  return named.filter((input) => !isIgnored(now, urn, input));
}

function isIgnored(side: GateReportResourceData, urn: string, path: string): boolean {
  return side.lifecycles?.[urn]?.ignored?.some((ignoredPath) => isInputPathAtOrBelow(path, ignoredPath)) === true;
}

/**
 * Returns whether the current report or the baseline has only a placeholder for the input at `path` or for one of its
 * parents, because the value is a secret, an asset or unknown.
 */
function isHidden({ before, now }: BaselineResourceComparison, urn: string, path: string): boolean {
  return [before, now].some((side) => readSafeValue(side.lifecycles?.[urn]?.guards, path) === HIDDEN_VALUE_PLACEHOLDER);
}

/**
 * Returns every field that differs in a resource's inputs, except the ignored ones. All fields of a new or removed
 * resource differ. An input is listed as a whole, without values, if the reports don't show which of its fields differ.
 */
export function listChangedFields(comparison: BaselineResourceComparison, urn: string): readonly SettingChange[] {
  const { before, now } = comparison;
  const hasSettings = [before, now].every(({ lifecycles }) => lifecycles?.[urn]?.settings !== undefined);
  const [old, current] = [before, now].map((side) => {
    const { fields, settings } = side.lifecycles?.[urn] ?? {};
    return urn in side.resources ? fields && { ...fields, ...(hasSettings && settings) } : {};
  });
  if (!(urn in before.resources && urn in now.resources)) return compareInputs(old ?? {}, current ?? {});
  const inputs = listChangedInputs(comparison, urn);
  if (inputs.length === 0) return [];
  const hasFields = old !== undefined && current !== undefined;
  const changes = hasFields ? compareInputs(old, current) : listRiskyChangesInChart(comparison, urn);
  const unexplained = inputs.filter(
    (input) => !hasFields || !changes.some(({ key }) => isInputPathAtOrBelow(key, input)),
  );
  return [
    ...changes.filter(
      ({ key }) => inputs.some((input) => isInputPathAtOrBelow(key, input)) && !isIgnored(now, urn, key),
    ),
    ...unexplained.map((key) => ({ key, before: HIDDEN_VALUE_PLACEHOLDER, after: HIDDEN_VALUE_PLACEHOLDER })),
  ];
}

/**
 * Pairs the values that two reports have of an object in a chart with a secret. Each release stores those that its
 * checks need, so a value that another release lacks may have been set.
 */
export function listGuardChanges(
  [one, other]: readonly GateReportResourceData[],
  old: InputValuesByPath = {},
  current: InputValuesByPath = {},
): readonly SettingChange[] {
  return Object.keys({ ...old, ...current })
    .filter((key) => one?.release === other?.release || (key in old && key in current))
    .map((key) => ({ key, before: readSafeValue(old, key), after: readSafeValue(current, key) }));
}

/** Returns the changes that have an effect, for an object of a chart with a secret. Its report has only a few values. */
function listRiskyChangesInChart({ before, now }: BaselineResourceComparison, urn: string): readonly SettingChange[] {
  if (!isInChart(urn)) return [];
  const [old, current] = [before, now].map(({ lifecycles }) => lifecycles?.[urn]?.guards);
  // A baseline of 0.9.0 hides the whole spec. It lists no CRDs either, so the chart counts as compared only in part.
  if (old?.["spec"] === HIDDEN_VALUE_PLACEHOLDER) return [];
  return listGuardChanges([before, now], old, current)
    .filter((change) => change.before !== change.after || change.after === HIDDEN_VALUE_PLACEHOLDER)
    .filter((change) => listEffectsOfInputChange(getResourceTypeFromUrn(urn), change, current).length > 0);
}

/**
 * Returns whether a resource's input at `path` is the "same" in the current report and the baseline, or "differs". For
 * a nested path whose top-level input has changed, the result is "unknown" if the path is inside a secret or one of the
 * reports has neither a digest nor a field for it.
 */
export function compareResourceInputWithBaseline(
  comparison: BaselineResourceComparison,
  urn: string,
  path: string,
): "same" | "differs" | "unknown" {
  const { now, before } = comparison;
  const [input = path] = path.split(".");
  if (!listChangedInputs(comparison, urn).includes(input) || isIgnored(now, urn, path)) return "same";
  if (input === path) return "differs";
  if (input in (now.lifecycles?.[urn]?.secretInputs ?? {}) && isHidden(comparison, urn, path)) return "unknown";
  const sides = [before, now].map(({ lifecycles }) => lifecycles?.[urn]);
  const digests = sides.map((side) => side?.nested?.[path]);
  const [old, current] = digests.includes(undefined)
    ? sides.map((side) => serializeField(side?.fields, path))
    : digests;
  if (old === undefined || current === undefined) return "unknown";
  return old === current ? "same" : "differs";
}

/**
 * Returns the field at `path` of redacted inputs as JSON, which is "null" if it is unset. Returns undefined if it can't
 * be compared, because it has a secret or an unknown value, or may be inside a hidden value or behind a hidden key.
 */
function serializeField(fields: SettingValue | undefined, path: string): string | undefined {
  let value = fields;
  for (const name of path.split(".")) {
    if (value === null) break;
    if (!isObject(value) || (!(name in value) && Object.keys(value).some(isRedacted))) return undefined;
    value = (value[name] ?? null) as SettingValue;
  }
  const text = JSON.stringify(value);
  return [HIDDEN_VALUE_PLACEHOLDER, UNKNOWN_VALUE_PLACEHOLDER].some((mark) => text.includes(mark)) ? undefined : text;
}

const { unset: UNSET_DIGEST, on: TRUE_DIGEST } = digestEachInput({ unset: null, on: true });

/** Matches the inputs that have no default, so that setting one for the first time is a real change. */
const INPUTS_WITHOUT_DEFAULT = /^(?:kmsKey\w*|rangeKey|snapshotIdentifier|localSecondaryIndexes)$/;

/**
 * Returns whether an input of an AWS resource was newly set or unset in a way that may change nothing in AWS. That is
 * possible because an unset input gets the provider's default or keeps its value in AWS, which may equal the explicit
 * value.
 */
function mayBeDefault({ before, now }: BaselineResourceComparison, urn: string, path: string): boolean {
  if (!getResourceTypeFromUrn(urn).startsWith("aws:")) return false;
  const readDigest = (side: GateReportResourceData): string | undefined =>
    path.includes(".") ? side.lifecycles?.[urn]?.nested?.[path] : side.properties?.[urn]?.[path];
  const old = readDigest(before) ?? UNSET_DIGEST;
  const current = readDigest(now) ?? UNSET_DIGEST;
  return (
    current === UNSET_DIGEST || (old === UNSET_DIGEST && current !== TRUE_DIGEST && !INPUTS_WITHOUT_DEFAULT.test(path))
  );
}

/**
 * Checks whether a resource takes its region from the AWS provider. An AWS resource does, unless it sets its own region
 * or belongs to a global service.
 */
function usesProviderRegion({ now }: BaselineResourceComparison, urn: string): boolean {
  const hasOwn = now.properties?.[urn]?.["region"] !== undefined;
  return (
    !hasOwn &&
    /^aws:(?!(?:iam|cloudfront|route53|globalaccelerator|budgets|organizations)\/)/.test(getResourceTypeFromUrn(urn))
  );
}

/**
 * Predicts whether the change replaces a resource that both reports have.
 *
 * @param earlier The predictions for the resources that were registered before this one, by URN.
 */
export function predictReplacement(
  comparison: BaselineResourceComparison,
  urn: string,
  earlier: ReadonlyMap<string, ReplacementPrediction>,
): ReplacementPrediction {
  const { now, before } = comparison;
  const current = now.lifecycles?.[urn];
  const changed = listChangedInputs(comparison, urn).filter((input) => input !== "tags");
  const { always = [], sometimes = [] } =
    changed.length === 0 ? {} : findInputsThatForceReplacement(getResourceTypeFromUrn(urn));
  const values = new Map(listChangedFields(comparison, urn).map((change) => [change.key, change]));
  const risky: readonly string[] = [...always, ...sometimes];
  const isReplacing = (path: string): boolean | undefined =>
    isReplacedByInput(comparison, urn, path, always.includes(path), values.get(path));
  const compare = (path: string): string => compareResourceInputWithBaseline(comparison, urn, path);
  // A change of an input that is listed in the `replaceOnChanges` option forces a replacement. For a path with a
  // wildcard or a list index, the gate's reports show only whether the top-level input has changed, and not whether the
  // listed part has. The replacement is then predicted as possible instead of certain.
  const forced = (current?.replacedOn ?? []).flatMap((path) =>
    path === "*" ? listChangedInputs(comparison, urn) : [path],
  );
  const isPlain = (path: string): boolean => /^[\w.]+$/.test(path);
  const toComparablePath = (path: string): string => (isPlain(path) ? path : (/^\w+/.exec(path)?.[0] ?? ""));

  const isRegionPath = (path: string): boolean => path.endsWith("region");

  const forcedPaths = forced.filter((path) => isPlain(path) && compare(path) === "differs");
  const replacingPaths = risky.filter(isReplacing);
  const followsProviderRegion = hasChangedProvider(comparison, urn, "region") && usesProviderRegion(comparison, urn);
  const certain = [
    ...forcedPaths.map((path) => `${path}, by replaceOnChanges`),
    ...(hasChangedTrigger(comparison, urn) ? ["replacementTrigger"] : []),
    ...replacingPaths,
    ...(followsProviderRegion ? ["the provider's region"] : []),
  ];
  const isKubernetes = getResourceTypeFromUrn(urn).startsWith("kubernetes:");
  // A Kubernetes object counts as renamed if its name or its namespace changes. The prefix "metadata.name" matches
  // both `metadata.name` and `metadata.namespace`.
  const keepsName = (paths: readonly string[]): boolean =>
    isKubernetes &&
    current?.guards?.["metadata.name"] !== undefined &&
    !paths.some((path) => path.startsWith("metadata.name"));
  if (certain.length > 0) {
    const isDeletedFirst = keepsName([...forcedPaths, ...replacingPaths]);
    const changesRegion = followsProviderRegion || replacingPaths.some(isRegionPath);
    return { is: "certain", inputs: certain, changesRegion, ...(isDeletedFirst && { isDeletedFirst }) };
  }

  const sources = (current?.sources ?? []).filter((source) =>
    mayBeReplacedWithSource(comparison, urn, source, earlier),
  );
  const mayUseChangedSecret =
    current?.hasHiddenInput && (!isKubernetes || resourceMayHoldData(urn, current)) && now.secrets !== before.secrets;
  const possiblePaths = [
    ...(risky.includes("*") || changed.includes(UNIDENTIFIED_INPUTS)
      ? changed
      : risky.filter((path) => isReplacing(path) !== false)),
    ...forced.filter((path) => compare(toComparablePath(path)) !== "same"),
  ];
  const possible = [
    ...possiblePaths,
    ...(hasChangedProvider(comparison, urn, "target") ? ["the provider"] : []),
    ...listNoLongerIgnoredInputs(comparison, urn).map((path) => `${path}, no longer ignored`),
    ...sources.map((source) => `an output of ${getResourceNameFromUrn(source)}`),
    ...(mayUseChangedSecret ? ["a secret"] : []),
  ];
  return {
    is: possible.length > 0 ? "possible" : "none",
    inputs: possible,
    changesRegion: possiblePaths.some(isRegionPath),
    ...(sources.length > 0 && sources.length === possible.length && { onlyFollows: sources }),
    ...(possible.length > sources.length && keepsName(possiblePaths) && { isDeletedFirst: true }),
    ...(sources.some((source) => earlier.get(source)?.isDeletedFirst) && { mayBeDeletedFirst: true }),
  };
}

/**
 * Returns whether the input at `path` has changed in a way that replaces the resource, or undefined if that is not
 * known.
 *
 * @param alwaysReplaces Whether every change of the input replaces a resource of this type.
 * @param change The input's old and new value, if the compared reports store them.
 */
function isReplacedByInput(
  comparison: BaselineResourceComparison,
  urn: string,
  path: string,
  alwaysReplaces: boolean,
  change: SettingChange | undefined,
): boolean | undefined {
  const current = comparison.now.lifecycles?.[urn];
  const result = compareResourceInputWithBaseline(comparison, urn, path);
  if (result === "same") return false;
  if (!alwaysReplaces) return doesInputChangeForceReplacement(getResourceTypeFromUrn(urn), change, current?.guards);
  const isCertain = result === "differs" && !mayBeDefault(comparison, urn, path) && !isHidden(comparison, urn, path);
  return isCertain ? true : undefined;
}

function hasChangedTrigger({ before, now }: BaselineResourceComparison, urn: string): boolean {
  const old = before.lifecycles?.[urn]?.trigger;
  const current = now.lifecycles?.[urn]?.trigger;
  return old !== undefined && current !== undefined && old !== current;
}

function hasChangedProvider(
  { before, now }: BaselineResourceComparison,
  urn: string,
  part: "region" | "target",
): boolean {
  const old = before.lifecycles?.[urn]?.provider;
  const current = now.lifecycles?.[urn]?.provider;
  return old !== undefined && current !== undefined && old[part] !== current[part];
}

/**
 * Returns the inputs other than tags that the change removes from `ignoreChanges`. An ignored input may have any value
 * in AWS, which the deployment then overwrites.
 */
function listNoLongerIgnoredInputs({ before, now }: BaselineResourceComparison, urn: string): readonly string[] {
  const ignored = before.lifecycles?.[urn]?.ignored ?? [];
  return ignored.filter((path) => !isIgnored(now, urn, path) && !path.startsWith("tags"));
}

/** Checks whether a change of `source`, from which the resource `urn` takes an input, may replace that resource. */
function mayBeReplacedWithSource(
  comparison: BaselineResourceComparison,
  urn: string,
  source: string,
  earlier: ReadonlyMap<string, ReplacementPrediction>,
): boolean {
  const current = comparison.now.lifecycles?.[urn];
  const replacement = earlier.get(source);
  // If `source` is one of Palisade's own resources, it is assumed not to cause a replacement of the resource that uses
  // its outputs, because Palisade's resources normally keep their IDs in a change that can be deployed. There are
  // exceptions, such as the instance of a control plane node that is replaced.
  if (replacement === undefined || isFromStackFile(source)) return false;
  // A Kubernetes object that holds no data counts as replaced only if the resource that it depends on (`source`) is
  // replaced with delete-before-replace. Pulumi's engine then first deletes every dependent resource that might need a
  // replacement too. To find those, it assumes that each input which uses an output of `source` changes entirely.
  // The same goes for any object that uses a ConfigMap or a Secret, whose name decides nothing about its data.
  const usesSettings = /\/v1:(?:ConfigMap|Secret)$/.test(getResourceTypeFromUrn(source));
  if (getResourceTypeFromUrn(urn).startsWith("kubernetes:") && (usesSettings || !resourceMayHoldData(urn, current)))
    return replacement.isDeletedFirst === true;
  // Replacing a subnet group or a parameter group is not assumed to replace the database or cache that uses it. These
  // resources refer to the group by its name, so a new name is detected separately, as a change of their own input.
  if (/(?:Subnet|Parameter)Group$/.test(getResourceTypeFromUrn(source))) return false;
  if (replacement.is !== "none") return true;
  return current?.hasHiddenInput === true && listChangedInputs(comparison, source).length > 0;
}

const WORKER_TEMPLATE_URN_PART = "$palisade:aws:Workers$aws:ec2/launchTemplate:LaunchTemplate::";
/**
 * Matches the inputs of an Auto Scaling group that stack file keys set. Changes of these inputs are ignored here,
 * because the gate reports the effects of the changed keys instead.
 */
const GROUP_INPUTS_SET_BY_KEYS =
  /^(?:capacityRebalance|desiredCapacity|instanceRefresh|m(?:ax|in)Size|mixedInstancesPolicy|tags|targetGroupArns)$/;
/** The inputs that can change without disrupting an EC2 instance. Any other input may stop or replace it. */
const NON_DISRUPTIVE_INSTANCE_INPUTS = ["disableApiTermination", "forceDestroy", "monitoring", "tags"];

/**
 * Returns the names of the instances and Auto Scaling groups that are removed, or that change in a way that can disrupt
 * nodes.
 */
export function listPossiblyDisruptedNodes(comparison: BaselineResourceComparison): readonly string[] {
  const { before, machines, now } = comparison;
  const configurations = new Set(machines?.fields.flatMap(({ nodes }) => nodes));
  const isTouched = (urn: string): boolean => {
    const changed = listChangedInputs(comparison, urn);
    if (isControlPlaneOrBastionInstance(urn)) {
      const isStopped = changed.some(
        (input) => input !== "rootBlockDevice" && !NON_DISRUPTIVE_INSTANCE_INPUTS.includes(input),
      );
      return (
        isStopped ||
        INSTANCE_REPLACING_INPUT_PATHS.some(
          (path) => compareResourceInputWithBaseline(comparison, urn, path) !== "same",
        )
      );
    }
    const group = listChangedInputs(
      comparison,
      urn.replace("ec2/launchTemplate:LaunchTemplate", "autoscaling/group:Group"),
    );
    if (group.some((input) => !GROUP_INPUTS_SET_BY_KEYS.test(input))) return true;
    const configuration = getResourceNameFromUrn(urn).replace(/^workers-(.+)-[^-]+$/, "worker-$1");
    return changed.some((input) => input !== "tags") || configurations.has(configuration);
  };
  return Object.keys(before.resources)
    .filter((urn) => isControlPlaneOrBastionInstance(urn) || urn.includes(WORKER_TEMPLATE_URN_PART))
    .filter((urn) => !(urn in now.resources) || isTouched(urn))
    .map(getResourceNameFromUrn);
}

const NODE_DEPENDENCY_TYPES =
  /^(?:aws:(?:autoscaling\/|ec2\/|iam\/instanceProfile:|kms\/key:|lb\/loadBalancer:|secretsmanager\/secret:)|random:|tls:)/;

/**
 * Returns whether the change is known to replace no node. It compares the instances, Auto Scaling groups and machine
 * configurations, and also the resources that nodes depend on (`NODE_DEPENDENCY_TYPES`).
 *
 * The dependencies must be compared directly, because replacing one would not be visible in a node's inputs. In an
 * offline preview, a replaced resource keeps its ID, and generated cryptographic keys are random and cannot be
 * compared.
 */
export function areNodesUnchanged(comparison: BaselineResourceComparison): boolean {
  const { before, machines, now } = comparison;
  const isKept = (urn: string): boolean =>
    getResourceTypeFromUrn(urn).startsWith("aws:autoscaling/")
      ? listChangedInputs(comparison, urn).every((input) => input === "tags")
      : predictReplacement(comparison, urn, new Map()).is === "none";
  const parts = Object.keys(before.resources).filter(
    (urn) => isFromStackFile(urn) && NODE_DEPENDENCY_TYPES.test(getResourceTypeFromUrn(urn)),
  );
  if (machines?.fields.length !== 0 || before.lifecycles === undefined) return false;
  return (
    listPossiblyDisruptedNodes(comparison).length === 0 && parts.every((urn) => urn in now.resources && isKept(urn))
  );
}
