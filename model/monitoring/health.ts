/** The metrics that the reconcile function publishes every minute, and the alarm on each. */

export const HEALTH_NAMESPACE = "Palisade";
export const ETCD_ALARM_PERCENT = 70;
export const ETCD_QUOTA_ARGUMENT = "quota-backend-bytes";

export type HealthMetric =
  | "MissingVoters"
  | "ApiDown"
  | "BlockedDrains"
  | "EtcdQuotaPercent"
  | "NodesWithoutAgent"
  | "BrokenAddOns"
  | "FailedChecks";

export interface HealthAlarm {
  /** The deploy role may manage alarms that begin with "alert-". */
  readonly key: `alert-${string}`;
  readonly metric: HealthMetric;
  /** The lowest value that breaches. */
  readonly threshold: number;
  readonly text: string;
  readonly runbook: string;
}

export const BLOCKED_DRAIN_MINUTES = 30;
export const FULL_ETCD_RUNBOOK = "docs/runbooks/full-etcd.md";
export const REFRESH_RUNBOOK = "docs/guides/monitoring.md#a-failed-instance-refresh";

export const HEALTH_ALARMS: readonly HealthAlarm[] = [
  {
    key: "alert-voters",
    metric: "MissingVoters",
    threshold: 1,
    text: "etcd has fewer voting members than planned",
    runbook: "docs/runbooks/lost-node.md",
  },
  {
    key: "alert-api",
    metric: "ApiDown",
    threshold: 1,
    text: "No Kubernetes API server is ready",
    runbook: "docs/runbooks/lost-quorum.md",
  },
  {
    key: "alert-etcd-quota",
    metric: "EtcdQuotaPercent",
    threshold: ETCD_ALARM_PERCENT,
    text: "etcd has reached 70% of its quota, or rejects writes",
    runbook: FULL_ETCD_RUNBOOK,
  },
  {
    key: "alert-node-agents",
    metric: "NodesWithoutAgent",
    threshold: 1,
    text: "A node has no ready log forwarder or Falco pod",
    runbook: "docs/guides/monitoring.md#a-node-without-an-agent",
  },
  {
    key: "alert-add-ons",
    metric: "BrokenAddOns",
    threshold: 1,
    text: "An add-on has no ready pod, or the gateway's certificate is not issued or not renewed",
    runbook: "docs/guides/monitoring.md#a-broken-add-on",
  },
  {
    key: "alert-drain",
    metric: "BlockedDrains",
    threshold: 1,
    text: "A terminating worker cannot be drained. Worker upgrades have stopped, and AWS holds the node for 48 hours at most",
    runbook: "docs/guides/upgrades.md#a-blocked-drain",
  },
  {
    key: "alert-reconcile",
    metric: "FailedChecks",
    threshold: 1,
    text: "The reconcile function is silent or cannot check the cluster, so other alarms may not fire",
    runbook: "docs/guides/monitoring.md#no-health-data",
  },
];
