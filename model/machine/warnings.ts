/**
 * Warns about machine configuration settings that Talos accepts, but that don't work. They aren't errors, because a
 * cluster can run with them.
 */
import type { Problem } from "../../config/error";
import { partOf } from "../../config/read/schema-walk";
import { renderName } from "../../config/read/secret-text";
import { formatField } from "../../config/talos/patch-reader";
import { machineDocuments } from "./documents";
import { listDistinct } from "./patch-problems";
import { allMachines, type ClusterPlan, type MachineNodePlan, type MachinePlan } from "./plan";
import { NAMED_SECRETS } from "./redaction";
import { readSigningKey } from "./registries";

/** The kinds of volume that Talos creates after all system volumes (CompareVolumeConfigs in its block controllers). */
const LATER_VOLUMES = ["UserVolumeConfig", "RawVolumeConfig", "SwapVolumeConfig"];

/**
 * Returns warnings about image signing keys that can't be parsed, and about volumes that would never be created. Each
 * warning is reported once, however many nodes it applies to.
 */
export function warnOfMachines(machines: MachinePlan): readonly Problem[] {
  const volumes = allMachines(machines).flatMap((node) => warnOfVolumes(machines.cluster, node));
  return [...warnOfSigningKeys(machines.cluster), ...listDistinct(volumes)];
}

function warnOfSigningKeys({ imageVerification }: ClusterPlan): readonly Problem[] {
  return imageVerification.flatMap((rule, index) =>
    rule.verify === "public-key" && readSigningKey(rule.publicKey) === undefined
      ? {
          path: `palisade:talos.imageVerification[${index}].publicKey`,
          message: "cannot be parsed, so nodes can pull no image that the rule matches",
          fix: "paste the whole key again",
        }
      : [],
  );
}

function warnOfVolumes(cluster: ClusterPlan, node: MachineNodePlan): readonly Problem[] {
  const steps = (node.patches ?? []).filter(({ kind }) => LATER_VOLUMES.includes(kind));
  if (steps.length === 0) return [];
  const documents = machineDocuments(cluster, node, NAMED_SECRETS);
  const findProvisioning = (kind: string, name: string | undefined): unknown =>
    partOf(
      documents.find((document) => partOf(document, "kind") === kind && partOf(document, "name") === name),
      "provisioning",
    );
  const ephemeral = findProvisioning("VolumeConfig", "EPHEMERAL");
  if (partOf(ephemeral, "maxSize") !== undefined || !needsSystemDisk(ephemeral, "system_disk")) return [];
  const lastSteps = new Map(steps.map((step) => [formatField(step, []), step]));
  return [...lastSteps]
    .filter(([, { kind, name }]) => needsSystemDisk(findProvisioning(kind, name), ""))
    .map(([field, { where }]) => ({
      path: where,
      message: `${renderName(field)} is never created, because EPHEMERAL fills the system disk first`,
      fix: "set provisioning.maxSize in a VolumeConfig named EPHEMERAL",
    }));
}

/**
 * Returns whether a volume's disk selector requires the system disk. The selector is a CEL expression, which isn't
 * evaluated here: only a conjunction with the term `system_disk` is recognized.
 */
function needsSystemDisk(provisioning: unknown, defaultSelector: string): boolean {
  const selector = String(partOf(partOf(provisioning, "diskSelector"), "match") ?? defaultSelector);
  return !selector.includes("||") && selector.split("&&").some((term) => term.trim() === "system_disk");
}
