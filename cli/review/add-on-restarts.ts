/** Finds the add-ons that a change installs or uninstalls, and those whose pods it may restart. */
import { getAtDottedPath, isObject } from "../../config/read/schema-walk";
import { ADD_ON_WORKLOADS, type AddOnWorkload } from "../../model/add-ons/catalog";
import { type ChangeEffect, joinWithAnd } from "../../model/change/effect";
import { getResourceNameFromUrn, getResourceTypeFromUrn } from "../../model/state";
import { isFromAddOnsComponent } from "../../policy/kubernetes/reviewed-charts";
import type { UntypedStateResource } from "../evaluate/state-view";
import { computeShortDigest, type ResourceDifference, type ResourceInputDigests } from "./resource-changes";
import { normalizeInputsForDigest } from "./stable-inputs";

/** The part of a gate report that has the results of `digestAddOnPods`, by URN. */
interface PodDigests extends ResourceInputDigests {
  readonly lifecycles?:
    | Readonly<Record<string, { readonly pods?: Readonly<Record<string, string>> | undefined }>>
    | undefined;
}

const WORKLOAD_TYPE = /:(?:Release|DaemonSet|Deployment(?:Patch)?)$/;
/**
 * Matches the Helm values that are no part of a pod: those that set how many pods run and how they are replaced, and
 * Palisade's digest of all values.
 */
const ROLLOUT_VALUE = /^(?:replicas|replicaCount|updateStrategy|minReadySeconds|podDisruptionBudget|palisadeDigest)$/;
/** The top-level Helm values under which a chart with a DaemonSet configures only its Deployment. */
const CONTROLLER_VALUES = ["controller", "operator"];

const NODE_NOUNS: Readonly<Record<AddOnWorkload["nodes"], string>> = {
  all: "node",
  "control-plane": "control plane node",
  workers: "worker",
};

function isAddOnWorkload(urn: string): boolean {
  return isFromAddOnsComponent({ urn }) && WORKLOAD_TYPE.test(getResourceTypeFromUrn(urn));
}

function omitRolloutValues(value: unknown): unknown {
  if (!isObject(value)) return value;
  const entries = Object.entries(value).flatMap(([key, child]) => {
    const kept = ROLLOUT_VALUE.test(key) ? {} : omitRolloutValues(child);
    return isObject(kept) && Object.keys(kept).length === 0 ? [] : [[key, kept]];
  });
  return Object.fromEntries(entries);
}

/**
 * Returns digests of what reaches the pods of an add-on's Helm release or workload: `all` for every pod, and `onNodes`
 * for those of a DaemonSet. Returns undefined for other resources.
 */
export function digestAddOnPods({ urn, inputs }: UntypedStateResource): Readonly<Record<string, string>> | undefined {
  if (!isAddOnWorkload(urn)) return undefined;
  const stable = normalizeInputsForDigest(inputs);
  const common = ["chart", "version", "repositoryOpts", "spec.template"].map((path) => getAtDottedPath(stable, path));
  const values = Object.entries(omitRolloutValues(getAtDottedPath(stable, "values")) ?? {});
  // A chart without a Deployment may call its DaemonSet the controller.
  const controllerValues = listWorkloads(urn).some(({ kind }) => kind === "Deployment") ? CONTROLLER_VALUES : [];
  return {
    all: computeShortDigest([common, values], 8),
    onNodes: computeShortDigest([common, values.filter(([key]) => !controllerValues.includes(key))], 8),
  };
}

function nameAddOn(urn: string): string {
  return getResourceNameFromUrn(urn).replace(/^add-ons-/, "");
}

/** Returns the workloads of an add-on's Helm release, or the one that a resource is itself. */
function listWorkloads(urn: string): readonly AddOnWorkload[] {
  const resource = nameAddOn(urn);
  return ADD_ON_WORKLOADS.filter(({ addOn, name }) => resource === addOn || resource === `${addOn}-${name}`);
}

/** Returns effects that name the add-ons that only one of two reports has. */
export function findAddOnInstallations({
  now,
  before,
}: Readonly<Record<"now" | "before", PodDigests>>): readonly ChangeEffect[] {
  const listAddOns = ({ resources }: PodDigests): readonly string[] => {
    const installed = Object.keys(resources).filter(isAddOnWorkload).flatMap(listWorkloads);
    return [...new Set(ADD_ON_WORKLOADS.filter((workload) => installed.includes(workload)).map(({ addOn }) => addOn))];
  };
  const [old, current] = [listAddOns(before), listAddOns(now)];
  const describe = (verb: string, names: readonly string[]): readonly ChangeEffect[] => {
    const text = `${verb} the ${names.length === 1 ? "add-on" : "add-ons"} ${joinWithAnd(names)}`;
    return names.length === 0 ? [] : [{ kind: "in-place", causes: [], text }];
  };
  return [
    ...describe(
      "installs",
      current.filter((name) => !old.includes(name)),
    ),
    ...describe(
      "uninstalls",
      old.filter((name) => !current.includes(name)),
    ),
  ];
}

/**
 * Returns an effect that names the add-ons whose pods may restart. The cause may be a stack file key, a pinned version
 * or an upgrade of Palisade.
 */
export function findAddOnRestarts({
  now,
  before,
  resources,
}: Readonly<Record<"now" | "before", PodDigests>> & {
  readonly resources: ResourceDifference;
}): readonly ChangeEffect[] {
  const differs = (urn: string, pods: "all" | "onNodes"): boolean => {
    const [old, current] = [before, now].map((side) => side.lifecycles?.[urn]?.pods?.[pods]);
    return old !== current;
  };
  const addOns = resources.changed
    .filter((urn) => isAddOnWorkload(urn) && differs(urn, "all"))
    .map((urn) => {
      const name = nameAddOn(urn);
      const daemonSet = listWorkloads(urn).find(({ kind }) => kind === "DaemonSet");
      if (daemonSet === undefined && !getResourceTypeFromUrn(urn).endsWith(":DaemonSet")) return name;
      const nodes = NODE_NOUNS[daemonSet?.nodes ?? "all"];
      return `${name} (${differs(urn, "onNodes") ? `on each ${nodes}` : "only its controller"})`;
    });
  return addOns.length === 0
    ? []
    : [{ kind: "in-place", causes: [], text: `may restart the pods of ${joinWithAnd(addOns)}` }];
}
