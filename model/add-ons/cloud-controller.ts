/** The AWS cloud controller: gives nodes their provider ID, addresses and zone, and deletes nodes whose instance is gone. */
import type { StackConfig } from "../../config/schema/schema";
import { CLOUD_CONTROLLER, selectImage } from "./pins";
import { API_ON_LOOPBACK, FROM_THE_START, ON_CONTROL_PLANES, RESTRICTED_CONTAINER, RESTRICTED_POD } from "./placement";
import { type ReleasePlan, tagOf } from "./release";

/**
 * What the node controllers use. The chart's own list allows everything on nodes, and tokens for all service accounts,
 * with which its pods could act as anyone.
 */
const RIGHTS = [
  rights("", ["nodes"], ["get", "list", "watch", "update", "patch", "delete"]),
  rights("", ["nodes/status"], ["patch"]),
  rights("", ["events"], ["create", "patch", "update"]),
  rights("coordination.k8s.io", ["leases"], ["create", "get", "update"]),
  rights("authentication.k8s.io", ["tokenreviews"], ["create"]),
  rights("authorization.k8s.io", ["subjectaccessreviews"], ["create"]),
];

function rights(group: string, resources: readonly string[], verbs: readonly string[]) {
  return { apiGroups: [group], resources, verbs };
}

export function planCloudController({ kubernetes }: StackConfig): ReleasePlan {
  const image = selectImage(CLOUD_CONTROLLER.images, kubernetes.version);
  return {
    name: "aws-cloud-controller-manager",
    namespace: "kube-system",
    after: [],
    purpose: "nodes' zones and provider IDs",
    chart: CLOUD_CONTROLLER.chart,
    images: [image],
    values: {
      image: { tag: tagOf(image) },
      args: [
        "--v=2",
        "--cloud-provider=aws",
        // Cilium carries pod traffic, so the VPC needs no routes for it.
        "--configure-cloud-routes=false",
        // Load balancers for services would need AWS permissions that control planes don't have.
        "--controllers=*,-service-lb-controller",
        "--bind-address=127.0.0.1",
      ],
      // The instance metadata service doesn't answer from one hop away.
      hostNetworking: true,
      env: API_ON_LOOPBACK,
      nodeSelector: ON_CONTROL_PLANES,
      tolerations: FROM_THE_START,
      clusterRoleRules: RIGHTS,
      podSecurityContext: RESTRICTED_POD,
      securityContext: RESTRICTED_CONTAINER,
      resources: { requests: { cpu: "50m", memory: "64Mi" }, limits: { memory: "256Mi" } },
    },
  };
}
