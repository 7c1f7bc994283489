/** Cilium: the pod network, and services without kube-proxy. */
import type { StackConfig } from "../../config/schema/schema";
import { GATEWAY_NODES, planApplications } from "../applications";
import { podSecurityLabels } from "../kubernetes/namespace";
import { KUBE_PRISM_PORT } from "../machine/network";
import { findPort, isScraped } from "../network/ports";
import { CILIUM, GATEWAY_API } from "./pins";
import { ON_CONTROL_PLANES, replicasOf } from "./placement";
import type { ReleasePlan } from "./release";

/** MTU of KubeSpan's interface (KubeSpanLinkMTU in Talos). Cilium would use the network card's. */
const KUBE_SPAN_MTU = 1420;

/** The chart's own lists without SYS_MODULE: Talos loads no modules for pods, and refuses a container that asks for that right. */
const CAPABILITIES = {
  ciliumAgent: [
    "CHOWN",
    "KILL",
    "NET_ADMIN",
    "NET_RAW",
    "IPC_LOCK",
    "SYS_ADMIN",
    "SYS_RESOURCE",
    "DAC_OVERRIDE",
    "FOWNER",
    "SETGID",
    "SETUID",
    "SYSLOG",
  ],
  cleanCiliumState: ["NET_ADMIN", "SYS_ADMIN", "SYS_RESOURCE"],
} as const;

/** Envoy listens on the nodes of one pool, at the port that their load balancer leads to. */
const GATEWAY = {
  enabled: true,
  // The client's address comes with it. The load balancer's own is that of the packets.
  enableProxyProtocol: true,
  enableAlpn: true,
  gatewayClass: { create: "true" },
  hostNetwork: { enabled: true, nodes: { matchLabels: GATEWAY_NODES } },
} as const;

export function planCilium(config: StackConfig): ReleasePlan {
  const { kubeSpan, wireGuard } = config.encryption;
  const hasMetrics = isScraped(config, "cilium");
  return {
    name: "cilium",
    namespace: "kube-system",
    after: [GATEWAY_API.chart.name],
    purpose: "pod network",
    chart: CILIUM.chart,
    images: [CILIUM.agent, CILIUM.operator, CILIUM.envoy],
    values: {
      image: { override: CILIUM.agent },
      // Kubernetes gives each node its part of the pod network, which Talos' host firewall knows.
      ipam: { mode: "kubernetes" },
      kubeProxyReplacement: true,
      k8sServiceHost: "localhost",
      k8sServicePort: KUBE_PRISM_PORT,
      routingMode: "tunnel",
      tunnelProtocol: "vxlan",
      tunnelPort: findPort("vxlan"),
      ...(kubeSpan ? { MTU: KUBE_SPAN_MTU } : {}),
      ...(wireGuard ? { encryption: { enabled: true, type: "wireguard" } } : {}),
      // Talos has mounted it already, and a pod isn't allowed to.
      cgroup: { autoMount: { enabled: false }, hostRoot: "/sys/fs/cgroup" },
      securityContext: { capabilities: CAPABILITIES },
      ...(planApplications(config) === undefined ? {} : { gatewayAPI: GATEWAY }),
      // It changes systemd files, which Talos doesn't have, and needs access to the host's processes for that.
      sysctlfix: { enabled: false },
      // Flows are read on each node's own socket. A listener for a relay would need certificates, which the chart
      // creates anew at every upgrade.
      hubble: { enabled: true, listenAddress: "", tls: { enabled: false } },
      // Only for policies that inspect TLS, and none are planned. For them, the operator would read every secret in the cluster.
      tls: { secretSync: { enabled: false } },
      // No pod belongs there.
      secretsNamespaceLabels: podSecurityLabels("restricted"),
      // Envoy faces the clients, and doesn't use the Kubernetes API.
      serviceAccounts: { envoy: { automount: false } },
      ...(hasMetrics ? { prometheus: { enabled: true, port: findPort("cilium-metrics") } } : {}),
      // Otherwise a changed setting has no effect until somebody restarts the pods.
      rollOutCiliumPods: true,
      resources: { requests: { cpu: "100m", memory: "384Mi" } },
      operator: {
        image: { override: CILIUM.operator },
        replicas: replicasOf(config),
        rollOutPods: true,
        nodeSelector: ON_CONTROL_PLANES,
        prometheus: hasMetrics ? { enabled: true, port: findPort("cilium-operator-metrics") } : { enabled: false },
        resources: { requests: { cpu: "50m", memory: "128Mi" }, limits: { memory: "512Mi" } },
      },
      envoy: {
        image: { override: CILIUM.envoy },
        rollOutPods: true,
        // The chart's 2 could stop both nodes of a gateway at once.
        updateStrategy: { rollingUpdate: { maxUnavailable: 1 } },
        prometheus: { enabled: false },
        resources: { requests: { cpu: "50m", memory: "64Mi" } },
      },
    },
  };
}
