/** Says what a change does to persistent storage: to the PVCs of a StatefulSet, and to the volume of a PVC. */
import { getAtDottedPath, isObject } from "../../config/read/schema-walk";
import { SCRATCH_STORAGE_CLASS_NAME, STORAGE_CLASS_NAME } from "../../model/kubernetes/volume-classes";
import { isFromStackFile } from "../../policy/stack/origin";
import { mayLoseNamespace } from "./dependent-data";
import type { BaselineResourceComparison, GateReportResourceData, ReplacementPrediction } from "./replacements";
import { listResourcesOfType } from "./resource-changes";
import { isInChart } from "./resource-types";
import { readSafeValue } from "./values";

/** Returns the fate of the PVCs, and whether they are sure to stay. Without `replacement`, the StatefulSet is deleted. */
export function findFateOfPvcs(
  comparison: BaselineResourceComparison,
  urn: string,
  replacement?: ReplacementPrediction,
): { readonly text: string; readonly stay: boolean } {
  const { before, now } = comparison;
  const read = (path: string, side: GateReportResourceData = before): unknown =>
    getAtDottedPath(side.lifecycles?.[urn]?.fields, path);
  if (mayLoseNamespace(comparison, urn))
    return { text: "its PVCs are lost if their namespace is deleted", stay: false };
  const { fields, guards } = before.lifecycles?.[urn] ?? {};
  const policy = readSafeValue(guards, "spec.persistentVolumeClaimRetentionPolicy.whenDeleted") ?? "Retain";
  // An outdated baseline has no fields, and may lack the policy.
  const whenDeleted = fields !== undefined || isInChart(urn) ? policy : undefined;
  if (whenDeleted === "Delete") return { text: "its retention policy deletes its PVCs", stay: false };
  if (whenDeleted !== "Retain") return { text: "its PVCs stay unless its retention policy deletes them", stay: false };
  if (replacement === undefined) return { text: "its PVCs and their volumes stay, and still cost money", stay: true };
  if (replacement.is !== "certain" || !isObject(read("spec"))) return { text: "its PVCs stay", stay: true };
  // A PVC's name consists of those of its template and its StatefulSet.
  const listTemplateNames = (side: GateReportResourceData): readonly unknown[] =>
    [read("spec.volumeClaimTemplates", side) ?? []].flat().map((claim) => getAtDottedPath(claim, "metadata.name"));
  const isReused =
    replacement.isDeletedFirst && listTemplateNames(before).every((name) => listTemplateNames(now).includes(name));
  const use = isReused ? "and the new pods use them" : "but the new pods don't use them all";
  return { text: `its PVCs stay, ${use}`, stay: true };
}

const STORAGE_CLASS_TYPE = "kubernetes:storage.k8s.io/v1:StorageClass";
const classesByReport = new WeakMap<GateReportResourceData, readonly string[]>();

/** Returns the name of a PVC's StorageClass, if it is known to be one of Palisade's and to have created the volume. */
function findPlannedStorageClass(side: GateReportResourceData, urn: string): string | undefined {
  const spec = side.lifecycles?.[urn]?.fields?.["spec"];
  if (!isObject(spec) || spec["volumeName"] || spec["volumeAttributesClassName"]) return undefined;
  const classes = classesByReport.get(side) ?? listResourcesOfType(Object.keys(side.resources), STORAGE_CLASS_TYPE);
  classesByReport.set(side, classes);
  // One of the team's own classes may be the default.
  const name = spec["storageClassName"] ?? (classes.every(isFromStackFile) ? STORAGE_CLASS_NAME : undefined);
  return [STORAGE_CLASS_NAME, SCRATCH_STORAGE_CLASS_NAME].find(
    (planned) => planned === name && classes.some((other) => isFromStackFile(other) && other.endsWith(`-${planned}`)),
  );
}

/** Returns the fate of the volume of a deleted PVC. Only a disposable environment may delete an ordinary volume. */
export function describeFateOfVolume({ before, now }: BaselineResourceComparison, urn: string): string {
  const name = findPlannedStorageClass(before, urn);
  const [was, is] = [before, now].map(({ configuration }) => configuration?.settings["protection.disposable"]);
  if (name === SCRATCH_STORAGE_CLASS_NAME || (name !== undefined && is === true))
    return "its EBS volume is deleted too";
  if (name !== undefined && was === false && is === false) return "its EBS volume stays, and still costs money";
  return "the volume stays only if its StorageClass retains it, and then still costs money";
}
