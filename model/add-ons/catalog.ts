/** Lists every add-on, whether or not a stack file installs it. */

import { CLUSTER_DNS } from "../kubernetes/cluster-dns";
import type { AddOn, Workload } from "./add-on";
import { CLUSTER_AUTOSCALER } from "./autoscaler";
import { CERT_MANAGER } from "./cert-manager";
import { CERTIFICATE_APPROVER } from "./certificate-approver";
import { CILIUM } from "./cilium";
import { CLOUD_CONTROLLER } from "./cloud-controller";
import { FALCO } from "./falco";
import { FLUX } from "./flux";
import { GATEWAY_API } from "./gateway-api";
import { KUBE_BENCH } from "./kube-bench";
import { FLUENT_BIT } from "./log-forwarder";
import { METRICS_SERVER } from "./metrics-server";
import type { Chart } from "./release";
import { SNAPSHOT_CONTROLLER } from "./snapshot-controller";
import { VOLUME_DRIVER } from "./volumes";

/**
 * All add-ons, each after those that it depends on, so that the first one that isn't ready is the likely cause of a
 * failure.
 */
export const ADD_ONS: readonly AddOn[] = [
  GATEWAY_API,
  CLOUD_CONTROLLER,
  CERTIFICATE_APPROVER,
  CILIUM,
  CLUSTER_DNS,
  FLUENT_BIT,
  FALCO,
  KUBE_BENCH,
  METRICS_SERVER,
  SNAPSHOT_CONTROLLER,
  VOLUME_DRIVER,
  CLUSTER_AUTOSCALER,
  CERT_MANAGER,
  FLUX,
];

/** The pinned Helm charts of all add-ons. */
export const CHARTS: readonly Chart[] = ADD_ONS.flatMap(({ chart }) => chart ?? []);

/** A workload together with the name of the add-on that runs it. */
export interface AddOnWorkload extends Workload {
  readonly addOn: string;
}

export const ADD_ON_WORKLOADS: readonly AddOnWorkload[] = ADD_ONS.flatMap(({ name, workloads = [] }) =>
  workloads.map((workload) => ({ ...workload, addOn: name })),
);

export function getAddOn(name: string): AddOn {
  const addOn = ADD_ONS.find((one) => one.name === name);
  if (addOn === undefined) throw new Error(`the add-on ${name} is missing from ADD_ONS`);
  return addOn;
}
