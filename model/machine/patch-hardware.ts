/** Reports patches that need a disk, memory or CPUs that the node's instance type doesn't have. */
import type { Problem } from "../../config/error";
import { formatRedactedName } from "../../config/read/redacted-text";
import { getOwnProperty } from "../../config/read/schema-walk";
import { estimateCpuAndMemory, mayHaveInstanceStore } from "../../config/schema/instance-type";
import { formatTalosFieldPath } from "../../config/talos/patch-reader";
import { V1ALPHA1_DOCUMENT_KIND } from "../../config/talos/types";
import { findHighestCpuIdInCpuset } from "./go-values";
import { sumReservedCpuOrMemory } from "./kubelet-problems";
import { createKubeletSettingProblem, type KubeletSettings } from "./kubelet-settings";
import { type NodeWithPatchedConfig, type PatchFindings, readPatchedField } from "./patched-node";
import { getDocumentId } from "./strategic-merge";

/**
 * Matches the disk selector terms that exclude the root volume. On Nitro instances, the root volume is the NVMe device
 * nvme0n1, and its model is "Amazon Elastic Block Store".
 */
const OTHER_DISK_TERMS = [
  /^!system_disk$|^system_disk==false$/,
  /^disk\.dev_path=="(?!\/dev\/nvme0n1")[^"]*"$/,
  /^disk\.transport(?:=="(?!nvme")[^"]*"|!="nvme")$/,
  /^disk\.model(?:==|\.\w+\()"[^"]*InstanceStorage[^"]*"\)?$/,
];

/**
 * Returns whether a volume's disk selector excludes the system disk. The selector is a CEL expression, which isn't
 * evaluated here. It is recognized only if it joins its terms with `&&`, and one of them is a known term such as
 * `!system_disk`.
 */
function excludesSystemDisk(selector: unknown): boolean {
  const text = String(selector).replace(/\s/g, "").replaceAll("'", '"');
  const isConjunction = !/\|\||\?|!\(/.test(text);
  if (!isConjunction) return false;
  const terms = text.split("&&").map((term) => term.replace(/^\(+|\)+$/g, ""));
  return terms.some((term) => OTHER_DISK_TERMS.some((pattern) => pattern.test(term)));
}

function needsOtherDisk(document: object): boolean {
  const provisioning = getOwnProperty(document, "provisioning");
  const selector = getOwnProperty(provisioning, "diskSelector") ?? getOwnProperty(provisioning, "volumeSelector");
  return getOwnProperty(document, "volumeType") === "disk" || excludesSystemDisk(getOwnProperty(selector, "match"));
}

/**
 * Reports patched volumes that need a second disk on instance types that have none. Palisade gives a node one EBS
 * volume, so only an instance store can be a second disk. For etcd's volume, it warns whatever the type is.
 */
export function checkPatchedVolumesHaveDisks(patched: NodeWithPatchedConfig): PatchFindings {
  const { node, steps, documents, instanceTypes } = patched;
  const types = instanceTypes.filter((type) => !mayHaveInstanceStore(type));
  const report = (path: string, subject: string, effect: string): Problem => ({
    path,
    message: `${formatRedactedName(subject)} needs a second disk, which ${types.join(", ")} ${types.length === 1 ? "does" : "do"} not have, so ${effect}`,
    fix: "use an instance type with an instance store, such as m6id.large, or put the volume on system_disk and limit the size of EPHEMERAL",
  });
  const problems: Problem[] = [];
  const warnings: Problem[] = [];
  const lastSteps = new Map(steps.map((step) => [getDocumentId(step), step]));
  const hasEtcdVolume = readPatchedField(patched, { kind: "VolumeConfig", name: "ETCD" }, "provisioning") !== undefined;
  const etcdVolume = hasEtcdVolume ? "ETCD" : "EPHEMERAL";
  for (const document of documents.filter(needsOtherDisk)) {
    const step = lastSteps.get(getDocumentId(document));
    if (step === undefined) continue;
    if (node.role !== "worker" && step.kind === "VolumeConfig" && step.name === etcdVolume) {
      warnings.push({
        path: step.where,
        message: `${formatTalosFieldPath(step, [])} puts etcd on a second disk: the node does not start without one, and stopping the instance erases an instance store`,
        fix: "keep the volume on system_disk, unless your program attaches an EBS volume for it",
      });
      continue;
    }
    if (types.length === 0) continue;
    const isNeeded = step.kind === "VolumeConfig" && step.name === "EPHEMERAL";
    // A missing second disk is an error only if all of these are true, and otherwise a warning:
    //
    // - The disk is for Talos' EPHEMERAL volume, without which the node doesn't start.
    // - None of the node's instance types has a second disk.
    // - The node is a worker. The user's Pulumi program can attach a volume to a control plane node, but not to the
    //   nodes of an Auto Scaling group.
    const isFatal = isNeeded && node.role === "worker" && types.length === instanceTypes.length;
    (isFatal ? problems : warnings).push(
      report(
        step.where,
        formatTalosFieldPath(step, []),
        isNeeded ? "the node does not start" : "the volume is never created",
      ),
    );
  }
  const step = steps.findLast(
    (candidate) =>
      "merge" in candidate && getOwnProperty(getOwnProperty(candidate.merge, "machine"), "disks") !== undefined,
  );
  if (
    step !== undefined &&
    types.length > 0 &&
    [readPatchedField(patched, { kind: V1ALPHA1_DOCUMENT_KIND }, "machine.disks") ?? []].flat().length > 0
  )
    warnings.push(report(step.where, "machine.disks", "the listed partitions are never created"));
  return { problems, warnings };
}

/**
 * Reports kubelet reservations that exceed the instance type's CPUs or memory, because the kubelet then exits
 * (validateNodeAllocatable and getReservedCPUs in Kubernetes).
 */
export function checkKubeletReservationsFit(
  { instanceTypes: [type = ""] }: NodeWithPatchedConfig,
  settings: KubeletSettings,
): readonly Problem[] {
  const { vCpus, memoryMiB, isExact } = estimateCpuAndMemory(type);
  if (!isExact) return [];
  const fix = "reserve less, or use a larger type: the kubelet does not start";
  const report = (resource: "cpu" | "memory", total: string, capacity: string): Problem => {
    const system = settings.read("systemReserved", resource);
    const kube = settings.read("kubeReserved", resource);
    return createKubeletSettingProblem(
      system.step >= kube.step ? system : kube,
      `brings the reservations to ${total}, and ${type} has ${capacity}`,
      fix,
    );
  };
  const cpuList = settings.read("reservedSystemCPUs");
  const cpus = cpuList.value ? 0 : sumReservedCpuOrMemory(settings, "cpu");
  const mebibytes = Math.ceil(sumReservedCpuOrMemory(settings, "memory") / 2 ** 20);
  return [
    (findHighestCpuIdInCpuset(String(cpuList.value)) ?? 0) >= vCpus &&
      createKubeletSettingProblem(cpuList, `names a CPU that ${type} does not have: its last is ${vCpus - 1}`, fix),
    cpus > vCpus && report("cpu", `${cpus} CPUs`, `${vCpus}`),
    mebibytes > memoryMiB && report("memory", `${mebibytes}Mi`, `${memoryMiB}Mi`),
  ].filter((problem) => problem !== false);
}
