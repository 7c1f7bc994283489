/**
 * Implements the checks of the `verify` command, which test security controls on a live cluster, mostly by trying
 * something that must not work. A check throws if it can't be carried out.
 */

import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "node:tls";
import { CloudWatchLogsClient, paginateFilterLogEvents } from "@aws-sdk/client-cloudwatch-logs";
import type { StackConfig } from "../../config/schema/schema";
import { LOG_FORWARDER } from "../../model/add-ons/accounts";
import { FORWARDER_PORT } from "../../model/add-ons/log-forwarder";
import { RESTRICTED_CONTAINER, RESTRICTED_POD, TOLERATES_CONTROL_PLANES } from "../../model/add-ons/placement";
import { planGateways } from "../../model/applications";
import { logGroupName } from "../../model/arns";
import { VERIFY_PREFIX } from "../../model/kubernetes/namespace";
import type { Bytes } from "../../pki/age-stream";
import { asked } from "../aws-call";
import { createClient, PATIENT } from "../aws-client";
import type { Inspection } from "../certificates/inspect";
import { checkGateways } from "../gateways";
import { ask, type KubernetesApi, list } from "../kubernetes/api";
import { KUBERNETES_PORT, used } from "../reconcile/session";
import { TALOS_PORT, TalosClient } from "../talos/client";

/** The cluster that the `verify` checks test, and the settings that they share. */
export interface Subject {
  readonly config: StackConfig;
  readonly controlPlanes: readonly { readonly address: string }[];
  /** The access to the Talos API. Its client certificate has a role that may take an etcd snapshot. */
  readonly talos: Pick<Inspection, "authorities" | "client" | "reach">;
  readonly api: KubernetesApi;
  /** The temporary namespace in which the checks create their objects. It is new and has a unique name. */
  readonly namespace: string;
  /** The container image of the probe pods. */
  readonly image: string;
  /** How long a check waits for a pod to finish or for a log line to arrive, in seconds. */
  readonly seconds: number;
}

/** The result of a `verify` check: whether it passed, and a description of what it observed. */
export type Outcome = readonly [holds: boolean, seen: string];

interface Listed {
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly spec: { readonly podSelector?: object; readonly policyTypes?: readonly string[] };
  readonly status: { readonly phase?: string; readonly hostIP?: string };
}

/**
 * Checks that the Kubernetes API rejects anonymous requests. It also tries `/readyz`, which Talos' default
 * configuration would answer.
 */
export async function anonymous({ api }: Subject): Promise<Outcome> {
  const answers = await Promise.all(
    ["/api", "/readyz"].map((path) => ask({ ...api, client: { crt: "", key: "" } }, "GET", path)),
  );
  return [answers.every(({ status }) => status === 401), `status ${answers.map(({ status }) => status).join(" and ")}`];
}

/** Checks that the Kubernetes API rejects a TLS 1.2 handshake. */
export function oldTls({ api: { server, name, authority } }: Subject): Promise<Outcome> {
  return new Promise((resolve, reject) => {
    const socket = connect(
      { ...server, servername: name, ca: authority, maxVersion: "TLSv1.2", timeout: 10_000 },
      () => {
        resolve([false, "the API accepts TLS 1.2"]);
        socket.destroy();
      },
    );
    socket.on("timeout", () => socket.destroy(new Error("the API does not answer")));
    socket.on("error", (error: NodeJS.ErrnoException) =>
      error.code === "ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION"
        ? resolve([true, "alert: protocol version"])
        : reject(error),
    );
  });
}

/**
 * Checks that a new Secret's value doesn't appear in plain text in an etcd snapshot. A ConfigMap is written after the
 * Secret, so a snapshot that contains the ConfigMap's value is known to contain the Secret too.
 */
export async function encryptedSecrets({ api, namespace, controlPlanes, talos }: Subject): Promise<Outcome> {
  const hidden = randomBytes(16).toString("hex");
  const plain = randomBytes(16).toString("hex");
  const metadata = { name: "probe" };
  await create(api, `/api/v1/namespaces/${namespace}/secrets`, { metadata, stringData: { word: hidden } });
  await create(api, `/api/v1/namespaces/${namespace}/configmaps`, { metadata, data: { word: plain } });
  for (const { address } of controlPlanes) {
    const node = TalosClient.configured(
      await talos.reach(address, TALOS_PORT),
      address,
      talos.authorities.talos,
      talos.client,
    );
    const found = await used(node, () => wordsIn(node.etcdSnapshot(), [hidden, plain])).catch(() => undefined);
    if (found?.has(plain))
      return [!found.has(hidden), `a new secret is ${found.has(hidden) ? "" : "un"}readable there`];
  }
  throw new Error("no control plane node returned a current snapshot");
}

/** Returns those of the words that occur in a stream, even across the boundary of two chunks. */
async function wordsIn(stream: Bytes, words: readonly string[]): Promise<ReadonlySet<string>> {
  const found = new Set<string>();
  let last = Buffer.alloc(0);
  for await (const chunk of stream) {
    last = Buffer.concat([last.subarray(-64), chunk]);
    for (const word of words) if (last.includes(word)) found.add(word);
  }
  return found;
}

/** Checks with a dry run that Pod Security admission rejects a privileged pod in a namespace without labels. */
export async function privilegedPods({ api, namespace, image }: Subject): Promise<Outcome> {
  const path = `/api/v1/namespaces/${namespace}`;
  await create(api, `${path}/serviceaccounts`, { metadata: { name: "privileged" } });
  const spec = {
    serviceAccountName: "privileged",
    containers: [{ name: "probe", image, securityContext: { privileged: true } }],
  };
  try {
    await create(api, `${path}/pods?dryRun=All`, { metadata: { name: "privileged" }, spec });
    return [false, "one would be admitted"];
  } catch (error) {
    if (String(error).includes("violates PodSecurity")) return [true, "by Pod Security's default"];
    throw error;
  }
}

/**
 * Checks that every namespace with pods has a default-deny network policy, and that such a policy really blocks a pod's
 * connections.
 */
export async function defaultDeny(subject: Subject): Promise<Outcome> {
  const { api, namespace, controlPlanes } = subject;
  const open = await openNamespaces(api);
  if (open.length > 0) return [false, `no such policy in ${open.join(", ")}`];
  const calls = controlPlanes.map(({ address }) => `/bin/busybox nc -w 2 ${address} ${KUBERNETES_PORT}`).join(" || ");
  await create(api, `/api/v1/namespaces/${namespace}/serviceaccounts`, { metadata: { name: "probe" } });
  if (!(await succeeds(subject, "open", calls))) throw new Error("a pod cannot connect even without a policy");
  await create(api, `/apis/networking.k8s.io/v1/namespaces/${namespace}/networkpolicies`, {
    metadata: { name: "default-deny" },
    spec: { podSelector: {}, policyTypes: ["Ingress", "Egress"] },
  });
  // The pod tries up to five times, because a new network policy takes a moment to reach the node.
  const isBlocked = await succeeds(
    subject,
    "closed",
    `for try in 1 2 3 4 5; do ${calls} || exit 0; /bin/busybox sleep 1; done; exit 1`,
  );
  return [isBlocked, isBlocked ? "a pod connects only without it" : "a pod connects in spite of it"];
}

/**
 * Returns the namespaces that have pods but no network policy that selects all pods, for both ingress and egress.
 * kube-system is exempt, because it runs the nodes' own components and has no such policy.
 */
async function openNamespaces(api: KubernetesApi): Promise<readonly string[]> {
  const policies = (await list<Listed>(api, "/apis/networking.k8s.io/v1/networkpolicies")).filter(
    ({ spec }) => Object.keys(spec.podSelector ?? {}).length === 0,
  );
  const open: string[] = [];
  for (const namespace of await list<Listed>(api, "/api/v1/namespaces")) {
    const { name } = namespace.metadata;
    const directions = new Set(
      policies.flatMap(({ metadata, spec }) => (metadata.namespace === name && spec.policyTypes) || []),
    );
    if (directions.size === 2 || name === "kube-system" || name.startsWith(VERIFY_PREFIX)) continue;
    if ((await list(api, `/api/v1/namespaces/${name}/pods?limit=1`)).length > 0) open.push(name);
  }
  return open;
}

/**
 * Runs a shell script in a restricted pod, and returns whether the pod succeeded. Throws if the pod doesn't finish in
 * time.
 */
async function succeeds({ api, namespace, image, seconds }: Subject, name: string, script: string): Promise<boolean> {
  const path = `/api/v1/namespaces/${namespace}/pods`;
  const containers = [{ name, image, command: ["/bin/sh", "-c", script], securityContext: RESTRICTED_CONTAINER }];
  await create(api, path, {
    metadata: { name },
    spec: {
      containers,
      serviceAccountName: "probe",
      automountServiceAccountToken: false,
      restartPolicy: "Never",
      securityContext: RESTRICTED_POD,
      tolerations: TOLERATES_CONTROL_PLANES,
    },
  });
  const phase = async () =>
    (await list<Listed>(api, `${path}?fieldSelector=metadata.name=${name}`))[0]?.status.phase ?? "";
  if (await within(seconds, async () => ["Succeeded", "Failed"].includes(await phase())))
    return (await phase()) === "Succeeded";
  throw new Error(`the pod did not run within ${seconds} s; check that nodes can pull its image, or use --image`);
}

/**
 * Checks that the audit event about the temporary namespace reaches CloudWatch. If a SIEM is configured, it also checks
 * that the log forwarders' counters of sent records rise, because the SIEM itself can't be queried.
 */
export async function auditLines(subject: Subject): Promise<Outcome> {
  const { config, namespace, seconds } = subject;
  const group = logGroupName(config, "kubernetes-audit");
  if (!(await awaitLine(subject, group, `{ $.objectRef.name = "${namespace}" }`)))
    return [false, `none in ${group} after ${seconds} s`];
  if (config.logs.siem === undefined) return [true, "in CloudWatch"];
  const before = await sentToSiem(subject);
  const isSent = await within(seconds, async () =>
    (await sentToSiem(subject)).every((count, index) => count > (before[index] ?? 0)),
  );
  return [isSent, `in CloudWatch, ${isSent ? "and" : "but not"} sent to the SIEM`];
}

/**
 * Checks that the gateways have healthy targets, and that their access logs reach CloudWatch. Even an idle gateway
 * writes its access log, because the load balancers' health checks are requests too.
 */
export async function verifyGateways(subject: Subject): Promise<Outcome> {
  const { config, seconds } = subject;
  const gateways = planGateways(config);
  const [isOk, detail] = await checkGateways(config.account.region, gateways);
  if (!isOk) return [false, detail];
  const group = logGroupName(config, "gateway");
  for (const { kind, name } of gateways) {
    if (!(await awaitLine(subject, group, `{ $.gateway = "${name}" }`)))
      return [false, `no request of the ${kind} gateway in ${group} after ${seconds} s`];
  }
  return [true, detail];
}

/**
 * Waits for a matching line in a CloudWatch log group, searching from five minutes ago, and returns whether one
 * arrived.
 */
function awaitLine({ config, seconds }: Subject, group: string, filterPattern: string): Promise<boolean> {
  const client = createClient(CloudWatchLogsClient, config.account, PATIENT);
  const query = { logGroupName: group, filterPattern, startTime: Date.now() - 5 * 60_000 };
  return within(seconds, () =>
    asked("inspect", undefined, "logs:FilterLogEvents", async () => {
      for await (const { events = [] } of paginateFilterLogEvents({ client }, { ...query }))
        if (events.length > 0) return true;
      return false;
    }),
  );
}

/** Returns the number of records that the log forwarder of each control plane node has sent to the SIEM. */
async function sentToSiem({ api, controlPlanes }: Subject): Promise<readonly number[]> {
  const path = `/api/v1/namespaces/${LOG_FORWARDER.namespace}/pods`;
  const pods = await list<Listed>(api, `${path}?labelSelector=app.kubernetes.io/name=${LOG_FORWARDER.name}`);
  return await Promise.all(
    controlPlanes.map(async ({ address }) => {
      const name = pods.find(({ status }) => status.hostIP === address)?.metadata.name;
      const { status, text } = await ask(api, "GET", `${path}/${name}:${FORWARDER_PORT}/proxy/api/v1/metrics`);
      if (status !== 200) return 0;
      const metrics = JSON.parse(text) as { readonly output: { readonly siem?: { readonly proc_records: number } } };
      return metrics.output.siem?.proc_records ?? 0;
    }),
  );
}

/** Creates a Kubernetes object in the collection at an API path. Throws the API server's message if that fails. */
export async function create(api: KubernetesApi, path: string, content: object): Promise<void> {
  const { status, text } = await ask(api, "POST", path, { type: "application/json", content });
  if (status !== 201) throw new Error((JSON.parse(text) as { readonly message: string }).message);
}

/** Polls a condition every second, and returns whether it became true within `seconds`. */
async function within(seconds: number, isSo: () => Promise<boolean>): Promise<boolean> {
  const end = Date.now() + seconds * 1000;
  while (!(await isSo())) {
    if (Date.now() > end) return false;
    await sleep(1000);
  }
  return true;
}
