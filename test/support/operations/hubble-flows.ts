/** SIMULATED: dropped packets, with the fields and labels of Cilium's flow.proto. The lab reads real ones. */
import type { HubbleEndpoint, HubbleFlow } from "../../../operations/diagnose/dropped-flows";

export function buildPodEndpoint(namespace: string, name: string, labels = [`app=${name}`]): HubbleEndpoint {
  const added = [
    `io.cilium.k8s.namespace.labels.kubernetes.io/metadata.name=${namespace}`,
    "io.cilium.k8s.policy.cluster=default",
    "io.cilium.k8s.policy.serviceaccount=default",
    `io.kubernetes.pod.namespace=${namespace}`,
  ];
  return { namespace, pod_name: `${name}-0`, labels: [...labels, ...added].map((label) => `k8s:${label}`) };
}

export const buildReservedEndpoint = (...names: string[]): HubbleEndpoint => ({
  labels: names.map((name) => `reserved:${name}`),
});

export function buildDrop(
  destination: HubbleEndpoint,
  address: string,
  port: number,
  more: HubbleFlow = {},
): HubbleFlow {
  return {
    time: "2027-01-04T09:30:12.123456789Z",
    IP: { source: "10.244.1.7", destination: address, ipVersion: "IPv4" },
    l4: { TCP: { destination_port: port, flags: { SYN: true } } },
    source: buildPodEndpoint("shop", "web"),
    destination,
    traffic_direction: "EGRESS",
    drop_reason_desc: "POLICY_DENIED",
    ...more,
  };
}
