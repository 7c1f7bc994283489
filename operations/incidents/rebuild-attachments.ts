/**
 * Finds and repairs the differences between restored VolumeAttachments and EC2. Kubernetes never notices these
 * differences, because the external-attacher compares the two only for drivers with the capability LIST_VOLUMES, which
 * the EBS driver lacks.
 *
 * Each repair deletes a VolumeAttachment, which makes the EBS driver detach the volume. The deploy role therefore needs
 * no permission to detach volumes. The attach/detach controller checks its VolumeAttachments once a minute, and then
 * attaches the volume to its pod's node.
 */
import { createHash } from "node:crypto";
import { EBS_CSI_DRIVER_NAME } from "../../model/kubernetes/volume-classes";
import { type KubernetesApiConnection, sendKubernetesRequest } from "../kubernetes/api";
import type { TalosClient } from "../talos/client";
import {
  type ClusterEbsVolume,
  type ClusterVolumesHostsAndPods,
  CSI_NODE_ID_ANNOTATION,
  VOLUME_ATTACHMENTS_API_PATH,
  type VolumeAttachment,
} from "./rebuild-storage";

/** The finalizer that causes the external-attacher to detach the volume when its VolumeAttachment is deleted. */
const ATTACHER_FINALIZER = "external-attacher/ebs-csi-aws-com";
/**
 * The annotation that marks a temporary VolumeAttachment. Palisade creates such a VolumeAttachment and deletes it
 * again, because the deletion makes the EBS driver detach the volume. If a run is interrupted between the two requests,
 * the next run recognizes the VolumeAttachment by this annotation, and finishes the detachment.
 */
const DETACH_ANNOTATION = "palisade/detach";

type Host = ClusterVolumesHostsAndPods["hosts"][number];

/** A difference between where a volume is attached and where Kubernetes expects it. */
export type VolumeAttachmentMismatch =
  /**
   * A VolumeAttachment reports the volume as attached, but EC2 does not. `host` is undefined if the instance is gone.
   */
  | { readonly kind: "stale"; readonly attachment: VolumeAttachment; readonly host: Host | undefined }
  /** EC2 has attached the volume to a node where Kubernetes doesn't expect it. */
  | { readonly kind: "forgotten"; readonly attachment: VolumeAttachment | undefined; readonly host: Host }
  /**
   * A pod needs a volume that is attached to an isolated node, or to an instance outside the cluster. The user must
   * detach the volume, because a rebuild never touches those instances.
   */
  | { readonly kind: "held"; readonly instance: string }
  /**
   * The volume is not yet attached or detached as Kubernetes wants it. `clauses` has the parts of a message that says
   * what is still to happen.
   */
  | { readonly kind: "pending"; readonly clauses: readonly string[] };

/**
 * Lists the attachment mismatches of one volume. The list is empty if Kubernetes and EC2 agree, and the volume is
 * attached to the nodes of its pods.
 */
export function findVolumeAttachmentMismatches(
  volume: ClusterEbsVolume,
  hosts: readonly Host[],
): readonly VolumeAttachmentMismatch[] {
  return [
    ...findUnexpectedInstances(volume, hosts),
    ...findStaleAttachments(volume, hosts),
    ...findPendingAttachments(volume, hosts),
  ];
}

function findHost(hosts: readonly Host[], node: string | undefined): Host | undefined {
  return hosts.find((host) => host.node === node);
}

/** Returns the ID of the instance that a VolumeAttachment refers to, or an empty string if it is unknown. */
function findInstanceId({ spec, metadata }: VolumeAttachment, hosts: readonly Host[]): string {
  return findHost(hosts, spec.nodeName)?.id ?? metadata.annotations?.[CSI_NODE_ID_ANNOTATION] ?? "";
}

/** Finds the instances to which EC2 has attached the volume although Kubernetes doesn't expect it there. */
function findUnexpectedInstances(
  volume: ClusterEbsVolume,
  hosts: readonly Host[],
): readonly VolumeAttachmentMismatch[] {
  const mismatches: VolumeAttachmentMismatch[] = [];
  for (const instance of volume.instances) {
    const host = hosts.find(({ id }) => id === instance);
    const attachment = volume.attachments.find((candidate) => findInstanceId(candidate, hosts) === instance);
    if (volume.pods.some(({ spec }) => spec.nodeName === host?.node)) continue;
    if (attachment !== undefined && attachment.metadata.annotations?.[DETACH_ANNOTATION] === undefined) continue;
    if (host === undefined || host.isIsolated) {
      if (volume.pods.length > 0) mismatches.push({ kind: "held", instance });
    } else if (attachment?.metadata.deletionTimestamp === undefined)
      mismatches.push({ kind: "forgotten", attachment, host });
  }
  return mismatches;
}

/** Finds the VolumeAttachments that are still being deleted, or that report an attachment that EC2 doesn't have. */
function findStaleAttachments(volume: ClusterEbsVolume, hosts: readonly Host[]): readonly VolumeAttachmentMismatch[] {
  const mismatches: VolumeAttachmentMismatch[] = [];
  for (const attachment of volume.attachments) {
    const { metadata, spec, status } = attachment;
    const instance = findInstanceId(attachment, hosts);
    if (metadata.deletionTimestamp !== undefined) {
      const reason = `is not yet detached from ${spec.nodeName}${formatErrorSuffix(status?.detachError)}`;
      mismatches.push({ kind: "pending", clauses: [reason] });
    } else if (status?.attached === true && !volume.instances.includes(instance)) {
      const host = hosts.find(({ id }) => id === instance);
      // If the VolumeAttachment's node is gone, the VolumeAttachment is reported as stale only once Kubernetes has
      // garbage-collected the pods on that node that use the volume. If it were deleted earlier, Kubernetes would
      // attach the volume to the missing node again, and then wait six minutes for that node to unmount it.
      if (host !== undefined || !volume.pods.some((pod) => pod.spec.nodeName === spec.nodeName))
        mismatches.push({ kind: "stale", attachment, host });
    }
  }
  return mismatches;
}

/** Finds the pods to whose nodes the volume is not attached yet. */
function findPendingAttachments(volume: ClusterEbsVolume, hosts: readonly Host[]): readonly VolumeAttachmentMismatch[] {
  const mismatches: VolumeAttachmentMismatch[] = [];
  for (const { metadata, spec } of volume.pods) {
    const { status } = volume.attachments.find((candidate) => candidate.spec.nodeName === spec.nodeName) ?? {};
    if (status?.attached === true && volume.instances.includes(findHost(hosts, spec.nodeName)?.id ?? "")) continue;
    const clauses = [
      `is not yet attached to ${spec.nodeName}`,
      `the node of the pod ${metadata.name}${formatErrorSuffix(status?.attachError)}`,
    ];
    mismatches.push({ kind: "pending", clauses });
  }
  return mismatches;
}

function formatErrorSuffix(error: { readonly message?: string } | undefined): string {
  return error?.message === undefined ? "" : ` (${error.message})`;
}

/** The mount points and the running pods of a node, as Talos reports them. */
export interface NodeMountsAndPods {
  readonly mounts: readonly string[];
  readonly pods: Awaited<ReturnType<TalosClient["pods"]>>;
}

/**
 * Returns why a node may still write to the volume, or undefined if the node does not use the volume.
 *
 * The answer is based on the mounts and pods that Talos reports, because the Node's `status.volumesInUse` is not
 * reliable here: a restarted kubelet leaves a volume out of that list if `status.volumesAttached` doesn't list it
 * (`updateReconstructedFromNodeStatus` in the kubelet's volume manager).
 */
export function explainVolumeInUse(
  volume: ClusterEbsVolume,
  { mounts, pods }: NodeMountsAndPods,
  storage: ClusterVolumesHostsAndPods,
): string | undefined {
  const isMount = (path: string): boolean => {
    if (path.endsWith(`/${EBS_CSI_DRIVER_NAME}/${sha256Hex(volume.id)}/globalmount`)) return true;
    if (path.endsWith(`/kubernetes.io~csi/${volume.persistentVolume}/mount`)) return true;
    // The mount path of a raw block volume contains the name of its PersistentVolume, but no volume ID. If no
    // PersistentVolume with that name is known, the mount could belong to this volume, so to be safe it counts as a
    // match.
    const name = /\/kubernetes\.io\/csi\/volumeDevices\/publish\/([^/]+)\//.exec(path)?.[1];
    return name !== undefined && (storage.handles.get(name) ?? volume.id) === volume.id;
  };
  if (mounts.some(isMount)) return "it is still mounted";
  // Any pod that runs on the node but that Kubernetes doesn't know is assumed to use the volume, even if the node shows
  // no mount. The kubelet unmounts the volumes of an unknown pod without waiting for its containers to stop, and those
  // containers can still write through their own mounts.
  const known = new Set(
    storage.pods.map(({ metadata }) => metadata.annotations?.["kubernetes.io/config.mirror"] ?? metadata.uid),
  );
  const unknown = pods.find(({ uid }) => !known.has(uid));
  return unknown && `the pod ${unknown.name} still runs there, unknown to Kubernetes`;
}

/**
 * Deletes a VolumeAttachment. The request has a precondition on the UID, so that it can't delete a newer
 * VolumeAttachment with the same name.
 */
export async function deleteVolumeAttachment(
  api: KubernetesApiConnection,
  { metadata }: VolumeAttachment,
): Promise<void> {
  const content = { preconditions: { uid: metadata.uid } };
  const { status } = await sendKubernetesRequest(api, "DELETE", `${VOLUME_ATTACHMENTS_API_PATH}/${metadata.name}`, {
    type: "application/json",
    content,
  });
  if (status >= 300 && status !== 404 && status !== 409)
    throw new Error(`deleting the VolumeAttachment ${metadata.name} failed with status ${status}`);
}

/**
 * Makes the EBS driver detach a volume that has no VolumeAttachment, and perhaps no PersistentVolume. It does so by
 * creating a VolumeAttachment and then deleting it.
 *
 * The VolumeAttachment gets the name that Kubernetes itself would choose (`getAttachmentName`). So if a pod has just
 * requested the volume on that node, a VolumeAttachment with this name already exists, the creation fails, and the
 * volume stays attached.
 */
export async function detachVolume(
  api: KubernetesApiConnection,
  id: string,
  node: string,
  instance: string,
): Promise<void> {
  const content = {
    metadata: {
      name: `csi-${sha256Hex(id + EBS_CSI_DRIVER_NAME + node)}`,
      annotations: { [CSI_NODE_ID_ANNOTATION]: instance, [DETACH_ANNOTATION]: "true" },
      finalizers: [ATTACHER_FINALIZER],
    },
    spec: {
      attacher: EBS_CSI_DRIVER_NAME,
      nodeName: node,
      source: {
        inlineVolumeSpec: { accessModes: ["ReadWriteOnce"], csi: { driver: EBS_CSI_DRIVER_NAME, volumeHandle: id } },
      },
    },
  };
  const { status, text } = await sendKubernetesRequest(api, "POST", VOLUME_ATTACHMENTS_API_PATH, {
    type: "application/json",
    content,
  });
  if (status === 409) return;
  if (status >= 300)
    throw new Error(
      `the Kubernetes API refused the temporary VolumeAttachment that Palisade creates to detach a volume (HTTP ${status})`,
    );
  await deleteVolumeAttachment(api, JSON.parse(text) as VolumeAttachment);
}

function sha256Hex(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}
