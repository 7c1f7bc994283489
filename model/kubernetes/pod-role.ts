/** Plans the ConfigMaps from which the API server gives the pods of a service account their IAM role. */

import type { StackConfig } from "../../config/schema/schema";
import { getPhysicalName } from "../names";
import { AWS_ROLE_CONFIG_MAP_LABEL } from "./admission";
import { type KubernetesObject, MANAGED_BY_PALISADE_LABEL } from "./object";

/** The IAM role of a service account's pods, and their AWS region. */
export interface PodRoleSettings {
  readonly serviceAccount: string;
  readonly roleArn: string;
  readonly region: string;
}

/** Returns the prefix that the name of a `PodRole` gets in the name of its IAM role. */
export function getPodRolePrefix(config: StackConfig): string {
  return `${getPhysicalName(config)}-pod-`;
}

/** Builds the ConfigMap that the admission policy `pods-get-their-aws-role` finds by its label. */
export function buildPodRoleConfigMap(name: string, namespace: string, data: PodRoleSettings): KubernetesObject {
  const labels = { ...MANAGED_BY_PALISADE_LABEL, ...AWS_ROLE_CONFIG_MAP_LABEL };
  return { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace, labels }, data };
}
