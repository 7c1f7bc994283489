/**
 * Plans the log forwarder, Fluent Bit, which sends each node's logs to CloudWatch and the SIEM. It reads the log files
 * that Talos keeps, and stores its offset in each file. Talos can also send logs to a port, but it then loses a line
 * whenever the listener restarts.
 *
 * The forwarder is planned as plain objects instead of a chart, so that the policies can see where the audit log goes.
 */

import { createHash } from "node:crypto";
import { stringify } from "yaml";
import { OFF } from "../../config/schema/change";
import { protection } from "../../config/schema/effects";
import type { StackConfig } from "../../config/schema/schema";
import { ALERTS, type LogGroupKey, logGroupName } from "../arns";
import { defined } from "../defined";
import { podIdentity } from "../iam/pod-identity";
import { type KubernetesObject, type ObjectGroup, OURS } from "../kubernetes/object";
import { ALERT_RULES } from "../monitoring/log-alarms";
import { physicalName } from "../names";
import { chooseImageName } from "../registries";
import { LOG_FORWARDER, WORKER_LOG_FORWARDER } from "./accounts";
import { type AddOn, AGENT, type Requests } from "./add-on";
import { CONTROL_PLANE, ON_CONTROL_PLANES, RESTRICTED_CONTAINER, WORKING_NODES } from "./placement";

const REQUESTS: Requests = { cpu: "20m", memory: "64Mi" };

export const FLUENT_BIT = {
  name: "logs",
  image: "ghcr.io/fluent/fluent-bit:5.1.1@sha256:a941bdd5ca552b2c6597fc7b3bccf2e61d30873939bab5700963de0e94ac6169",
  workloads: [
    { ...AGENT, ...LOG_FORWARDER, nodes: "control-plane", containers: [{ defaults: REQUESTS }] },
    { ...AGENT, ...WORKER_LOG_FORWARDER, nodes: "workers", containers: [{ defaults: REQUESTS }] },
  ],
  onChange: { enabled: [protection("stops sending node and audit logs", OFF)] },
} as const satisfies AddOn;

/** The port of Fluent Bit's HTTP server, from which the `verify` command reads the forwarder's counters. */
export const FORWARDER_PORT = 2020;
/** The folder with the forwarder's file offsets and unsent lines. It is on the node, so that they outlive the pod. */
const STATE = "/var/lib/log-forwarder";
const SETTINGS = "/etc/log-forwarder";
// biome-ignore lint/suspicious/noTemplateCurlyInString: a variable of Fluent Bit.
const NODE = "${NODE_NAME}";

/**
 * The settings with which an output retries a destination that is down. Once 1 GB of lines is waiting, the oldest lines
 * are dropped.
 */
const PATIENT = { retry_limit: "no_limits", "storage.total_limit_size": "1G" } as const;

const NOT_CONTROL_PLANE = { matchExpressions: [{ key: CONTROL_PLANE, operator: "DoesNotExist" }] };

/**
 * The two DaemonSets of the log forwarder, one for control plane nodes and one for workers. Workers have their own
 * service account and IAM role, because root on a node can read the tokens of its pods. Each node must run exactly one
 * of the two, because they use the same state folder.
 */
const FORWARDERS = [
  { account: LOG_FORWARDER, role: "pod-logs", hasAuditLog: true, placement: { nodeSelector: ON_CONTROL_PLANES } },
  {
    account: WORKER_LOG_FORWARDER,
    role: "pod-log-forwarder-worker",
    hasAuditLog: false,
    placement: {
      affinity: {
        nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [NOT_CONTROL_PLANE] } },
      },
    },
  },
] as const;
type Forwarder = (typeof FORWARDERS)[number];

/** Plans the service accounts, ConfigMaps and DaemonSets of the log forwarder. */
export function logForwarder(config: StackConfig): ObjectGroup {
  const objects = FORWARDERS.flatMap((one) => listObjects(config, one));
  return { name: FLUENT_BIT.name, after: WORKING_NODES, objects };
}

function listObjects(config: StackConfig, forwarder: Forwarder): readonly KubernetesObject[] {
  const metadata = { ...forwarder.account, labels: OURS };
  const labels = { "app.kubernetes.io/name": metadata.name };
  const data = {
    "fluent-bit.yaml": stringify(settings(config, forwarder), { lineWidth: 0 }),
    ...defined({ "siem.pem": config.logs.siem?.certificates }),
  };
  // The pods are annotated with a digest of their settings, so that a change of the settings restarts them.
  const annotations = {
    "palisade/settings": createHash("sha256").update(JSON.stringify(data)).digest("hex").slice(0, 16),
  };
  const template = { metadata: { labels, annotations }, spec: pod(config, forwarder) };
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata, automountServiceAccountToken: false },
    { apiVersion: "v1", kind: "ConfigMap", metadata, data },
    { apiVersion: "apps/v1", kind: "DaemonSet", metadata, spec: { selector: { matchLabels: labels }, template } },
  ];
}

function pod(config: StackConfig, { account, role, placement }: Forwarder): object {
  const { env, volumes, volumeMounts } = podIdentity(config, role);
  return {
    ...placement,
    serviceAccountName: account.name,
    automountServiceAccountToken: false,
    priorityClassName: "system-node-critical",
    tolerations: [{ operator: "Exists" }],
    // Fluent Bit runs as root, because Talos' log files belong to root. The audit log belongs to the API server's user
    // alone.
    securityContext: { runAsUser: 0, seccompProfile: { type: "RuntimeDefault" } },
    containers: [
      {
        name: "fluent-bit",
        image: chooseImageName(config, FLUENT_BIT.image),
        command: ["/fluent-bit/bin/fluent-bit", `--config=${SETTINGS}/fluent-bit.yaml`],
        env: [...env, { name: "NODE_NAME", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }],
        securityContext: { ...RESTRICTED_CONTAINER, capabilities: { drop: ["ALL"], add: ["DAC_OVERRIDE"] } },
        resources: { requests: REQUESTS, limits: { memory: "512Mi" } },
        livenessProbe: { httpGet: { path: "/", port: FORWARDER_PORT } },
        volumeMounts: [
          ...volumeMounts,
          { name: "logs", mountPath: "/var/log", readOnly: true },
          { name: "state", mountPath: STATE },
          { name: "settings", mountPath: SETTINGS, readOnly: true },
        ],
      },
    ],
    volumes: [
      ...volumes,
      { name: "logs", hostPath: { path: "/var/log" } },
      { name: "state", hostPath: { path: STATE, type: "DirectoryOrCreate" } },
      { name: "settings", configMap: { name: account.name } },
    ],
  };
}

/** Returns the content of fluent-bit.yaml for one of the two DaemonSets. */
function settings(config: StackConfig, { hasAuditLog }: Forwarder): object {
  const ofPods = (name: string, tag = `node.${name}`) =>
    tail(name, `/var/log/pods/kube-system_${name}-*/${name}/*.log`, { tag, "multiline.parser": "cri" });
  const onWorkers = (plugin: object): readonly object[] => (hasAuditLog ? [] : [plugin]);
  return {
    service: {
      flush: 2,
      "scheduler.cap": 30,
      "storage.path": `${STATE}/unsent`,
      "storage.max_chunks_up": 64,
      http_server: true,
      http_port: FORWARDER_PORT,
    },
    parsers: [{ name: "json", format: "json" }],
    pipeline: {
      // The path patterns match rotated files too, because a file may be rotated while the forwarder is down.
      inputs: [
        ...(hasAuditLog ? [tail("audit", "/var/log/audit/kube/*.log", { parser: "json" })] : []),
        tail("talos", "/var/log/*.log,/var/log/*.log.1", {
          tag: "node.talos.<service>",
          tag_regex: "(?<service>[^/]+)\\.log",
        }),
        ofPods("falco"),
        ofPods("kube-bench"),
        // The gateway's log has a tag outside node.*, so that a flood of requests can't push security events out of the
        // SIEM's buffer.
        ...onWorkers(ofPods("cilium-envoy", "gateway")),
      ],
      filters: [
        // This filter parses the gateway's access log. Envoy's own messages aren't JSON, and pass unchanged.
        ...onWorkers({ name: "parser", match: "gateway", key_name: "log", parser: "json" }),
        { name: "record_modifier", match: "node.*", record: [`cluster ${physicalName(config)}`, `node ${NODE}`] },
        ...ALERTS.map((key) => ({
          name: "rewrite_tag",
          match_regex: ALERT_RULES[key].source.source,
          rule: `$log ${ALERT_RULES[key].line.source} ${key} true`,
          "emitter_storage.type": "filesystem",
        })),
      ],
      outputs: [
        // The audit log has its own log group, so that an alarm can detect when its lines stop arriving.
        ...(hasAuditLog ? [cloudWatch(config, "^node.audit$", "kubernetes-audit")] : []),
        cloudWatch(config, "^node.(?!audit$).+", "nodes"),
        ...onWorkers(cloudWatch(config, "^gateway$", "gateway")),
        ...ALERTS.map((key) => cloudWatch(config, `^${key}$`, key)),
        ...siem(config),
      ],
    },
  };
}

function tail(name: string, path: string, more: object): object {
  return {
    name: "tail",
    tag: `node.${name}`,
    path,
    path_key: "file",
    db: `${STATE}/${name}.db`,
    read_from_head: true,
    refresh_interval: 5,
    // The buffer allows long lines, because the API server accepts requests of 3 MB, and the audit log contains some
    // requests together with their responses.
    buffer_max_size: "8M",
    skip_long_lines: true,
    "storage.type": "filesystem",
    ...more,
  };
}

function cloudWatch(config: StackConfig, tags: string, group: LogGroupKey): object {
  const { region } = config.account;
  return {
    name: "cloudwatch_logs",
    alias: group,
    match_regex: tags,
    region,
    endpoint: `https://logs.${region}.amazonaws.com`,
    log_group_name: logGroupName(config, group),
    log_stream_prefix: `${NODE}/`,
    ...PATIENT,
  };
}

/** Returns the Fluent Bit output for the SIEM, or an empty list if the stack file has no SIEM. */
function siem({ logs: { siem: collector } }: StackConfig): readonly object[] {
  if (collector === undefined) return [];
  const { hostname, port } = new URL(collector.endpoint);
  return [
    {
      name: "tcp",
      alias: "siem",
      match: "node.*",
      host: hostname,
      port: Number(port),
      format: "json_lines",
      json_date_format: "iso8601",
      tls: true,
      "tls.verify": true,
      "tls.verify_hostname": true,
      ...(collector.certificates === undefined ? {} : { "tls.ca_file": `${SETTINGS}/siem.pem` }),
      ...PATIENT,
    },
  ];
}
