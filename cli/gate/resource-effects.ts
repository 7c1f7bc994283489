/**
 * What a change does to resources that no key of the stack file describes: a team's own, and Palisade's if the program
 * or another version of Palisade changes them.
 */
import type { Effect } from "../../model/change/effect";
import { defined } from "../../model/defined";
import { grouped } from "../../model/grouped";
import { isFromStackFile } from "../../policy/stack/origin";
import { resourceName, typeOf } from "../exported-state";
import { deletesDataByRule, findStoreType } from "./data-stores";
import { compareGuards, findDeletionBlock } from "./guards";
import { CONFIGURATION_INPUT, IDENTITY, isControlPlaneNode, type Lifecycles, mayHoldData, SERVES } from "./lifecycle";
import type { MachineDifference } from "./machine-fields";
import { type Properties, propertyDigests, type ResourceDifference } from "./resource-changes";

export interface ResourceEffect extends Effect {
  readonly urn: string;
  /** The inputs that cause it. */
  readonly inputs: readonly string[];
  readonly action?: "deleted" | "replaced" | "expires sooner" | "unknown";
}

/** One side of a comparison. An older baseline lacks some of it. */
export interface Side {
  readonly resources: Readonly<Record<string, string>>;
  readonly properties?: Properties | undefined;
  readonly lifecycles?: Lifecycles | undefined;
  /** Digest of the ciphertexts of the stack file's secrets in other namespaces. */
  readonly secrets?: string | undefined;
}

export interface Comparison {
  readonly now: Side;
  readonly before: Side;
  readonly resources: ResourceDifference;
  readonly machines?: MachineDifference | undefined;
}

const NAMESPACE = "kubernetes:core/v1:Namespace";
const DELETED: Readonly<Record<string, string>> = {
  [NAMESPACE]: "deleted, with PVCs and Secrets",
  "kubernetes:core/v1:PersistentVolumeClaim": "deleted; the volume stays only if its StorageClass retains it",
  "kubernetes:apps/v1:StatefulSet": "deleted; its PVCs stay unless its retention policy deletes them",
};

export function findResourceEffects(comparison: Comparison): readonly ResourceEffect[] {
  const { now, before, resources } = comparison;
  const replacements = new Map<string, Replacement>();
  // In the order of registration, so a resource's sources come first.
  for (const urn of Object.keys(now.resources).filter((one) => one in before.resources)) {
    replacements.set(urn, findReplacement(comparison, urn, replacements));
  }
  return [
    ...resources.removed.flatMap((urn) => describeRemoval(comparison, urn)),
    ...[...replacements].flatMap(([urn, replacement]) => [
      ...describeReplacement(comparison, urn, replacement),
      ...describeGuards(comparison, urn, replacement),
    ]),
    ...[...resources.added, ...resources.changed, ...resources.removed]
      .filter((urn) => !isFromStackFile(urn))
      .flatMap((urn) => [
        ...describeRules(comparison, urn),
        ...(urn in before.resources ? describeServing(comparison, urn) : []),
      ]),
  ];
}

function create(urn: string, kind: Effect["kind"], text: string, more: Partial<ResourceEffect> = {}): ResourceEffect {
  return { urn, kind, text, causes: [], inputs: [], ...more };
}

function hasOption(side: Side, urn: string, option: string): boolean {
  return side.properties?.[urn]?.[`option ${option}`] !== undefined;
}

/** Of Palisade's resources only the known stores have data that it cannot create again. */
function holdsData(side: Side, urn: string): boolean {
  if (!isFromStackFile(urn)) return mayHoldData(urn, side.lifecycles?.[urn]);
  return findStoreType(urn) !== undefined || typeOf(urn) === NAMESPACE;
}

function findBlock(side: Side, urn: string): string | undefined {
  return isFromStackFile(urn) ? undefined : findDeletionBlock(side.lifecycles?.[urn]?.guards);
}

function reject(urn: string, verb: string, guard: string, inputs: readonly string[] = []): ResourceEffect {
  const fix = isFromStackFile(urn)
    ? "first unprotect it in the state (docs/guides/upgrades.md#remove-a-protected-resource)"
    : `first turn ${guard} off, and deploy that${verb === "deleted" ? "; to rename it, give it an alias" : ""}`;
  return create(urn, "rejected", `would be ${verb}, which ${guard} prevents`, { key: resourceName(urn), fix, inputs });
}

function describeRemoval({ before, resources }: Comparison, urn: string): readonly ResourceEffect[] {
  const isRetained = hasOption(before, urn, "retainOnDelete");
  const guard = hasOption(before, urn, "protect") ? "protect" : isRetained ? undefined : findBlock(before, urn);
  const rejections = guard === undefined ? [] : [reject(urn, "deleted", guard)];
  if (!holdsData(before, urn)) return rejections;
  if (isRetained) return [...rejections, create(urn, "protection", "no longer managed; the data stays")];
  const text = DELETED[typeOf(urn)] ?? (findStoreType(urn) ? "deleted, with all data" : "deleted; may hold data");
  const hint = resources.added.some((other) => typeOf(other) === typeOf(urn)) ? ". If it is renamed, add an alias" : "";
  return [...rejections, create(urn, "data", text + hint, { action: "deleted" })];
}

interface Replacement {
  /** `possible`: the change may replace the resource or delete data in place. */
  readonly is: "certain" | "possible" | "none";
  readonly inputs: readonly string[];
}

/** Without options and ignored inputs. A baseline without digests of inputs yields "inputs". */
function listChangedInputs({ now, before, resources }: Comparison, urn: string): readonly string[] {
  const named = (resources.properties[urn] ?? []).filter((input) => !input.startsWith("option "));
  if (named.length === 0) return now.resources[urn] === before.resources[urn] ? [] : ["inputs"];
  return named.filter((input) => !isIgnored(now, urn, input));
}

function isIgnored(side: Side, urn: string, path: string): boolean {
  return side.lifecycles?.[urn]?.ignored?.some((one) => one === "*" || `${path}.`.startsWith(`${one}.`)) === true;
}

/** `unknown` for a nested path of which one side has no digest. */
function comparePath(comparison: Comparison, urn: string, path: string): "same" | "differs" | "unknown" {
  const { now, before } = comparison;
  const [input = path] = path.split(".");
  if (!listChangedInputs(comparison, urn).includes(input) || isIgnored(now, urn, path)) return "same";
  if (input === path) return "differs";
  const [old, current] = [before, now].map((side) => side.lifecycles?.[urn]?.nested?.[path]);
  return old === undefined || current === undefined ? "unknown" : old === current ? "same" : "differs";
}

const { unset: UNSET, on: ON } = propertyDigests({ unset: null, on: true });

/** An input that appears or disappears may have the provider's default, or keep the value that AWS has. */
function mayBeDefault({ before, now }: Comparison, urn: string, path: string): boolean {
  if (!typeOf(urn).startsWith("aws:")) return false;
  const [old = UNSET, current = UNSET] = [before, now].map((side) =>
    path.includes(".") ? side.lifecycles?.[urn]?.nested?.[path] : side.properties?.[urn]?.[path],
  );
  return current === UNSET || (old === UNSET && current !== ON);
}

/** The AWS provider gives its region to each resource that has none of its own, except to those of global services. */
function isRegional({ now }: Comparison, urn: string): boolean {
  const hasOwn = now.properties?.[urn]?.["region"] !== undefined;
  return !hasOwn && /^aws:(?!(?:iam|cloudfront|route53|globalaccelerator|budgets|organizations)\/)/.test(typeOf(urn));
}

function findReplacement(comparison: Comparison, urn: string, earlier: ReadonlyMap<string, Replacement>): Replacement {
  const { now, before } = comparison;
  const [old, current] = [before.lifecycles?.[urn], now.lifecycles?.[urn]];
  const store = findStoreType(urn);
  const changed = listChangedInputs(comparison, urn).filter((input) => input !== "tags");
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
    ...(store?.replacedBy ?? []).filter((path) => compare(path) === "differs" && !mayBeDefault(comparison, urn, path)),
    ...(isMoved("region") && isRegional(comparison, urn) ? ["the provider's region"] : []),
  ];
  if (certain.length > 0) return { is: "certain", inputs: certain };
  const risky = store && [...store.replacedBy, ...store.atRisk];
  // The state keeps the old value of an ignored input, whatever the program has said since.
  const unignored = (old?.ignored ?? []).filter(
    (path) =>
      !isIgnored(now, urn, path) &&
      (path === "*" || (risky?.some((one) => `${one}.`.startsWith(`${path}.`)) ?? path !== "tags")),
  );
  const sources = (current?.sources ?? []).filter((source) => {
    const replacement = earlier.get(source);
    // Palisade's own resources keep their ids, except in changes that cannot be deployed.
    if (replacement === undefined || isFromStackFile(source)) return false;
    return replacement.is !== "none" || (current?.hasHiddenInput && listChangedInputs(comparison, source).length > 0);
  });
  const possible = [
    ...(risky === undefined || changed.includes("inputs") ? changed : risky.filter((path) => compare(path) !== "same")),
    ...forced.filter((path) => compare(isPlain(path) ? path : (/^\w+/.exec(path)?.[0] ?? "")) !== "same"),
    ...(isMoved("target") ? ["the provider"] : []),
    ...unignored.map((path) => `${path} (no longer ignored)`),
    ...sources.map((source) => `an output of ${resourceName(source)}`),
    ...(current?.hasHiddenInput && now.secrets !== before.secrets ? ["a secret"] : []),
  ];
  return { is: possible.length > 0 ? "possible" : "none", inputs: possible };
}

function describeReplacement(
  comparison: Comparison,
  urn: string,
  { is, inputs }: Replacement,
): readonly ResourceEffect[] {
  const { now, before } = comparison;
  if (is === "none") return [];
  // The engine replaces a resource whose protection is removed in the same run.
  const isProtected = hasOption(before, urn, "protect") && hasOption(now, urn, "protect");
  const hasData = holdsData(before, urn) || holdsData(now, urn);
  if (is === "possible") {
    if (isFromStackFile(urn) && findStoreType(urn) === undefined) return [];
    const failure = "protected, so the deployment fails if this needs a replacement";
    if (!hasData) return isProtected ? [create(urn, "in-place", failure, { inputs })] : [];
    if (deletesDataByRule(typeOf(urn))) return [];
    const text = findStoreType(urn) ? "may be replaced, or lose data" : "may hold data, and may be replaced";
    return [create(urn, "data", isProtected ? `may lose data; ${failure}` : text, { inputs, action: "unknown" })];
  }
  const isRetained = hasOption(before, urn, "retainOnDelete");
  const guard = isProtected ? "protect" : isRetained ? undefined : findBlock(before, urn);
  const text = isRetained
    ? "replaced by an empty one; the old one stays, no longer managed"
    : findStoreType(urn)
      ? "replaced, without the data"
      : "replaced; may hold data";
  return [
    ...(guard === undefined ? [] : [reject(urn, "replaced", guard, inputs)]),
    ...(hasData ? [create(urn, "data", text, { inputs, action: "replaced" })] : []),
  ];
}

function describeGuards(comparison: Comparison, urn: string, replacement: Replacement): readonly ResourceEffect[] {
  const { now, before } = comparison;
  const changed = listChangedInputs(comparison, urn);
  const lostOptions = ["protect", "retainOnDelete"]
    .filter((option) => hasOption(before, urn, option) && !hasOption(now, urn, option))
    .map(
      (key): Effect => ({ kind: "protection", causes: [{ key, before: true, after: false }], text: "less protected" }),
    );
  const effects = compareGuards(typeOf(urn), before.lifecycles?.[urn]?.guards, now.lifecycles?.[urn]?.guards)
    .filter(({ causes }) =>
      causes.every(({ key }) => changed.includes(key.split(".")[0] ?? "") && !isIgnored(now, urn, key)),
    )
    // A new resource can have any size and version.
    .filter(({ kind }) => kind !== "rejected" || replacement.is !== "certain");
  return [...grouped([...lostOptions, ...effects], ({ text }) => text).values()].flatMap((same) =>
    same.slice(0, 1).map((first) => {
      const causes = same.flatMap((effect) => effect.causes);
      const action = first.kind === "data" ? ("expires sooner" as const) : undefined;
      const key = first.kind === "rejected" ? resourceName(urn) : undefined;
      return { ...first, urn, causes, inputs: causes.map((cause) => cause.key), ...defined({ action, key }) };
    }),
  );
}

function describeServing(comparison: Comparison, urn: string): readonly ResourceEffect[] {
  if (!SERVES.test(typeOf(urn))) return [];
  if (!(urn in comparison.now.resources)) return [create(urn, "capacity", "removed")];
  const inputs = IDENTITY.filter((path) => comparePath(comparison, urn, path) === "differs");
  return inputs.length === 0 ? [] : [create(urn, "capacity", "may interrupt requests", { inputs })];
}

const CONTROLS_ACCESS =
  /^aws:(?:iam|cognito|ssoadmin|ram|wafv2)\/|^aws:.*(?<!Lifecycle|Backup|Redrive|Cache|scaling\/policy:)(?:Policy|Permission|Grant|Acl)$|^kubernetes:(?:rbac|gateway|admissionregistration)\.|NetworkPolicy$|:Ingress$/;

/** Resources whose effect is on others. */
function describeRules(comparison: Comparison, urn: string): readonly ResourceEffect[] {
  const type = typeOf(urn);
  const isKept = urn in comparison.before.resources && urn in comparison.now.resources;
  const inputs = isKept ? listChangedInputs(comparison, urn).filter((input) => input !== "tags") : [];
  if (isKept && inputs.length === 0) return [];
  if (deletesDataByRule(type)) {
    // A rule for a store that the same change creates has nothing to delete yet.
    const sources = comparison.now.lifecycles?.[urn]?.sources ?? [];
    const isForNewStore = sources.length > 0 && sources.every((source) => !(source in comparison.before.resources));
    if (isForNewStore || !(urn in comparison.now.resources)) return [];
    return [create(urn, "data", "may expire existing data", { inputs, action: "unknown" })];
  }
  const verb = isKept ? "changed" : urn in comparison.now.resources ? "added" : "removed";
  return CONTROLS_ACCESS.test(type) || inputs.includes("policy") ? [create(urn, "access", verb, { inputs })] : [];
}

const WORKER_TEMPLATE = "$palisade:aws:Workers$aws:ec2/launchTemplate:LaunchTemplate::";
const STOPS_INSTANCE = ["ami", "ebsOptimized", "instanceType", "primaryNetworkInterface", "userDataBase64", "inputs"];

/** Control plane nodes and Auto Scaling groups whose recorded resources differ in a way that can disrupt nodes. */
export function listTouchedNodes(comparison: Comparison): readonly string[] {
  const { before, machines, now } = comparison;
  const configurations = new Set(machines?.fields.flatMap(({ nodes }) => nodes));
  const isTouched = (urn: string): boolean => {
    const changed = listChangedInputs(comparison, urn);
    if (isControlPlaneNode(urn)) {
      const isStopped = changed.some((input) => STOPS_INSTANCE.includes(input));
      return isStopped || comparePath(comparison, urn, CONFIGURATION_INPUT) !== "same";
    }
    const configuration = resourceName(urn).replace(/^workers-(.+)-[^-]+$/, "worker-$1");
    return changed.some((input) => input !== "tags") || configurations.has(configuration);
  };
  return Object.keys(before.resources)
    .filter((urn) => isControlPlaneNode(urn) || urn.includes(WORKER_TEMPLATE))
    .filter((urn) => !(urn in now.resources) || isTouched(urn))
    .map(resourceName);
}
