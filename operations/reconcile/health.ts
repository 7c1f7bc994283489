/**
 * Runs the health check whose metrics feed the alarms in model/monitoring/health.ts. Because the check runs every
 * minute, it also reconciles bootstrap tokens, CSRs, CA bundles and Talos' bootstrap manifests.
 */

import type { ClusterStatus, ClusterTarget } from "../../model/control-plane/cluster-target";
import { defined } from "../../model/defined";
import {
  HAS_VOLUMES,
  HEALTH_ALARMS,
  HEALTH_NAMESPACE,
  type HealthMetric,
  type Reading,
} from "../../model/monitoring/health";
import { readCertificates } from "../certificates/expiries";
import { listAddOnOutages } from "../kubernetes/add-ons";
import { type NodeSurvey, surveyNodes } from "../kubernetes/agents";
import type { KubernetesApi } from "../kubernetes/api";
import { listStaleControllers } from "../kubernetes/controllers";
import { listWaitingKubelets } from "../kubernetes/waiting-kubelets";
import type { LogEntry } from "../log";
import { countProblems, deriveReadings, type Readings } from "../readings";
import { messageOf } from "../step-error";
import { measureEtcdVolume } from "../talos/etcd-volume";
import { isFull } from "../talos/machine-service";
import { updateBootstrapManifests } from "./bootstrap-manifests";
import { clusterStatusOf } from "./cluster-status";
import { readQuota } from "./etcd-quota";
import { isHealthy } from "./healing-decision";
import { reconcileIdentities } from "./identities";
import { observeKeys } from "./key-rotation";
import type { NodeObservation, Observation } from "./observation";
import { observeReadiness } from "./readiness";
import { type Dependencies, Session } from "./session";
import { describeEtcdAlarms, stuck } from "./stuck";

/** The time that a new instance gets to boot and join etcd before the metrics count it. */
const JOINING_MILLISECONDS = 10 * 60_000;

/** The result of one health check. A field is absent if its data couldn't be read. */
export interface Health {
  readonly status?: ClusterStatus;
  readonly nodes?: NodeSurvey;
  readonly addOnOutages?: readonly string[];
  /** The value and description of each check. Unlike `metrics`, the readings include the problems of a new cluster. */
  readonly readings?: Readings;
  readonly metrics: Readonly<Partial<Record<HealthMetric, number>>>;
  readonly errors: readonly string[];
}

/**
 * Checks the health of the control plane, nodes, add-ons and certificates. Failed checks are listed in `errors` instead
 * of causing a rejection, because Lambda would retry the event although the next one comes in a minute.
 */
export async function checkHealth(target: ClusterTarget, dependencies: Dependencies): Promise<Health> {
  const errors: string[] = [];
  const attempt = <T>(what: string, work: Promise<T>): Promise<T | undefined> =>
    work.catch((error: unknown) => void errors.push(`${what}: ${messageOf(error)}`));
  const session = await attempt("configuration", Session.open(target, dependencies));
  const seen = session && (await attempt("control plane", observeReadiness(session)));
  if (session === undefined || seen === undefined) return { metrics: { FailedChecks: errors.length }, errors };

  const { now } = seen;
  const server = seen.nodes.find(({ apiRelease }) => apiRelease !== undefined);
  const ask = async <T>(what: string, work: (api: KubernetesApi) => Promise<T>): Promise<T | undefined> =>
    server && (await attempt(what, session.kubernetes(server.target.address).then(work)));
  const measure = (what: string, work: (session: Session, node: NodeObservation) => Promise<number | undefined>) =>
    Promise.all(seen.nodes.map((node) => attempt(`${what} of ${node.target.identity}`, work(session, node))));
  const [, outdated, nodes, addOnOutages, controllers, certificates, kubelets, quotas, disks, volumes] =
    await Promise.all([
      ask("identities", (api) => reconcileIdentities(session, api)),
      attempt("bootstrap manifests", updateBootstrapManifests(session, seen)),
      ask("nodes", (api) => surveyNodes(api, now, target.withoutFalco, target.withoutLogForwarder)),
      ask("add-ons", (api) => listAddOnOutages(api, now)),
      ask("controllers", (api) => listStaleControllers(api, now)),
      ask("certificates", (api) => readCertificates(api, session.authorityCertificates, now)),
      ask("CSRs", (api) => listWaitingKubelets(api, now)),
      measure("etcd quota", readQuotaPercent),
      measure("disk", readDiskPercent),
      target.backupFunction === undefined ? undefined : attempt("volumes", dependencies.cloud.claimedVolumes()),
    ]);
  if (outdated !== undefined) errors.push(`bootstrap manifests: ${outdated.message}; ${outdated.next}`);
  const etcdAlarms = seen.nodes.some(({ etcd }) => etcd !== undefined) ? describeEtcdAlarms(seen) : undefined;
  const readings: Readings = {
    ...deriveReadings(nodes, addOnOutages, findHighest(quotas)),
    ...defined({
      StaleControllers: countProblems(controllers, "controller manager and scheduler have leaders"),
      EtcdAlarms: countProblems(etcdAlarms, "none"),
      DiskUsedPercent: describeDisks(seen.nodes, disks),
      ExpiringCertificates: certificates,
      WaitingKubelets: countProblems(kubelets, "no kubelet waits for a certificate"),
    }),
  };
  const metrics: Partial<Record<HealthMetric, number>> = {
    ...computeControlPlaneMetrics(seen),
    FailedChecks: errors.length,
    ...(volumes && { [HAS_VOLUMES]: Number(volumes.length > 0) }),
  };
  for (const { metric, sparesNewCluster } of HEALTH_ALARMS) {
    const reading = readings[metric];
    if (reading !== undefined) metrics[metric] = sparesNewCluster && nodes?.isNewCluster ? 0 : reading.value;
  }
  const { rotation } = await observeKeys(session);
  const status = { ...clusterStatusOf(seen, stuck(seen)), ...defined({ rotation }) };
  return { status, ...defined({ nodes, addOnOutages }), readings, metrics, errors };
}

/** Computes the metrics of etcd's voters and the API servers. Instances that are still joining aren't counted. */
function computeControlPlaneMetrics(observation: Observation): Partial<Record<HealthMetric, number>> {
  const { nodes, now } = observation;
  const due = nodes.filter(
    ({ instance }) => instance === undefined || now.getTime() - instance.launched.getTime() > JOINING_MILLISECONDS,
  );
  const voters = due.filter((node) => isHealthy(node, observation));
  const hasReadyApiServer = nodes.some(({ apiRelease }) => apiRelease !== undefined);
  return {
    MissingVoters: due.length - voters.length,
    ApiDown: Number(!hasReadyApiServer && due.length > 0),
    UnreadyApiServers: voters.filter(({ apiRelease }) => apiRelease === undefined).length,
  };
}

function findHighest(values: readonly (number | undefined)[]): number | undefined {
  const known = values.filter((value) => value !== undefined);
  return known.length === 0 ? undefined : Math.max(...known);
}

function describeDisks(
  nodes: readonly NodeObservation[],
  percents: readonly (number | undefined)[],
): Reading | undefined {
  const value = findHighest(percents);
  const each = nodes.flatMap(({ target }, at) =>
    percents[at] === undefined ? [] : `${target.identity} ${percents[at]}%`,
  );
  return value === undefined ? undefined : { value, detail: `${each.join(", ")} used` };
}

/**
 * Returns the used percentage of the disk that holds a node's etcd data. The disk is measured even if etcd isn't
 * running, because a full disk stops etcd.
 */
async function readDiskPercent(
  session: Session,
  { target, talosRelease }: NodeObservation,
): Promise<number | undefined> {
  if (talosRelease === undefined) return undefined;
  return measureEtcdVolume(await session.withTalos(target.address, (talos) => talos.mounts()));
}

async function readQuotaPercent(session: Session, { target, etcd }: NodeObservation): Promise<number | undefined> {
  if (etcd === undefined) return undefined;
  if (isFull(etcd)) return 100;
  const quota = await readQuota(session, target.address);
  return Math.floor((100 * Number(etcd.dbSize)) / quota);
}

/**
 * Formats a health check's metrics as a log entry in CloudWatch's embedded metric format, which needs neither an IAM
 * permission nor a VPC endpoint.
 */
export function formatMetrics(
  environment: string,
  { metrics, readings = {}, nodes, addOnOutages, errors }: Health,
  time: Date,
): LogEntry {
  const Metrics = Object.keys(metrics).map((Name) => ({ Name }));
  return {
    step: "health",
    what: "checked",
    _aws: {
      Timestamp: time.getTime(),
      CloudWatchMetrics: [{ Namespace: HEALTH_NAMESPACE, Dimensions: [["Environment"]], Metrics }],
    },
    Environment: environment,
    ...metrics,
    missingAgents: nodes?.missingAgents.slice(0, 50),
    addOnOutages,
    problems: HEALTH_ALARMS.flatMap(({ metric, threshold }) => {
      const reading = readings[metric];
      return reading !== undefined && reading.value >= threshold ? `${metric}: ${reading.detail}` : [];
    }),
    errors,
  };
}
