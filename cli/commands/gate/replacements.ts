/** Tells from the digests in two reports whether a resource is replaced. */

import type { SettingChange } from "../../../config/schema/change";
import { resourceName, typeOf } from "../../../model/state";
import { isFromStackFile } from "../../../policy/stack/origin";
import { isReplacedBy } from "./guards";
import { type Charts, INSTANCE_PATHS, isInstance, type Lifecycles, mayHoldData } from "./lifecycle";
import type { MachineDifference } from "./machine-fields";
import { listDiffering, propertyDigests, type ResourceDifference, type Resources } from "./resource-changes";
import { findReplacing } from "./resource-types";
import { HIDDEN, isWithin } from "./values";

/** One side of a comparison. An older baseline lacks some of it. */
export interface Side extends Resources {
  readonly lifecycles?: Lifecycles | undefined;
  readonly charts?: Charts | undefined;
  readonly release?: string | undefined;
  /** Digest of the ciphertexts of the stack file's secrets in other namespaces. */
  readonly secrets?: string | undefined;
}

export interface Comparison {
  readonly now: Side;
  readonly before: Side;
  readonly resources: ResourceDifference;
  readonly machines?: MachineDifference | undefined;
}

export interface Replacement {
  /** `possible`: the change may replace the resource or delete data in place. */
  readonly is: "certain" | "possible" | "none";
  readonly inputs: readonly string[];
  /** A Kubernetes object that keeps its name is deleted before it is created again. */
  readonly isDeletedFirst?: boolean;
}

/** Without options and ignored inputs. A baseline without digests of inputs yields "inputs". */
export function listChangedInputs({ now, before, resources }: Comparison, urn: string): readonly string[] {
  const secrets = listDiffering(now.lifecycles?.[urn]?.secretInputs, before.lifecycles?.[urn]?.secretInputs);
  const named = [...new Set([...(resources.properties[urn] ?? []), ...secrets])].filter(
    (input) => !input.startsWith("option "),
  );
  if (named.length === 0) return now.resources[urn] === before.resources[urn] ? [] : ["inputs"];
  return named.filter((input) => !isIgnored(now, urn, input));
}

function isIgnored(side: Side, urn: string, path: string): boolean {
  return side.lifecycles?.[urn]?.ignored?.some((one) => isWithin(path, one)) === true;
}

function isHidden({ before, now }: Comparison, urn: string, path: string): boolean {
  const paths = path.split(".").map((_, index, parts) => parts.slice(0, index + 1).join("."));
  return [before, now].some((side) => paths.some((one) => side.lifecycles?.[urn]?.guards?.[one] === HIDDEN));
}

/** A report without `release` kept fewer values, so a missing one is only unset if its input is. */
export function listChangedValues(comparison: Comparison, urn: string): readonly SettingChange[] {
  const sides = [comparison.before, comparison.now];
  const [old, current] = sides.map((side) => side.lifecycles?.[urn]?.guards ?? {});
  return listDiffering(old, current).flatMap((key) => {
    const [before, after] = sides.map(({ lifecycles, properties, release }) => {
      const value = lifecycles?.[urn]?.guards?.[key];
      if (typeof value === "string" && value.endsWith("\n")) return value.trim().split("\n");
      return value ?? (release === undefined && properties?.[urn]?.[key.replace(/\..*/, "")] ? undefined : null);
    });
    if (before === undefined || after === undefined || isHidden(comparison, urn, key)) return [];
    return comparePath(comparison, urn, key) === "same" ? [] : [{ key, before, after }];
  });
}

/** `unknown` for a nested path of which one side has no digest. */
export function comparePath(comparison: Comparison, urn: string, path: string): "same" | "differs" | "unknown" {
  const { now, before } = comparison;
  const [input = path] = path.split(".");
  if (!listChangedInputs(comparison, urn).includes(input) || isIgnored(now, urn, path)) return "same";
  if (input === path) return "differs";
  if (input in (now.lifecycles?.[urn]?.secretInputs ?? {}) && isHidden(comparison, urn, path)) return "unknown";
  const [old, current] = [before, now].map((side) => side.lifecycles?.[urn]?.nested?.[path]);
  return old === undefined || current === undefined ? "unknown" : old === current ? "same" : "differs";
}

const { unset: UNSET, on: ON } = propertyDigests({ unset: null, on: true });

const WITHOUT_DEFAULT = /^(?:kmsKey\w*|rangeKey|snapshotIdentifier|localSecondaryIndexes)$/;

/** An input that appears or disappears may have the provider's default, or keep the value that AWS has. */
function mayBeDefault({ before, now }: Comparison, urn: string, path: string): boolean {
  if (!typeOf(urn).startsWith("aws:")) return false;
  const [old = UNSET, current = UNSET] = [before, now].map((side) =>
    path.includes(".") ? side.lifecycles?.[urn]?.nested?.[path] : side.properties?.[urn]?.[path],
  );
  return current === UNSET || (old === UNSET && current !== ON && !WITHOUT_DEFAULT.test(path));
}

/** The AWS provider gives its region to each resource that has none of its own, except to those of global services. */
function isRegional({ now }: Comparison, urn: string): boolean {
  const hasOwn = now.properties?.[urn]?.["region"] !== undefined;
  return !hasOwn && /^aws:(?!(?:iam|cloudfront|route53|globalaccelerator|budgets|organizations)\/)/.test(typeOf(urn));
}

/** What replaces a release whose objects are compared one by one. */
const RENDERED = { always: ["name", "namespace"], sometimes: [] };

export function findReplacement(
  comparison: Comparison,
  urn: string,
  earlier: ReadonlyMap<string, Replacement>,
): Replacement {
  const { now, before } = comparison;
  const [old, current] = [before.lifecycles?.[urn], now.lifecycles?.[urn]];
  const changed = listChangedInputs(comparison, urn).filter((input) => input !== "tags");
  const isRendered = before.charts?.[urn]?.objects && now.charts?.[urn]?.objects;
  const { always, sometimes } = isRendered || changed.length === 0 ? RENDERED : findReplacing(typeOf(urn));
  const values = new Map(listChangedValues(comparison, urn).map((change) => [change.key, change]));
  const decide = (path: string): boolean | undefined => {
    // Scaling a StatefulSet deletes PVCs only by its retention policy.
    const keepsClaims = current?.nested?.["spec.persistentVolumeClaimRetentionPolicy"] === UNSET;
    if (compare(path) === "same" || (path === "spec.replicas" && keepsClaims)) return false;
    if (!always.includes(path)) return isReplacedBy(typeOf(urn), values.get(path), current?.guards);
    return (
      (compare(path) === "differs" && !mayBeDefault(comparison, urn, path) && !isHidden(comparison, urn, path)) ||
      undefined
    );
  };
  const risky: readonly string[] = [...always, ...sometimes];
  const compare = (path: string): string => comparePath(comparison, urn, path);
  const isMoved = (part: "region" | "target"): boolean =>
    old?.provider !== undefined && current?.provider !== undefined && old.provider[part] !== current.provider[part];
  // The engine matches a wildcard or an index against the paths that changed. Here only their first part is known.
  const forced = (current?.replacedOn ?? []).flatMap((path) =>
    path === "*" ? listChangedInputs(comparison, urn) : [path],
  );
  const isPlain = (path: string): boolean => /^[\w.]+$/.test(path);
  const isTriggered = old?.trigger !== undefined && current?.trigger !== undefined && old.trigger !== current.trigger;
  const certain = [
    ...forced
      .filter((path) => isPlain(path) && compare(path) === "differs")
      .map((path) => `${path}, by replaceOnChanges`),
    ...(isTriggered ? ["replacementTrigger"] : []),
    ...risky.filter(decide),
    ...(isMoved("region") && isRegional(comparison, urn) ? ["the provider's region"] : []),
  ];
  const isObject = typeOf(urn).startsWith("kubernetes:");
  if (certain.length > 0) {
    const isNamed = current?.guards?.["metadata.name"] !== undefined;
    const isDeletedFirst = isObject && isNamed && !certain.some((path) => path.startsWith("metadata.name"));
    return { is: "certain", inputs: certain, ...(isDeletedFirst && { isDeletedFirst }) };
  }
  // An ignored input may have any value in AWS, which the run now overwrites.
  const unignored = (old?.ignored ?? []).filter((path) => !isIgnored(now, urn, path) && !path.startsWith("tags"));
  const sources = (current?.sources ?? []).filter((source) => {
    const replacement = earlier.get(source);
    // Palisade's own resources keep their ids, except in changes that cannot be deployed.
    if (replacement === undefined || isFromStackFile(source)) return false;
    // The engine first deletes what a deleted resource's outputs could replace, and takes the whole input as changed.
    if (isObject && !mayHoldData(urn, current)) return replacement.isDeletedFirst === true;
    // Stores refer to these groups by name, and a new name is a changed input of the store.
    if (/(?:Subnet|Parameter)Group$/.test(typeOf(source))) return false;
    return replacement.is !== "none" || (current?.hasHiddenInput && listChangedInputs(comparison, source).length > 0);
  });
  const possible = [
    ...(risky.includes("*") || changed.includes("inputs") ? changed : risky.filter((path) => decide(path) !== false)),
    ...forced.filter((path) => compare(isPlain(path) ? path : (/^\w+/.exec(path)?.[0] ?? "")) !== "same"),
    ...(isMoved("target") ? ["the provider"] : []),
    ...unignored.map((path) => `${path} (no longer ignored)`),
    ...sources.map((source) => `an output of ${resourceName(source)}`),
    ...(current?.hasHiddenInput && (!isObject || mayHoldData(urn, current)) && now.secrets !== before.secrets
      ? ["a secret"]
      : []),
  ];
  return { is: possible.length > 0 ? "possible" : "none", inputs: possible };
}

const WORKER_TEMPLATE = "$palisade:aws:Workers$aws:ec2/launchTemplate:LaunchTemplate::";
/** The inputs of a group that the stack file's keys set, and whose effects those declare. */
const GROUP_KEYS = /^(?:capacityRebalance|desiredCapacity|m(?:ax|in)Size|mixedInstancesPolicy|tags|targetGroupArns)$/;
/** Any other input may stop or replace an instance. */
const KEEPS_INSTANCE = ["disableApiTermination", "forceDestroy", "monitoring", "tags"];

/** Instances and Auto Scaling groups whose recorded resources differ in a way that can disrupt nodes. */
export function listTouchedNodes(comparison: Comparison): readonly string[] {
  const { before, machines, now } = comparison;
  const configurations = new Set(machines?.fields.flatMap(({ nodes }) => nodes));
  const isTouched = (urn: string): boolean => {
    const changed = listChangedInputs(comparison, urn);
    if (isInstance(urn)) {
      const isStopped = changed.some((input) => input !== "rootBlockDevice" && !KEEPS_INSTANCE.includes(input));
      return isStopped || INSTANCE_PATHS.some((path) => comparePath(comparison, urn, path) !== "same");
    }
    const group = listChangedInputs(
      comparison,
      urn.replace("ec2/launchTemplate:LaunchTemplate", "autoscaling/group:Group"),
    );
    if (group.some((input) => !GROUP_KEYS.test(input))) return true;
    const configuration = resourceName(urn).replace(/^workers-(.+)-[^-]+$/, "worker-$1");
    return changed.some((input) => input !== "tags") || configurations.has(configuration);
  };
  return Object.keys(before.resources)
    .filter((urn) => isInstance(urn) || urn.includes(WORKER_TEMPLATE))
    .filter((urn) => !(urn in now.resources) || isTouched(urn))
    .map(resourceName);
}

const NODE_PARTS =
  /^(?:aws:(?:autoscaling\/|ec2\/|iam\/instanceProfile:|kms\/key:|lb\/loadBalancer:|secretsmanager\/secret:)|random:|tls:)/;

/**
 * Also compares the resources that nodes refer to (NODE_PARTS). The nodes' own inputs don't show when one of those is
 * replaced: offline, its ID stays the same, and generated keys cannot be compared because they are random.
 */
export function hasSameNodes(comparison: Comparison): boolean {
  const { before, machines, now } = comparison;
  const isKept = (urn: string): boolean =>
    typeOf(urn).startsWith("aws:autoscaling/")
      ? listChangedInputs(comparison, urn).every((input) => input === "tags")
      : findReplacement(comparison, urn, new Map()).is === "none";
  const parts = Object.keys(before.resources).filter((urn) => isFromStackFile(urn) && NODE_PARTS.test(typeOf(urn)));
  if (machines?.fields.length !== 0 || before.lifecycles === undefined) return false;
  return listTouchedNodes(comparison).length === 0 && parts.every((urn) => urn in now.resources && isKept(urn));
}
