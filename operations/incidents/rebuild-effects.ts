/** Implements the operations of a rebuild with calls to AWS, Talos and Kubernetes. */
import { status as grpcStatus } from "@grpc/grpc-js";
import { releasesOf } from "../../model/add-ons/plan";
import { functionName } from "../../model/arns";
import type { ClusterStatus } from "../../model/control-plane/cluster-target";
import type { Bytes } from "../../pki/age-stream";
import { spellDocs } from "../../policy/spelling";
import type { BackupName } from "../backup/store";
import type { Deployed } from "../deployed";
import { ExpectedError } from "../expected-error";
import { addressOfNode, allNodes, ask, nodePath, remove } from "../kubernetes/api";
import type { Observation } from "../reconcile/observation";
import { observe } from "../reconcile/observe";
import { CloudAssumingMarker, type RebuildStep, takeRebuildStep } from "../reconcile/rebuild-step";
import { Session } from "../reconcile/session";
import { messageOf } from "../step-error";
import { adviseOnEtcd } from "../talos/advice";
import { codeOf, reasonOf } from "../talos/client";
import { isEtcdStopped } from "../talos/machine-service";
import { describeKeptDisks } from "./disk-access";
import { Machines, titleOf } from "./machines";
import { waitFor } from "./procedure";
import type { RebuildEffects } from "./rebuild";
import { moveDnsToWorkers } from "./rebuild-dns";
import { clearProgress, readProgress, recordProgress } from "./rebuild-progress";
import { copyData, readStamp } from "./rebuild-snapshot";
import type { Backups, Snapshot } from "./rebuild-source";
import { isNodeOf } from "./rebuild-storage";
import { repairVolumes } from "./rebuild-volumes";
import { restartWatchers } from "./rebuild-watchers";

const UPLOAD_ATTEMPTS = 3;
/**
 * The longest pause between checks for the static pods. It is short because each call is cheap on the open connection,
 * and the Kubernetes API is down until a check succeeds.
 */
const STATIC_POD_POLL_MILLISECONDS = 100;
const PROGRESS_MILLISECONDS = 30_000;
/**
 * How long a session is reused. Its certificates are valid for 15 minutes, most of which must remain for the step that
 * gets the session.
 */
const SESSION_MILLISECONDS = 30_000;

/**
 * Adapts a deployed environment for a rebuild, so that the steps share sessions and don't depend on the bucket with the
 * marker that shows that the cluster exists.
 */
export function adaptToRebuild(given: Deployed): Deployed {
  const dependencies = { ...given.dependencies, cloud: new CloudAssumingMarker(given.target) };
  return { ...given, dependencies, session: reuseSession(() => Session.open(given.target, dependencies)) };
}

/**
 * Returns the operations that `planRebuild` uses on a real cluster. `deployed` must come from `adaptToRebuild`. `from`
 * is the backup's environment, if that is not this one.
 */
export function createRebuildEffects(
  deployed: Deployed,
  storage: Backups & Pick<RebuildEffects, "keep">,
  from?: string,
): RebuildEffects {
  const machines = new Machines(deployed.config);
  // The add-ons are planned now, so that an invalid key in the stack file stops the rebuild before its first step.
  const addOns = releasesOf(deployed.plan.addOns).map(({ namespace }) => namespace);
  const log = (what: string): void => deployed.dependencies.log({ step: "look", what });
  return {
    ...storage,
    environment: deployed.config.environment,
    hasBackups: deployed.plan.backups !== undefined,
    log,
    observe: async () => {
      const [fromThisMachine, fromLambda] = await Promise.all([
        deployed.session().then(observe),
        callFunction(deployed, "look"),
      ]);
      return mergeViews(fromThisMachine, fromLambda);
    },
    readProgress: () => readProgress(machines),
    recordProgress: (stage, id) => recordProgress(machines, stage, id),
    clearProgress: () => clearProgress(machines),
    moveDns: () => moveDns(deployed).catch((error: unknown) => log(`CoreDNS was not moved: ${messageOf(error)}`)),
    takeBackup: async (node) => {
      const request = { survivor: node?.target.address };
      const { id } = (await deployed.invoke(functionName(deployed.config, "etcd-backup"), request)) as BackupName;
      log(`saved as ${id}`);
      return id;
    },
    copyData: async (node) => copyData(await deployed.session(), node),
    readStamp: async (node) => readStamp(await deployed.session(), node),
    ensureMarker: () => ensureMarker(deployed),
    wipe: (instance) => machines.renewDisk(instance),
    upload: (snapshot) => upload(deployed, snapshot, log),
    bootstrap: async (address) => {
      const session = await openOneNode(deployed, address);
      await bootstrapFromSnapshot(session, address);
      await startApiServer(session, address).catch((error: unknown) =>
        log(`the API server may start later: ${reasonOf(error)}`),
      );
    },
    joinOthers: () => joinOthers(deployed),
    restartClients: (miss, isRestored) => restartClients(deployed, addOns, miss, isRestored),
    repairVolumes: (miss) => repairVolumes(deployed, miss, from),
    proveWrite: () => proveWrite(deployed),
  };
}

/** Wraps `open` so that it returns the previous session while that session is recent. */
function reuseSession(open: () => Promise<Session>): () => Promise<Session> {
  let last: { readonly session: Session; readonly opened: number } | undefined;
  return async () => {
    if (last === undefined || Date.now() - last.opened > SESSION_MILLISECONDS)
      last = { session: await open(), opened: Date.now() };
    return last.session;
  };
}

async function moveDns({ session, target }: Deployed): Promise<void> {
  const api = await (await session()).readyKubernetes();
  if (api === undefined) throw new Error("no API server is ready");
  await moveDnsToWorkers(
    api,
    target.controlPlanes.map(({ address }) => address),
  );
}

/**
 * Returns a session for only one node. Nodes in maintenance mode drop this machine's packets, so each observation of
 * all nodes would wait for them.
 */
async function openOneNode(deployed: Deployed, address: string): Promise<Session> {
  return (await deployed.session()).narrowTo(address);
}

/**
 * Runs a rebuild step in the reconcile Lambda function, and rejects if the function can't do its part. Every
 * observation calls the function, so such a failure shows before any disk is replaced.
 */
async function callFunction(
  { invoke, plan, target, dependencies }: Deployed,
  step: RebuildStep,
): Promise<ClusterStatus> {
  const answer = (await invoke(plan.reconcile.name, { request: "rebuild", step })) as ClusterStatus;
  // The Lambda function of an earlier release doesn't know this request. The step then runs here, because the nodes of
  // that release accept connections from this machine.
  const status = answer.problem?.step === "request" ? await takeRebuildStep(step, target, dependencies) : answer;
  if (status.problem === undefined) return status;
  const { message, next } = status.problem;
  if (status.controlPlanes.length === 0 && step !== "join")
    throw new ExpectedError(`${plan.reconcile.name}: ${message}; ${next}`);
  dependencies.log({ step: "look", what: message });
  return status;
}

/**
 * Combines this machine's observation of the nodes with the reconcile Lambda function's, and throws if only the
 * function reaches a configured node. From this machine, a node in maintenance mode and a broken tunnel both look like
 * a dead node.
 */
export function mergeViews(seen: Observation, { controlPlanes }: ClusterStatus): Observation {
  const unreached: string[] = [];
  const nodes = seen.nodes.map((node) => {
    const state = controlPlanes.find(({ identity }) => identity === node.target.identity)?.state;
    if (node.talos !== "silent" || state === "absent" || state === "booting") return node;
    if (state !== "waiting") unreached.push(node.target.identity);
    return { ...node, talos: "waiting" as const };
  });
  if (unreached.length === 0) return { ...seen, nodes };
  throw new ExpectedError(
    `control plane node ${unreached.join(", ")}: does not answer this machine, but may be healthy; check your access method (${spellDocs("docs/guides/access.md")}), and run this again`,
  );
}

/**
 * Writes the marker that shows that the cluster exists. Without it, the reconcile Lambda function would start an empty
 * etcd on the wiped nodes. A failed write is ignored if the function would not start etcd anyway, as when the bucket
 * fails for it too.
 */
export async function ensureMarker({ session, invoke, plan }: Deployed): Promise<void> {
  await (await session()).records.recordFirstMember([]).catch(async (error: unknown) => {
    const { cluster } = (await invoke(plan.reconcile.name, { request: "look" })) as ClusterStatus;
    if (cluster === "none" || cluster === "forming") throw error;
  });
}

/**
 * Configures an empty control plane node, uploads the snapshot to it, and returns its address. The upload runs on this
 * machine, because AWS must not get the identity that decrypts backups. A failed upload starts over, because Talos
 * can't resume it.
 */
async function upload(deployed: Deployed, snapshot: Snapshot, log: RebuildEffects["log"]): Promise<string> {
  const { identity } = await waitFor("an empty control plane node; read their consoles", 10, async () =>
    (await callFunction(deployed, "configure")).controlPlanes.find(({ state }) => state === "configured"),
  );
  deployed.dependencies.log({ step: "configure", node: identity, what: "done" });
  const address = deployed.target.controlPlanes.find((node) => node.identity === identity)?.address ?? "";
  for (let attempt = 1; ; attempt++) {
    const session = await openOneNode(deployed, address);
    const { target } = await waitFor(
      `control plane node ${identity} to answer this machine; see ${spellDocs("docs/guides/access.md")}`,
      10,
      async () => (await observe(session)).nodes.find(({ isReadyForEtcd }) => isReadyForEtcd),
    );
    try {
      // The last attempt is uncompressed, because Talos accepts gzip but doesn't document it.
      const options = { gzip: attempt < UPLOAD_ATTEMPTS };
      await session.withTalos(target.address, (talos) => talos.uploadSnapshot(reportProgress(snapshot, log), options));
      session.log({ step: "upload", node: target.identity, what: "done" });
      return target.address;
    } catch (error) {
      if (attempt === UPLOAD_ATTEMPTS) throw error;
      log(`the upload starts over: ${reasonOf(error)}`);
    }
  }
}

async function* reportProgress(snapshot: Snapshot, log: RebuildEffects["log"]): Bytes {
  let sent = 0;
  let reported = Date.now();
  for await (const chunk of snapshot.read()) {
    yield chunk;
    sent += chunk.length;
    if (Date.now() - reported < PROGRESS_MILLISECONDS) continue;
    reported = Date.now();
    log(`uploaded ${Math.floor((100 * sent) / snapshot.bytes)} %`);
  }
}

/** Starts etcd on a node from the uploaded snapshot, and waits until it reports its members. */
export async function bootstrapFromSnapshot(session: Session, address: string): Promise<void> {
  const start = (): Promise<void> =>
    session
      .withTalos(address, (talos) => talos.bootstrap({ recoverEtcd: true }))
      .catch((error: unknown) => {
        // A timeout is tolerated, because Talos stops etcd first, which can outlast the call while the image is being
        // pulled.
        if (codeOf(error) !== grpcStatus.DEADLINE_EXCEEDED) throw error;
        session.log({ step: "bootstrap", what: "failed", reason: reasonOf(error) });
      });
  await start();
  await waitFor(`etcd; ${adviseOnEtcd(address)}`, 10, async () => {
    if ((await observe(session)).members !== undefined) return true;
    const services = await session.withTalos(address, (talos) => talos.services()).catch(() => []);
    // The bootstrap is repeated only if etcd is stopped. In any other state, a second call could interrupt the restore.
    if (isEtcdStopped(services)) await start();
    return false;
  });
}

/**
 * Speeds up the start of the API server by restarting the kubelet once the static pods exist. A kubelet asks Talos for
 * static pods at its start, and then only every 20 seconds (`httpCheckFrequency`).
 */
async function startApiServer(session: Session, address: string): Promise<void> {
  await session.withTalos(address, async (talos) => {
    const hasPods = async () => (await talos.listResources("k8s", "StaticPods.kubernetes.talos.dev")).length > 0;
    await waitFor("the static pods", 0.5, hasPods, STATIC_POD_POLL_MILLISECONDS);
    // Only a running kubelet is restarted. A kubelet that is still pulling its image asks for the static pods when it
    // starts.
    if ((await talos.services()).some(({ id, state }) => id === "kubelet" && state === "Running"))
      await talos.restartService("kubelet");
  });
  // The API comes up before the other members join, so that clients are served first. Each joining member copies the
  // entire database from this node, and its old Node must be deleted.
  await waitFor("the Kubernetes API", 0.5, () => session.readyKubernetes());
}

async function joinOthers(deployed: Deployed): Promise<void> {
  await waitFor("the control plane nodes; terminate one that does not come back", 20, async () => {
    const { apiReady, controlPlanes } = await callFunction(deployed, "join");
    return (
      apiReady && controlPlanes.every(({ state, isolated }) => isolated || state === "absent" || state === "voting")
    );
  });
}

/**
 * Deletes the Nodes whose instances are gone, restarts kubelets and the workloads that watch the API, and returns lines
 * for the user. A kubelet registers only at its start, and the backup lacks the nodes that were created later. Pods
 * keep running while their kubelet restarts.
 */
async function restartClients(
  deployed: Deployed,
  addOns: readonly string[],
  miss: (problem: string) => void,
  isRestored: boolean,
): Promise<readonly string[]> {
  const session = await deployed.session();
  const api = await waitFor("the Kubernetes API", 5, () => session.readyKubernetes());
  const nodes = await waitFor("the list of nodes", 2, () => allNodes(api).catch(() => undefined));
  const machines = await new Machines(deployed.config).all();
  const registered = new Set<string | undefined>();
  for (const node of nodes) {
    if (machines.some((machine) => isNodeOf(node, machine))) registered.add(addressOfNode(node));
    else await remove(api, nodePath(node.metadata.name));
  }
  for (const machine of machines.filter(({ isIsolated }) => !isIsolated)) {
    // Registered control plane nodes are skipped, because their kubelet is new, and a restart would interrupt their API
    // server.
    if (machine.identity !== undefined && registered.has(machine.address)) continue;
    await session
      .withTalos(machine.address, (talos) => talos.restartService("kubelet"))
      .catch((error: unknown) => miss(`${titleOf(machine)}: ${reasonOf(error)}; reboot it`));
  }
  const left = await restartWatchers(api, addOns, isRestored).catch((error: unknown) => {
    miss(messageOf(error));
    return [];
  });
  const wiped = machines.filter(({ identity, isIsolated }) => identity !== undefined && !isIsolated);
  return [
    ...(isRestored ? await describeKeptDisks(deployed, wiped) : []),
    `Restart what else watches the Kubernetes API: clients outside the cluster${left.length === 0 ? "." : ", and these pods:"}`,
    ...left.map((pod) => `  ${pod}`),
  ];
}

/**
 * Checks that Kubernetes accepts a write, by creating and deleting a ConfigMap. Reads are not enough, because a
 * snapshot of a full etcd includes the NOSPACE alarm, which rejects only writes.
 */
async function proveWrite(deployed: Deployed): Promise<void> {
  const session = await deployed.session();
  const path = "/api/v1/namespaces/kube-system/configmaps";
  const content = { metadata: { name: "palisade-rebuild" } };
  let reason = "no API server is ready";
  const write = async (): Promise<boolean> => {
    const api = await session.readyKubernetes();
    if (api === undefined) return false;
    const { status } = await ask(api, "POST", path, { type: "application/json", content });
    reason = `status ${status}`;
    // The ConfigMap is also deleted after a conflict, because an interrupted run may have left it behind.
    await remove(api, `${path}/${content.metadata.name}`);
    return status === 201;
  };
  await waitFor("a write", 2, () =>
    write().catch((error: unknown) => {
      reason = messageOf(error);
      return false;
    }),
  ).catch(() => {
    throw new ExpectedError(
      `creating a ConfigMap in kube-system failed (${reason}); check talosctl etcd alarm list, and your admission webhooks`,
    );
  });
}
