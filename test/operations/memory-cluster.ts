/**
 * A Kubernetes API in memory, for the order of a restore's requests. It has no admission and no controllers, except that
 * it binds PVCs and enforces the guard's probe. test/e2e/lab/volumes.lab.ts runs the same code against a real one.
 */
import { randomUUID } from "node:crypto";
import { findKubernetesObject, sendKubernetesRequest } from "../../operations/kubernetes/api";
import type { RunningEnvironment } from "../../operations/running-environment";
import type { NewVolume } from "../../operations/volumes/binding";
import type { PvcWithRestoreSource } from "../../operations/volumes/choice";
import type { EbsVolumeOrSnapshot } from "../../operations/volumes/sources";
import { prodConfig } from "../support/model/environments";

/** Tests read any field of an object. */
type Json = ReturnType<typeof JSON.parse>;

const KINDS = ["Namespace", "PersistentVolumeClaim", "Secret", "ConfigMap", "Service", "StatefulSet", "Cart"];

/** The test must call `jest.mock` for operations/kubernetes/api. */
export class MemoryCluster {
  readonly objects = new Map<string, Json>();
  /** "<method> <path>" of each change. */
  readonly changes: string[] = [];
  /** Requests that fail. */
  fault: RegExp | undefined;
  readonly disabledParts: string[] = [];
  readonly deployed = {
    config: prodConfig,
    plan: { environment: "prod", disabledParts: this.disabledParts },
    session: async () => ({ readyKubernetes: async () => ({}) }),
    dependencies: { log: () => {} },
  } as unknown as RunningEnvironment;

  constructor() {
    jest
      .mocked(findKubernetesObject)
      .mockImplementation(async (_, path) => this.#read(path.replace(/[?&]limit=\d+$/, "")));
    jest.mocked(sendKubernetesRequest).mockImplementation(async (_, method, path, body) => {
      const [status, answer] = this.#change(method, path, JSON.parse(String(body?.content)));
      return { status, text: JSON.stringify(answer) };
    });
  }

  add(collection: string, object: Json): void {
    this.objects.set(`${collection}/${object.metadata.name}`, {
      ...object,
      metadata: { uid: randomUUID(), ...object.metadata },
    });
  }

  list(collection: string): Json[] {
    return [...this.objects]
      .filter(([path]) => path.replace(/\/[^/]+$/, "").endsWith(collection))
      .map(([, one]) => one);
  }

  #read(path: string): Json {
    if (/^\/api(?:\/v1|s\/[^/]+\/[^/]+)$/.test(path))
      return { resources: KINDS.map((kind) => ({ kind, name: `${kind.toLowerCase()}s` })) };
    if (path === "/api/v1/persistentvolumeclaims") return { items: this.list("/persistentvolumeclaims") };
    return /\/(?:persistentvolumes|persistentvolumeclaims|pods|storageclasses|statefulsets)$/.test(path)
      ? { items: this.list(path.replace(/^\/apis\/apps\/v1/, "")) }
      : this.objects.get(path);
  }

  #change(method: string, path: string, content: Json): readonly [status: number, answer: Json] {
    if (this.fault?.test(`${method} ${path}`)) return [500, { message: "fault" }];
    const [guard] = this.list("/validatingadmissionpolicybindings");
    if (path.endsWith("?dryRun=All"))
      return guard ? [422, { message: `ValidatingAdmissionPolicy '${guard.metadata.name}'` }] : [201, content];
    const own = method === "POST" ? `${path}/${content.metadata.name}` : path.replace(/\/status$/, "");
    const old = this.objects.get(own);
    if ((method === "POST") === (old !== undefined)) return [old ? 409 : 404, { message: "" }];
    this.changes.push(`${method} ${own}`);
    if (method === "DELETE") this.objects.delete(own);
    else if (method === "PUT") this.objects.set(own, content);
    else if (method === "POST")
      this.add(path, { ...content, ...(content.spec?.volumeName && { status: { phase: "Bound" } }) });
    else for (const [key, value] of Object.entries(content)) old[key] = { ...old[key], ...(value as object) };
    return [200, this.objects.get(own) ?? {}];
  }
}

/** A source of the PVC shop/data. The ID says whether it is a volume or a snapshot. */
export function buildSource(id: string, more: Partial<EbsVolumeOrSnapshot> = {}): EbsVolumeOrSnapshot {
  const kind = id.startsWith("vol") ? "volume" : "snapshot";
  const state = kind === "volume" ? "available" : "completed";
  return { id, kind, state, pvc: "shop/data", persistentVolume: "pvc-1", sizeGiB: 1, created: new Date(0), ...more };
}

/** The result of `createVolumesForPvcs`, with the IDs "vol-from-<source>". */
export function buildNewVolumes(restores: readonly PvcWithRestoreSource[]): ReadonlyMap<string, NewVolume> {
  return new Map(
    restores.map(({ claim, source: { id, sizeGiB } }) => [
      claim.title,
      { id: `vol-from-${id}`, name: `pvc-${randomUUID()}`, zone: "eu-central-1a", sizeGiB, handOver: async () => {} },
    ]),
  );
}

/** A bound PVC of a Helm release. */
export function buildPvc(name = "data", volumeName = "pvc-1") {
  const annotations = { "meta.helm.sh/release-name": "db", "pv.kubernetes.io/bind-completed": "yes" };
  return {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name, namespace: "shop", labels: { "app.kubernetes.io/managed-by": "Helm" }, annotations },
    spec: {
      accessModes: ["ReadWriteOnce"],
      storageClassName: "fast",
      resources: { requests: { storage: "500Mi" } },
      volumeName,
    },
  };
}

export function buildVolume(name = "pvc-1", volumeHandle = "vol-1", phase = "Bound") {
  const spec = { csi: { volumeHandle }, storageClassName: "fast", claimRef: { namespace: "shop", name: "data" } };
  return { apiVersion: "v1", kind: "PersistentVolume", metadata: { name }, spec, status: { phase } };
}

/** Returns a database with these objects. API servers read JSON from etcd for every kind. */
export function storeObjects(...objects: readonly Json[]) {
  const entries = objects.map((object): [string, Buffer] => {
    const { namespace, name } = object.metadata;
    const key = ["/registry", `${object.kind.toLowerCase().replace(/s$/, "se")}s`, namespace ?? [], name]
      .flat()
      .join("/");
    return [key, Buffer.from(JSON.stringify(object))];
  });
  return {
    readValues: async (isWanted: (key: string) => boolean) => new Map(entries.filter(([key]) => isWanted(key))),
  };
}
