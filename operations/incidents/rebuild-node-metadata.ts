/**
 * Restores the labels and annotations of workers that joined after the backup was taken, and so must register again
 * after a restore.
 *
 * Talos doesn't restore them itself. It applies them only when its watch of the Node reports a change. After a restore,
 * that watch waits for an etcd revision that the restored etcd has not reached, so it reports nothing. Without its
 * labels, a worker serves no gateway, and gets no pod that selects its pool. Without the annotation of its keys, it
 * seems to have missed a key rotation, which stops `rotate` and the replacement of unhealthy workers.
 */
import { ExpectedError } from "../expected-error";
import {
  getNodeApiPath,
  type KubernetesApiConnection,
  listKubernetesNodes,
  sendKubernetesRequest,
} from "../kubernetes/api";
import type { TalosClient } from "../talos/client";
import type { NodeInstance } from "./machines";
import { waitFor } from "./procedure";
import { isNodeOfInstance } from "./rebuild-storage";

/** How long to wait for the next worker to register. */
const REGISTRATION_MINUTES = 2;
const WORKERS_AT_ONCE = 5;

/** The spec of Talos' resources for a label and for an annotation. */
interface MetadataEntrySpec {
  readonly key: string;
  readonly value: string;
}

interface NodeMetadata {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

/** Returns the labels and annotations that Talos derives from a node's machine configuration. */
export async function readNodeMetadataFromTalos(talos: Pick<TalosClient, "listResources">): Promise<NodeMetadata> {
  const readEntries = async (type: string): Promise<Readonly<Record<string, string>>> => {
    const specs = (await talos.listResources("k8s", type)) as readonly MetadataEntrySpec[];
    return Object.fromEntries(specs.map(({ key, value }) => [key, value]));
  };
  return {
    labels: await readEntries("NodeLabelSpecs.k8s.talos.dev"),
    annotations: await readEntries("NodeAnnotationSpecs.k8s.talos.dev"),
  };
}

/**
 * Sets each worker's labels and annotations on its Node, as soon as that exists. All workers share each list of the
 * Nodes, which is large for the bastion's tunnel. A failure is reported, and doesn't affect the other workers.
 */
export async function restoreMetadataOfWorkers(
  connect: () => Promise<KubernetesApiConnection>,
  workers: readonly NodeInstance[],
  readMetadata: (worker: NodeInstance) => Promise<NodeMetadata>,
  reportFailure: (worker: NodeInstance, error: unknown) => void,
): Promise<void> {
  const waiting = new Set(workers);
  const findRegistered = async () => {
    const nodes = await listKubernetesNodes(await connect()).catch(() => []);
    const registered = [...waiting].flatMap((worker) => {
      const node = nodes.find((candidate) => isNodeOfInstance(candidate, worker));
      return node === undefined ? [] : { worker, name: node.metadata.name };
    });
    return registered.length > 0 && registered;
  };
  try {
    while (waiting.size > 0) {
      const registered = await waitFor("its Node", REGISTRATION_MINUTES, findRegistered);
      while (registered.length > 0) {
        const api = await connect();
        const batch = registered.splice(0, WORKERS_AT_ONCE).map(async ({ worker, name }) => {
          waiting.delete(worker);
          await readMetadata(worker)
            .then((metadata) => setNodeMetadata(api, name, metadata))
            .catch((error: unknown) => reportFailure(worker, error));
        });
        await Promise.all(batch);
      }
    }
  } catch (error) {
    for (const worker of waiting) reportFailure(worker, error);
  }
}

/**
 * Sets labels and annotations on a worker's Node. They were read from the worker, which is not trusted. So the request
 * impersonates the worker's kubelet, and admission rejects whatever the worker may not set itself.
 */
async function setNodeMetadata(api: KubernetesApiConnection, name: string, metadata: NodeMetadata): Promise<void> {
  const { status } = await sendKubernetesRequest({ ...api, impersonatedNode: name }, "PATCH", getNodeApiPath(name), {
    type: "application/merge-patch+json",
    content: { metadata },
  });
  if (status !== 200) throw new ExpectedError(`setting the node's labels and annotations failed with status ${status}`);
}
