/** cluster-autoscaler: adds nodes for pods that find no room, and removes nodes that nobody needs. */
import type { StackConfig } from "../../config/schema/schema";
import { podIdentity } from "../iam/pod-identity";
import type { NetworkPlan } from "../network/network";
import { planWorkers } from "../nodes";
import { CLUSTER_AUTOSCALER as ACCOUNT } from "./accounts";
import { CLUSTER_AUTOSCALER, selectImage } from "./pins";
import {
  ON_CONTROL_PLANES,
  RESTRICTED_CONTAINER,
  RESTRICTED_POD,
  replicasOf,
  TOLERATES_CONTROL_PLANES,
  WORKING_NODES,
} from "./placement";
import { type ReleasePlan, tagOf } from "./release";

export function planAutoscaler(config: StackConfig, network: NetworkPlan): ReleasePlan {
  const { env, volumes, volumeMounts } = podIdentity(config, "pod-autoscaler");
  const image = selectImage(CLUSTER_AUTOSCALER.images, config.kubernetes.version);
  const groups = planWorkers(config, network).filter(({ min, max }) => min < max);
  return {
    name: CLUSTER_AUTOSCALER.chart.name,
    namespace: ACCOUNT.namespace,
    after: WORKING_NODES,
    purpose: "number of nodes",
    chart: CLUSTER_AUTOSCALER.chart,
    images: [image],
    values: {
      // Its rights name the lease and the account by this.
      fullnameOverride: ACCOUNT.name,
      rbac: { serviceAccount: { name: ACCOUNT.name } },
      image: { tag: tagOf(image) },
      replicaCount: replicasOf(config),
      // By name: to find groups by their tags, it would have to read all groups of the account.
      autoscalingGroups: groups.map(({ name, min, max }) => ({ name, minSize: min, maxSize: max })),
      extraArgs: {
        v: 2,
        // A pool has a group in each zone, and should grow in all of them.
        "balance-similar-node-groups": true,
        expander: "least-waste",
        // What is in an emptyDir is lost with every eviction, whoever asks for it.
        "skip-nodes-with-local-storage": false,
      },
      extraEnv: Object.fromEntries(env.map(({ name, value }) => [name, value])),
      extraVolumes: volumes,
      extraVolumeMounts: volumeMounts,
      nodeSelector: ON_CONTROL_PLANES,
      tolerations: TOLERATES_CONTROL_PLANES,
      securityContext: RESTRICTED_POD,
      containerSecurityContext: RESTRICTED_CONTAINER,
      resources: { requests: { cpu: "50m", memory: "256Mi" }, limits: { memory: "1Gi" } },
    },
  };
}
