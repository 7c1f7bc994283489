/** Plans the admission policy that keeps a namespace with `podSecurity: baseline` away from other teams' data. */
import { buildPodAdmissionPolicy } from "./admission";
import { type KubernetesObject, MANAGED_BY_PALISADE_LABEL } from "./object";

/** The volume types that the Pod Security level "restricted" allows. */
const VOLUME_TYPES = [
  "configMap",
  "csi",
  "downwardAPI",
  "emptyDir",
  "ephemeral",
  "image",
  "persistentVolumeClaim",
  "projected",
  "secret",
];
const BASELINE_NAMESPACE_LABELS = { ...MANAGED_BY_PALISADE_LABEL, "pod-security.kubernetes.io/enforce": "baseline" };

/**
 * Plans the admission policy that limits a baseline namespace to the volume types of a restricted one. Pod Security's
 * "baseline" forbids only `hostPath`. With `awsElasticBlockStore`, a pod could mount another team's EBS volume by its
 * ID. With `nfs` or `iscsi`, the node would connect to a server for it, and no network policy would apply.
 */
export function planBaselineAdmissionPolicy(): readonly KubernetesObject[] {
  // A volume that has only a name is an emptyDir. The API server fills that in, but an offline evaluation doesn't.
  const isAllowed = `${VOLUME_TYPES.map((type) => `has(v.${type})`).join(" || ")} || size(dyn(v)) == 1`;
  const isBaseline = Object.entries(BASELINE_NAMESPACE_LABELS)
    .map(([key, value]) => `namespaceObject.metadata.?labels[?'${key}'].orValue('') == '${value}'`)
    .join(" && ");
  return buildPodAdmissionPolicy("baseline-pods-use-restricted-volumes", [], {
    expression: `!(${isBaseline}) || variables.pod.?volumes.orValue([]).all(v, ${isAllowed})`,
    message: `each volume must be one of ${VOLUME_TYPES.join(", ")}; use a PersistentVolumeClaim for other storage`,
  });
}
