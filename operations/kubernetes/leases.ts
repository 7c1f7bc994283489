/** Reads and writes the Leases in `kube-system` in which the `reconcile` Lambda function keeps the state of a rollout. */
import { findKubernetesObject, type KubernetesApiConnection, sendKubernetesRequest } from "./api";

const LEASES_PATH = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";

export interface Lease {
  readonly metadata: { readonly resourceVersion?: string; readonly annotations?: Readonly<Record<string, string>> };
  readonly spec?: {
    readonly holderIdentity?: string | undefined;
    readonly acquireTime?: string;
    readonly renewTime?: string;
  };
}

export function readLease(api: KubernetesApiConnection, name: string): Promise<Lease | undefined> {
  return findKubernetesObject<Lease>(api, `${LEASES_PATH}/${name}`);
}

/**
 * Creates a Lease, or replaces the one that has its `resourceVersion`. Returns false if somebody else has written the
 * Lease since it was read.
 */
export async function writeLease(api: KubernetesApiConnection, name: string, lease: Lease): Promise<boolean> {
  const isNew = lease.metadata.resourceVersion === undefined;
  const [method, path] = isNew ? ["POST", LEASES_PATH] : ["PUT", `${LEASES_PATH}/${name}`];
  const content = { ...lease, metadata: { ...lease.metadata, name } };
  const { status } = await sendKubernetesRequest(api, method, path, { type: "application/json", content });
  if (status < 300 || status === 409) return status !== 409;
  throw new Error(
    `writing the Lease kube-system/${name} failed with status ${status}; check etcd and your admission webhooks`,
  );
}
