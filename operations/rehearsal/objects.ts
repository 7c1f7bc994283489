/**
 * Deletes the Kubernetes objects of a rehearsal. Its pods are stopped first, and the finalizers of its operators are
 * removed instead of run. Those operators have production's Secrets, so a finalizer could delete the bucket, topic or DNS
 * record that the same object stands for in production.
 */

import { isManagedByPalisade } from "../../model/kubernetes/object";
import { ExpectedError } from "../expected-error";
import { isReleaseRecord } from "../failover/contents";
import { abbreviateList } from "../health-readings";
import { waitFor } from "../incidents/procedure";
import { type ListedObject, listAllObjects, listObjects } from "../kubernetes/all-objects";
import { ignoreApiErrorWithStatusCode, type KubernetesObjectClient } from "../kubernetes/objects";
import { formatObject, isNewerThan, type RehearsalScope, selectObjects } from "./selection";

interface ServiceUser {
  readonly service?: { readonly namespace: string; readonly name: string } | null;
}

interface Webhook {
  readonly clientConfig?: ServiceUser;
}

const FIELD_MANAGER = "palisade-rehearsal";
const CRD_ROOT = "/apis/apiextensions.k8s.io/v1";
/** Marks a CRD of the rehearsal whose conversion webhook was removed. Helm would leave it behind in that state. */
const DISCONNECTED_LABEL = "palisade/rehearsal-crd";
const CONTROLLER_PATH = /^\/apis\/(?:apps|batch)\/|^\/api\/v1\/namespaces\/[^/]+\/replicationcontrollers\//;
/** The finalizers of Kubernetes and its storage controllers, which keep running. */
const KUBERNETES_FINALIZER = /(?:^|\.)kubernetes\.io\/|^external-attacher\//;
/** The data of a rehearsal is discarded, so its pods need no time to shut down. */
const POD_GRACE_SECONDS = 1;
const TIMEOUT_MINUTES = 10;

/** Stops the rehearsal's pods, and deletes the objects whose finalizers would hold up `pulumi destroy`. */
export async function stopWorkloads(
  cluster: KubernetesObjectClient,
  scope: RehearsalScope,
  report: (text: string) => void,
): Promise<void> {
  await suspendFlux(cluster);
  for (const object of await stopPods(cluster, scope)) {
    const { finalizers = [] } = object.metadata;
    // Without its record, a Helm release can be installed again even if the later steps never finish.
    if ((finalizers.length === 0 && !isReleaseRecord(object)) || object.kind === "Namespace") continue;
    await deleteObject(cluster, object);
    const skipped = finalizers.filter(isOperatorFinalizer);
    if (skipped.length > 0)
      report(
        `${formatObject(object)}: deleted without waiting for the finalizer ${skipped.join(", ")}, whose controller may be stopped; check for leftover resources that this controller normally deletes`,
      );
  }
}

/** Deletes the rehearsal's pods and their controllers until none is left. Returns its other objects. */
async function stopPods(cluster: KubernetesObjectClient, scope: RehearsalScope): Promise<readonly ListedObject[]> {
  // Deleted owners are remembered, because they may be all that ties a pod to the rehearsal.
  const seen = new Map<string, ListedObject>();
  let objects: readonly ListedObject[] = [];
  await waitUntilNoneLeft(async () => {
    const isRepeated = seen.size > 0;
    const live = new Set(await listAllObjects(cluster));
    for (const object of live) seen.set(object.metadata.uid, object);
    objects = selectObjects(scope, [...seen.values()]).filter((object) => live.has(object));
    // Some operators register their webhooks again for as long as they run.
    await disconnectWebhooks(cluster, scope, objects);
    const pods = objects.filter(({ kind }) => kind === "Pod");
    const running = [...objects.filter(({ path }) => CONTROLLER_PATH.test(path)), ...pods];
    for (const object of running) await deleteObject(cluster, object);
    await waitUntilDeleted(cluster, pods);
    // An operator outside the rehearsal creates its workloads again for as long as their owners exist.
    const owners = isRepeated ? running.flatMap(({ metadata }) => metadata.ownerReferences ?? []) : [];
    for (const object of objects.filter(({ metadata }) => owners.some(({ uid }) => uid === metadata.uid)))
      await deleteObject(cluster, object);
    return running;
  });
  return objects;
}

/** Deletes all remaining objects, and looks again until none is left, because a controller may have added some. */
export async function deleteRemainingObjects(cluster: KubernetesObjectClient, scope: RehearsalScope): Promise<void> {
  await waitUntilNoneLeft(async () => {
    const objects = selectObjects(scope, await listAllObjects(cluster));
    for (const object of objects) await deleteObject(cluster, object);
    return objects;
  });
  for (const crd of selectObjects(scope, await listObjects(cluster, CRD_ROOT, "customresourcedefinitions"))) {
    if (crd.metadata.annotations?.["helm.sh/resource-policy"] !== "keep") await cluster.delete(crd.path);
  }
  await cluster.delete(`${CRD_ROOT}/customresourcedefinitions?labelSelector=${DISCONNECTED_LABEL}`);
}

/**
 * Suspends the Kustomizations of the stack file's repositories. The field is left without a manager. Otherwise Pulumi
 * would only share it at the stage "waiting", and could not remove it in the next failover.
 */
async function suspendFlux(cluster: KubernetesObjectClient): Promise<void> {
  const kustomizations = await listObjects(cluster, "/apis/kustomize.toolkit.fluxcd.io/v1", "kustomizations");
  for (const { path } of kustomizations.filter(isManagedByPalisade)) {
    const patch = { spec: { suspend: true } };
    const { metadata } = await cluster.send<ListedObject>("PATCH", `${path}?fieldManager=${FIELD_MANAGER}`, patch);
    const managedFields = metadata.managedFields?.filter(({ manager }) => manager !== FIELD_MANAGER);
    await cluster.send("PATCH", path, { metadata: { managedFields } });
    // The next failover must not take the rehearsal's Ready condition for its own.
    await cluster.send("PATCH", `${path}/status`, { status: { conditions: null } });
  }
}

/** Removes the webhooks and aggregated APIs that the rehearsal's pods serve, which would fail once those are gone. */
async function disconnectWebhooks(
  cluster: KubernetesObjectClient,
  scope: RehearsalScope,
  selected: readonly ListedObject[],
): Promise<void> {
  const titles = new Set(selected.map(formatObject));
  const isServed = (object: ListedObject, user: ServiceUser | undefined): boolean => {
    const { namespace = "", name } = user?.service ?? {};
    const isOwn = scope.clearedNamespaces.includes(namespace) || titles.has(`Service ${namespace}/${name}`);
    return isOwn && isNewerThan(scope, object);
  };
  for (const resource of ["validatingwebhookconfigurations", "mutatingwebhookconfigurations"]) {
    const root = "/apis/admissionregistration.k8s.io/v1";
    for (const object of await listObjects<{ webhooks?: Webhook[] }>(cluster, root, resource)) {
      if (object.webhooks?.some(({ clientConfig }) => isServed(object, clientConfig)))
        await deleteObject(cluster, object);
    }
  }
  for (const api of await listObjects<{ spec: ServiceUser }>(
    cluster,
    "/apis/apiregistration.k8s.io/v1",
    "apiservices",
  )) {
    if (isServed(api, api.spec)) await deleteObject(cluster, api);
  }
  type Crd = { spec: { conversion?: { webhook?: Webhook } } };
  for (const crd of await listObjects<Crd>(cluster, CRD_ROOT, "customresourcedefinitions")) {
    if (!isServed(crd, crd.spec.conversion?.webhook?.clientConfig)) continue;
    await cluster.send("PATCH", crd.path, {
      metadata: { labels: { [DISCONNECTED_LABEL]: "true" } },
      spec: { conversion: { strategy: "None", webhook: null } },
    });
  }
}

function isOperatorFinalizer(finalizer: string): boolean {
  return !KUBERNETES_FINALIZER.test(finalizer);
}

/**
 * Deletes an object unless it was replaced. The finalizers for which `isSkipped` is true are removed before that, so
 * that no operator runs them, and again afterwards, because one that still runs may have put them back.
 */
export async function deleteObject(
  cluster: KubernetesObjectClient,
  object: ListedObject,
  isSkipped = isOperatorFinalizer,
): Promise<void> {
  const { path, kind, metadata } = object;
  await removeFinalizers(cluster, object, isSkipped);
  const grace = kind === "Pod" && { gracePeriodSeconds: POD_GRACE_SECONDS };
  await cluster
    .delete(path, { propagationPolicy: "Background", preconditions: { uid: metadata.uid }, ...grace })
    .catch(ignoreApiErrorWithStatusCode(409));
  await removeFinalizers(cluster, object, isSkipped);
}

async function removeFinalizers(
  cluster: KubernetesObjectClient,
  { path, metadata: { uid, finalizers = [] } }: ListedObject,
  isSkipped: (finalizer: string) => boolean,
): Promise<void> {
  if (!finalizers.some(isSkipped)) return;
  await waitFor(`the finalizers of ${path}`, 1, async () => {
    const live = await cluster.find<{ metadata: ListedObject["metadata"] & { resourceVersion: string } }>(path);
    if (live?.metadata.uid !== uid) return true;
    const { resourceVersion, finalizers: current = [] } = live.metadata;
    return await cluster
      .send("PATCH", path, { metadata: { resourceVersion, finalizers: current.filter((name) => !isSkipped(name)) } })
      .catch(ignoreApiErrorWithStatusCode(404))
      .catch(ignoreApiErrorWithStatusCode(409));
  });
}

export async function waitUntilDeleted(
  cluster: KubernetesObjectClient,
  objects: readonly ListedObject[],
): Promise<void> {
  const left = new Set(objects);
  await waitUntilNoneLeft(async () => {
    for (const object of left) {
      if ((await cluster.find<ListedObject>(object.path))?.metadata.uid !== object.metadata.uid) left.delete(object);
    }
    return [...left];
  });
}

async function waitUntilNoneLeft(list: () => Promise<readonly ListedObject[]>): Promise<void> {
  const deadline = Date.now() + TIMEOUT_MINUTES * 60_000;
  await waitFor("the deletion", Number.POSITIVE_INFINITY, async () => {
    const left = await list();
    if (left.length === 0 || Date.now() < deadline) return left.length === 0;
    throw new ExpectedError(`${abbreviateList(left.map(formatObject))}: not deleted after ${TIMEOUT_MINUTES} minutes`, {
      next: "run kubectl describe on each object to see what blocks its deletion, such as a finalizer or a node that is down",
    });
  });
}
