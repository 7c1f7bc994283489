/** Lists and deletes the cluster's pods, and declares the fields of a pod that Palisade reads. */
import {
  deleteKubernetesObject,
  type KubernetesApiConnection,
  type KubernetesMetadata,
  listKubernetesObjectPages,
} from "./api";

/** How a run of a container has ended. */
export interface ContainerTermination {
  readonly reason?: string;
  readonly exitCode: number;
  readonly message?: string;
}

export interface ContainerStatus {
  readonly name: string;
  readonly image: string;
  readonly ready: boolean;
  readonly restartCount: number;
  readonly state?: {
    readonly waiting?: { readonly reason?: string };
    readonly running?: { readonly startedAt: string };
    readonly terminated?: ContainerTermination;
  };
  readonly lastState?: { readonly terminated?: ContainerTermination };
}

export interface Pod {
  readonly metadata: KubernetesMetadata & {
    readonly namespace: string;
    readonly uid?: string;
    readonly ownerReferences?: readonly {
      readonly kind: string;
      readonly name: string;
      readonly controller?: boolean;
    }[];
  };
  readonly spec: {
    readonly nodeName?: string;
    readonly restartPolicy?: string;
    readonly tolerations?: readonly { readonly key?: string }[];
    readonly volumes?: readonly {
      readonly name: string;
      readonly persistentVolumeClaim?: { readonly claimName: string };
      readonly ephemeral?: object;
    }[];
    readonly containers: readonly { readonly volumeMounts?: readonly { readonly mountPath: string }[] }[];
  };
  readonly status: {
    readonly phase: string;
    readonly hostIP?: string;
    readonly initContainerStatuses?: readonly ContainerStatus[];
    readonly containerStatuses?: readonly ContainerStatus[];
  };
}

const TOKEN_MOUNT_PATH = "/var/run/secrets/kubernetes.io/serviceaccount";

/** Yields the pods of all namespaces that have neither succeeded nor failed. */
export async function* listUnfinishedPods(api: KubernetesApiConnection): AsyncIterable<Pod> {
  const fieldSelector = "status.phase!=Succeeded,status.phase!=Failed";
  for await (const { items } of listKubernetesObjectPages<Pod>(api, "pods", { fieldSelector })) yield* items;
}

/**
 * Deletes the DaemonSets' pods that have finished at an address, as they do when its node shuts down. The DaemonSet
 * controller skips them while their Node is absent, and takes them for running pods when a Node of that name is added
 * (`syncNodeUpdate` in Kubernetes' pkg/controller/daemon). That node would then get no Cilium agent.
 *
 * A pod that the kubelet rejected while it shut down has no `hostIP` (`rejectPod` in pkg/kubelet), so it is found by the
 * node's name.
 */
export async function deleteFinishedDaemonPods(
  api: KubernetesApiConnection,
  address: string,
  nodeName: string,
): Promise<void> {
  const fieldSelector = "status.phase!=Pending,status.phase!=Running,status.phase!=Unknown";
  for await (const { items } of listKubernetesObjectPages<Pod>(api, "pods", { fieldSelector })) {
    for (const { metadata, spec, status } of items) {
      const isOnNode = status.hostIP === address || spec.nodeName === nodeName;
      if (isOnNode && metadata.ownerReferences?.some(({ kind }) => kind === "DaemonSet"))
        await deleteKubernetesObject(api, `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}`);
    }
  }
}

/** Returns whether a pod mounts the service account token volume, which also contains the cluster's CA certificate. */
export function mountsServiceAccountToken({ containers }: Pod["spec"]): boolean {
  return containers.some(({ volumeMounts = [] }) =>
    volumeMounts.some(({ mountPath }) => mountPath === TOKEN_MOUNT_PATH),
  );
}
