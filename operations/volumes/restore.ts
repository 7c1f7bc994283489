/** Creates a PVC from a kept volume or a snapshot. It deletes nothing, and changes no existing PVC. */
import { createHash, randomUUID } from "node:crypto";
import type { StackConfig } from "../../config/schema/schema";
import { EBS_DRIVER, VOLUME_CLASS } from "../../model/kubernetes/volume-classes";
import { spellCommand, spellDocs } from "../../policy/spelling";
import type { Deployed } from "../deployed";
import { ExpectedError } from "../expected-error";
import { type Procedure, type ProcedureStep, waitFor } from "../incidents/procedure";
import { ask, type KubernetesApi, list, type Metadata } from "../kubernetes/api";
import {
  findVolumeSource,
  importSnapshot,
  listVolumeSources,
  SNAPSHOT_OF,
  snapshotVolume,
  type VolumePlace,
  type VolumeSource,
} from "./sources";

export interface RestoreVolumeOptions extends VolumePlace {
  readonly source?: string;
  /** Another name for the new PVC. */
  readonly as?: string;
  readonly storageClass?: string;
  readonly block?: true;
}

interface ClaimName {
  readonly namespace: string;
  readonly name: string;
}

interface VolumeSettings {
  readonly accessModes: readonly string[];
  readonly storageClassName: string;
  readonly volumeMode: string;
}

/** A PersistentVolume or a PVC. */
interface StorageObject {
  readonly metadata: Metadata & { readonly resourceVersion: string };
  readonly spec: VolumeSettings & {
    readonly capacity?: { readonly storage: string };
    readonly csi?: { readonly volumeHandle: string };
  };
  readonly status: { readonly phase: string };
}

const RESTORED_FROM = "palisade/restored-from";
const SNAPSHOT_GROUP = "snapshot.storage.k8s.io";
const VOLUMES = "/api/v1/persistentvolumes";
const RUNBOOK = spellDocs("docs/guides/backups.md#restore-a-pvc");

/** `pvc` is "<namespace>/<name>", with valid names. */
export async function planVolumeRestore(
  deployed: Deployed,
  pvc: string,
  options: RestoreVolumeOptions,
): Promise<Procedure> {
  const { config } = deployed;
  const [namespace = "", oldName = ""] = pvc.split("/");
  const claim = { namespace, name: options.as ?? oldName };
  const title = `${namespace}/${claim.name}`;
  const claims = `/api/v1/namespaces/${namespace}/persistentvolumeclaims`;
  const findClaim = async (api: KubernetesApi): Promise<StorageObject | undefined> =>
    (await list<StorageObject>(api, `${claims}?fieldSelector=metadata.name=${claim.name}`))[0];

  const api = await connect(deployed);
  const existing = await findClaim(api);
  if (existing !== undefined) {
    // With the environment, because a restored etcd has the annotations of another one.
    const [environment, id] = existing.metadata.annotations?.[RESTORED_FROM]?.split("/") ?? [];
    if (environment === config.environment && id === (options.source ?? id) && !existing.metadata.deletionTimestamp) {
      return {
        situation: [`${title} was already restored from ${id}, and is ${existing.status.phase}.`],
        steps: [],
        afterwards: [],
      };
    }
    throw new ExpectedError(
      `${title}: the PVC exists, and is never overwritten; add --as NAME, or delete it first (${RUNBOOK})`,
    );
  }

  const { from = config.environment, region = config.account.region } = options;
  const listed = await listVolumeSources(config, options);
  const unlisted = await findUnlisted(config, listed, options);
  const isForeign = from !== config.environment || region !== config.account.region || unlisted !== undefined;
  const volumes = new Map((await list<StorageObject>(api, VOLUMES)).map((one) => [one.spec.csi?.volumeHandle, one]));
  const source = chooseSource(unlisted ? [unlisted] : listed, pvc, options.source, (volume) => {
    const { status, metadata } = volumes.get(volume.id) ?? {};
    // Without --source, the newest snapshot is the default.
    if (isForeign) return options.source === undefined ? "is in another environment" : undefined;
    // Its tags, and so those of its later snapshots, would name the wrong PVC.
    if (volume.pvc !== title) return `can only be restored as ${volume.pvc}`;
    if (status?.phase === "Bound") return "is bound to a PVC";
    return metadata?.deletionTimestamp && "has a PersistentVolume that is being deleted";
  });
  if (isForeign && options.profile === undefined) {
    throw new ExpectedError(
      `--profile: is needed, because the deploy role may not copy ${source.id}; name an administrator's AWS profile`,
    );
  }

  // A volume of another cluster has another key and stays with that cluster, so it moves by snapshot.
  const isReused = source.kind === "volume" && !isForeign;
  const needsSnapshot = source.kind === "volume" && isForeign;
  const kept = isReused ? volumes.get(source.id) : undefined;
  const settings: VolumeSettings = {
    accessModes: kept?.spec.accessModes ?? ["ReadWriteOnce"],
    storageClassName: kept === undefined ? (options.storageClass ?? VOLUME_CLASS) : (kept.spec.storageClassName ?? ""),
    volumeMode: kept?.spec.volumeMode ?? (options.block ? "Block" : "Filesystem"),
  };
  // The VolumeSnapshot of an earlier run has the volume's earlier data.
  const origin = needsSnapshot ? randomUUID() : source.id;
  const name = `restored-${createHash("sha256").update([config.environment, title, origin].join()).digest("hex").slice(0, 16)}`;
  const manifest = {
    metadata: { ...claim, annotations: { [RESTORED_FROM]: `${config.environment}/${source.id}` } },
    spec: {
      ...settings,
      resources: { requests: { storage: kept?.spec.capacity?.storage ?? `${source.sizeGiB}Gi` } },
      ...(isReused
        ? { volumeName: kept?.metadata.name ?? name }
        : { dataSource: { apiGroup: SNAPSHOT_GROUP, kind: "VolumeSnapshot", name } }),
    },
  };
  const storageClass =
    kept === undefined
      ? await send<{ readonly parameters?: Readonly<Record<string, string>> }>(
          api,
          "GET",
          `/apis/storage.k8s.io/v1/storageclasses/${settings.storageClassName}`,
        )
      : {};
  const fsType = storageClass.parameters?.["csi.storage.k8s.io/fstype"] ?? "ext4";
  // Quotas and admission policies answer before anything is copied.
  await send(api, "POST", `${claims}?dryRun=All`, manifest);

  // Each step connects again, because a copy can outlast the client certificate.
  const step = (text: string, run: (fresh: KubernetesApi) => Promise<unknown>): ProcedureStep => ({
    text,
    run: async () => run(await connect(deployed)),
  });
  const createClaim = step(`Create the PVC ${title}`, (fresh) => send(fresh, "POST", claims, manifest));
  if (isReused) {
    return {
      situation: [
        `${source.id} (${source.sizeGiB} GiB, ${source.zone}) has the data as it was when ${pvc} was deleted. For older data, name a snapshot with --source.`,
      ],
      steps: [
        step("Reserve the volume for the PVC", (fresh) =>
          kept === undefined
            ? createVolume(fresh, name, source, claim, { ...settings, fsType })
            : reserveVolume(fresh, kept, claim),
        ),
        createClaim,
        step("Wait until it is bound", (fresh) =>
          waitFor(`${title} to be bound`, 2, async () => (await findClaim(fresh))?.status.phase === "Bound"),
        ),
      ],
      afterwards: [`Its pod needs a worker in ${source.zone}.`],
    };
  }
  let handle = source.id;
  const takeSnapshot = async (): Promise<void> => {
    handle = await snapshotVolume(config, source.id, options);
  };
  const copy = async (): Promise<void> => {
    handle = await importSnapshot(config, handle, options);
  };
  return {
    situation: [
      `${source.id} (${source.sizeGiB} GiB) is a ${source.kind} of ${source.pvc ?? "an unknown PVC"} of ${unlisted ? "another cluster" : from}, created in ${region} at ${source.created.toISOString()}.`,
      ...(isForeign && source.pvc !== pvc
        ? [`Its tags do not name ${pvc}. Check the ID: the pods of ${namespace} will be able to read its data.`]
        : []),
    ],
    steps: [
      ...(needsSnapshot ? [{ text: `Take a snapshot of it, with the tag ${SNAPSHOT_OF}`, run: takeSnapshot }] : []),
      ...(isForeign ? [{ text: `Copy it with the key of ${config.environment} (can take hours)`, run: copy }] : []),
      step(`Import it as the VolumeSnapshot ${name}`, (fresh) => createSnapshot(fresh, { namespace, name }, handle)),
      createClaim,
    ],
    afterwards: [
      "The PVC is Pending until a pod uses it. The EBS driver then creates the volume in the pod's zone. Start the pod before the snapshot expires.",
    ],
  };
}

/** Only with a profile, because the deploy role could not copy it. */
async function findUnlisted(
  config: StackConfig,
  listed: readonly VolumeSource[],
  { source, ...place }: RestoreVolumeOptions,
): Promise<VolumeSource | undefined> {
  if (source === undefined || place.profile === undefined || listed.some(({ id }) => id === source)) return undefined;
  return await findVolumeSource(config, source, place);
}

/** The wanted one, or else the PVC's kept volume, or else its newest snapshot. `checkVolume` says why one is unusable. */
export function chooseSource(
  sources: readonly VolumeSource[],
  pvc: string,
  wanted: string | undefined,
  checkVolume: (volume: VolumeSource) => string | undefined,
): VolumeSource {
  const check = (source: VolumeSource): string | undefined => {
    if (!["available", "completed"].includes(source.state)) return `has the state ${source.state}`;
    return source.kind === "volume" ? checkVolume(source) : undefined;
  };
  const listing = `${spellCommand("volumes")} lists them`;
  if (wanted !== undefined) {
    const source = sources.find(({ id }) => id === wanted);
    const problem = source === undefined ? "was not found" : check(source);
    if (source !== undefined && problem === undefined) return source;
    const fix = source?.state === "in-use" ? "stop the pod that uses it, or name" : "name a kept volume or";
    const elsewhere = source === undefined ? ". One of another cluster needs --profile, and perhaps --region" : "";
    throw new ExpectedError(`--source: ${wanted} ${problem}; ${fix} a snapshot (${listing})${elsewhere}`);
  }
  const own = sources.filter((source) => source.pvc === pvc);
  const usable = own.filter((source) => check(source) === undefined);
  const chosen = usable.find(({ kind }) => kind === "volume") ?? usable[0];
  if (chosen === undefined)
    throw new ExpectedError(
      `${pvc}: has no kept volume and no completed snapshot; check --from and --region (${listing})`,
    );
  // A controller may have created the PVC again, empty.
  if (new Set(usable.map(({ persistentVolume }) => persistentVolume)).size > 1) {
    throw new ExpectedError(
      `${pvc}: several volumes had this name, and the newest may be empty; choose with --source (${listing})`,
    );
  }
  // A snapshot would silently lose what was written since.
  const detaching = own.find((one) => one.state === "in-use" && checkVolume(one) === undefined);
  if (detaching === undefined) return chosen;
  throw new ExpectedError(
    `${pvc}: its volume ${detaching.id} is still attached; wait, or name a snapshot with --source`,
  );
}

/** The resource version makes this fail if the volume has been bound in the meantime. */
function reserveVolume(api: KubernetesApi, { metadata }: StorageObject, claim: ClaimName): Promise<unknown> {
  return send(api, "PATCH", `${VOLUMES}/${metadata.name}`, {
    metadata: { resourceVersion: metadata.resourceVersion },
    spec: { claimRef: { ...claim, uid: null, resourceVersion: null } },
  });
}

/** For a volume that etcd doesn't know, such as one that is newer than a restored backup. */
function createVolume(
  api: KubernetesApi,
  name: string,
  source: VolumeSource,
  claimRef: ClaimName,
  { fsType, ...settings }: VolumeSettings & { readonly fsType: string },
): Promise<unknown> {
  const matchExpressions = [{ key: "topology.kubernetes.io/zone", operator: "In", values: [source.zone] }];
  return send(api, "POST", VOLUMES, {
    metadata: { name },
    spec: {
      ...settings,
      claimRef,
      capacity: { storage: `${source.sizeGiB}Gi` },
      persistentVolumeReclaimPolicy: "Retain",
      csi: { driver: EBS_DRIVER, volumeHandle: source.id, fsType },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    },
  });
}

async function createSnapshot(
  api: KubernetesApi,
  { namespace, name }: ClaimName,
  snapshotHandle: string,
): Promise<void> {
  const apiVersion = `${SNAPSHOT_GROUP}/v1`;
  const snapshots = `/apis/${apiVersion}/namespaces/${namespace}/volumesnapshots`;
  const contents = `/apis/${apiVersion}/volumesnapshotcontents`;
  const selector = `?fieldSelector=metadata.name=${name}`;
  type Found = { readonly spec: { readonly source: { readonly volumeSnapshotContentName: string } } };
  // A content outlives its VolumeSnapshot and never binds to another, so each VolumeSnapshot names a new one.
  const { spec } =
    (await list<Found>(api, snapshots + selector))[0] ??
    (await send<Found>(api, "POST", snapshots, {
      apiVersion,
      kind: "VolumeSnapshot",
      metadata: { name },
      spec: { source: { volumeSnapshotContentName: `restored-${randomUUID()}` } },
    }));
  const content = spec.source.volumeSnapshotContentName;
  if ((await list(api, `${contents}?fieldSelector=metadata.name=${encodeURIComponent(content)}`)).length > 0) return;
  await send(api, "POST", contents, {
    apiVersion,
    kind: "VolumeSnapshotContent",
    metadata: { name: content },
    spec: {
      driver: EBS_DRIVER,
      deletionPolicy: "Retain",
      source: { snapshotHandle },
      volumeSnapshotRef: { namespace, name },
    },
  });
}

async function send<T>(
  api: KubernetesApi,
  method: "GET" | "PATCH" | "POST",
  path: string,
  content?: object,
): Promise<T> {
  const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
  // A quota that is older than a CRD counts its objects only after the controller's resync, every five minutes.
  const { status, text } = await waitFor("Kubernetes to compute the namespace's quota", 6, async () => {
    const response = await ask(api, method, path, content && { type, content });
    return !(response.status === 403 && response.text.includes("status unknown for quota")) && response;
  });
  if (status < 300) return JSON.parse(text) as T;
  const reason = text.startsWith("{")
    ? (JSON.parse(text) as { readonly message: string }).message
    : `${method} ${path} failed with status ${status}`;
  throw new ExpectedError(`Kubernetes: ${reason}; see ${RUNBOOK}`);
}

async function connect(deployed: Deployed): Promise<KubernetesApi> {
  const api = await (await deployed.session()).readyKubernetes();
  if (api !== undefined) return api;
  throw new ExpectedError(`no API server is ready; check ${spellCommand("status", deployed.config.environment)}`);
}
