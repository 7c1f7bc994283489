/**
 * Finds documents that a patch adds without the fields that Talos requires. The check covers the common kinds, and is
 * based on their Validate methods. It isn't Talos' full validation: docs/guides/nodes.md shows how to run that.
 */
import type { Problem } from "../../config/error";
import { partOf } from "../../config/read/schema-walk";
import { renderName } from "../../config/read/secret-text";
import { formatField, type PatchStep } from "../../config/talos/patch-reader";
import type { Contract } from "./contract";
import { identifyDocument } from "./strategic-merge";

const DISK = "provisioning.diskSelector.match";
const PARTITION = [DISK, "provisioning.minSize or provisioning.maxSize"];

/** The fields that Talos requires in a document, keyed by the document's kind, or by its kind and `volumeType`. */
const REQUIRED: Readonly<Record<string, readonly string[]>> = {
  EventSinkConfig: ["endpoint"],
  ExistingVolumeConfig: ["discovery.volumeSelector.match"],
  ExtensionServiceConfig: ["configFiles or environment"],
  KmsgLogConfig: ["url"],
  RawVolumeConfig: PARTITION,
  StaticHostConfig: ["hostnames"],
  SwapVolumeConfig: PARTITION,
  UserVolumeConfig: PARTITION,
  "UserVolumeConfig disk": [DISK],
  "UserVolumeConfig partition": PARTITION,
  WatchdogTimerConfig: ["device"],
};

const VOLUMES_OF_1_13 = ["STATE", "EPHEMERAL", "IMAGECACHE"];
const SYSTEM_VOLUMES: Readonly<Record<Contract, readonly string[]>> = {
  "1.13": VOLUMES_OF_1_13,
  "1.14": [...VOLUMES_OF_1_13, "ETCD", "CRI", "KUBELET", "LOG"],
};

/**
 * Reports patched documents that lack a required field, or that name an unknown system volume. `documents` are the
 * result of all `steps`. Each problem points to the last step that patches its document.
 */
export function findIncompleteDocuments(
  documents: readonly object[],
  steps: readonly PatchStep[],
  contract: Contract,
): readonly Problem[] {
  const lastSteps = new Map(steps.map((step) => [identifyDocument(step), step]));
  return documents.flatMap((document): readonly Problem[] => {
    const step = lastSteps.get(identifyDocument(document));
    if (step === undefined) return [];
    const report = (wrong: string, fix: string): Problem => ({
      path: step.where,
      message: `${renderName(formatField(step, []))} ${wrong}`,
      fix,
    });
    const volumes = SYSTEM_VOLUMES[contract];
    if (step.kind === "VolumeConfig" && !volumes.includes(step.name ?? ""))
      return [
        report(`is no system volume of Talos ${contract}`, `use one of ${volumes.join(", ")}, or a UserVolumeConfig`),
      ];
    const isSet = (field: string): boolean => {
      const value = field.split(".").reduce<unknown>(partOf, document);
      return Object.keys(value ?? "").length > 0;
    };
    const kindAndVolumeType = [step.kind, partOf(document, "volumeType")].join(" ").trim();
    return (REQUIRED[kindAndVolumeType] ?? [])
      .filter((fields) => !fields.split(" or ").some(isSet))
      .map((fields) => report(`has no ${fields}`, "add it: Talos rejects the document without it"));
  });
}
