/** Finds the data that is lost with another resource: its namespace, its CRD or its KMS key. */
import { getResourceTypeFromUrn } from "../../model/state";
import { type BaselineResourceComparison, listChangedInputs, predictReplacement } from "./replacements";
import { addResourceOptionPrefix, listResourcesOfType } from "./resource-changes";
import { NAMESPACE_TYPE } from "./resource-types";
import { HIDDEN_VALUE_PLACEHOLDER } from "./values";

const CRD_TYPE = "kubernetes:apiextensions.k8s.io/v1:CustomResourceDefinition";
const KEY_TYPES = ["aws:kms/key:Key", "aws:kms/replicaKey:ReplicaKey", "aws:kms/externalKey:ExternalKey"];

/** Checks whether the change removes or may replace a resource that isn't retained. */
function mayBeDeleted(comparison: BaselineResourceComparison, urn: string): boolean {
  if (comparison.before.properties?.[urn]?.[addResourceOptionPrefix("retainOnDelete")] !== undefined) return false;
  return !(urn in comparison.now.resources) || predictReplacement(comparison, urn, new Map()).is !== "none";
}

function listDeleted(comparison: BaselineResourceComparison, type: string): readonly string[] {
  const { removed, changed } = comparison.resources;
  return [removed, changed]
    .flatMap((urns) => listResourcesOfType(urns, type))
    .filter((urn) => mayBeDeleted(comparison, urn));
}

/** Returns the kinds, as "group/Kind", whose CRDs a chart deletes because it is removed or no longer renders them. */
export function listDroppedKinds(comparison: BaselineResourceComparison, urn: string): readonly string[] {
  const { before, now } = comparison;
  const current = urn in now.resources ? now.charts?.[urn]?.crds : mayBeDeleted(comparison, urn) ? {} : undefined;
  return Object.entries(before.charts?.[urn]?.crds ?? {}).flatMap(([name, { kind, isKept }]) =>
    current === undefined || isKept || name in current ? [] : [kind.includes("*") ? name : kind],
  );
}

/** Returns the changed charts that may drop a CRD unnoticed, because the baseline has their objects but not their CRDs. */
export function listChartsWithUnknownCrds(comparison: BaselineResourceComparison): readonly string[] {
  return Object.entries(comparison.before.charts ?? {}).flatMap(([urn, { objects, crds }]) =>
    objects && !crds && urn in comparison.now.resources && listChangedInputs(comparison, urn).length > 0 ? urn : [],
  );
}

/** Checks whether the change may delete the namespace of an object or a chart. A name that isn't known may be any. */
export function mayLoseNamespace(comparison: BaselineResourceComparison, urn: string): boolean {
  const readName = (of: string, path: string): unknown => {
    const name = comparison.before.lifecycles?.[of]?.guards?.[path];
    return name === HIDDEN_VALUE_PLACEHOLDER ? undefined : name;
  };
  if (!/^kubernetes:(?!.*:(?:Namespace|PersistentVolume)$)/.test(getResourceTypeFromUrn(urn))) return false;
  const own = readName(urn, "metadata.namespace") ?? readName(urn, "namespace");
  return listDeleted(comparison, NAMESPACE_TYPE).some(
    (namespace) => own === undefined || (readName(namespace, "metadata.name") ?? own) === own,
  );
}

/** Says how the data of a retained resource may be lost all the same. Returns undefined if it stays. */
export function findLostDependency(comparison: BaselineResourceComparison, urn: string): string | undefined {
  const { charts = {}, lifecycles } = comparison.before;
  if (mayLoseNamespace(comparison, urn)) return "its data is lost if its namespace is deleted";
  const kinds = [
    ...Object.keys(charts).flatMap((chart) => listDroppedKinds(comparison, chart)),
    ...listDeleted(comparison, CRD_TYPE)
      .map((crd) => lifecycles?.[crd]?.guards)
      .map((values) => `${values?.["spec.group"]}/${values?.["spec.names.kind"]}`),
  ];
  const kind = getResourceTypeFromUrn(urn).replace(/^kubernetes:(.+)\/\w+:/, "$1/");
  if (kinds.includes(kind)) return "its data is deleted with its CRD";
  // A store's key is often set by another resource, such as a bucket's encryption configuration or a StorageClass.
  const losesKey = KEY_TYPES.some((type) => listDeleted(comparison, type).length > 0);
  return losesKey && !KEY_TYPES.includes(getResourceTypeFromUrn(urn))
    ? "its data is unreadable if it is encrypted with a deleted KMS key"
    : undefined;
}
