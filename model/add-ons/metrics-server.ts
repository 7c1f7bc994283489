/** metrics-server: provides data for `kubectl top` and for pod autoscaling. */
import type { StackConfig } from "../../config/schema/schema";
import { METRICS_SERVER } from "./pins";
import { ON_CONTROL_PLANES, replicasOf, TOLERATES_CONTROL_PLANES, WORKING_NODES } from "./placement";
import { type ReleasePlan, tagOf } from "./release";

export function planMetricsServer(config: StackConfig): ReleasePlan {
  return {
    name: "metrics-server",
    namespace: "kube-system",
    after: WORKING_NODES,
    purpose: "usage of nodes and pods",
    chart: METRICS_SERVER.chart,
    images: [METRICS_SERVER.image],
    values: {
      image: { tag: tagOf(METRICS_SERVER.image) },
      replicas: replicasOf(config),
      // On the pod network, because the kubelet uses its port on the host's. Its packets leave a control plane with
      // that node's address, which kubelets accept.
      nodeSelector: ON_CONTROL_PLANES,
      tolerations: TOLERATES_CONTROL_PLANES,
      topologySpreadConstraints: [
        {
          maxSkew: 1,
          topologyKey: "kubernetes.io/hostname",
          whenUnsatisfiable: "ScheduleAnyway",
          labelSelector: { matchLabels: { "app.kubernetes.io/name": "metrics-server" } },
        },
      ],
      resources: { requests: { cpu: "100m", memory: "200Mi" }, limits: { memory: "512Mi" } },
    },
  };
}
