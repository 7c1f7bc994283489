/**
 * Builds the arguments that expose the metrics of the components in `applications.scraper.components` beyond loopback.
 */
import { findPort } from "../network/ports";
import type { Arguments } from "./arguments";
import type { ClusterPlan, ControlPlaneMachinePlan } from "./plan";

/**
 * Returns the argument that gives etcd a metrics listener, if etcd is scraped. The listener serves only metrics and
 * health checks, without authentication. With HTTPS it would require a client certificate from etcd's CA, and such a
 * certificate can also read and write all data.
 */
export function planEtcdListener({ scrapedComponents }: ClusterPlan, { address }: ControlPlaneMachinePlan): Arguments {
  if (!scrapedComponents?.includes("etcd")) return {};
  return { "listen-metrics-urls": `http://${address}:${findPort("etcd-metrics")}` };
}

/**
 * Returns the `extraArgs` that make a scraped controller manager or scheduler listen on all addresses. The node's
 * address alone wouldn't work, because these components bind to one address, and Talos probes them on localhost.
 */
export function planBindAddress(
  { scrapedComponents }: ClusterPlan,
  component: "kube-controller-manager" | "kube-scheduler",
): { readonly extraArgs?: Arguments } {
  return scrapedComponents?.includes(component) ? { extraArgs: { "bind-address": "0.0.0.0" } } : {};
}
