/** Finds Pulumi secrets in the Kubernetes objects whose content `logs.auditWrites` sends to the audit log. */
import { isPalisadeResource } from "../acceptance/ownership";
import { type CheckResult, defineStackPolicy, fail, PASS } from "../definition";
import { getApiGroup, type KubernetesObject } from "../kubernetes/kubernetes-objects";
import { offerObjectChoice } from "../kubernetes/object-choices";
import { evaluateObjects } from "../kubernetes/object-evaluation";
import { readSettingsForPolicies } from "../stack/environment";

/** The API groups and kinds whose writes the audit policy in model/machine/audit-policy.ts logs with their content. */
const LOGGED_GROUPS = `admissionregistration.k8s.io apiregistration.k8s.io autoscaling batch certificates.k8s.io
  discovery.k8s.io flowcontrol.apiserver.k8s.io gateway.networking.k8s.io networking.k8s.io node.k8s.io policy
  rbac.authorization.k8s.io scheduling.k8s.io snapshot.storage.k8s.io storage.k8s.io`.split(/\s+/);
const LOGGED_KINDS = `/Binding /LimitRange /Namespace /Node /PersistentVolume /PersistentVolumeClaim /Pod
  /ReplicationController /ResourceQuota /Service /ServiceAccount apps/DaemonSet apps/Deployment apps/ReplicaSet
  apps/StatefulSet cilium.io/CiliumClusterwideNetworkPolicy cilium.io/CiliumNetworkPolicy
  cilium.io/CiliumNodeConfig`.split(/\s+/);

export function isContentLogged(object: Pick<KubernetesObject, "apiVersion" | "kind">): boolean {
  const group = getApiGroup(object);
  return LOGGED_GROUPS.includes(group) || LOGGED_KINDS.includes(`${group}/${object.kind}`);
}

/** It has no results in the policy pack, which can't tell secrets from other values. */
export const noSecretsInAuditLogPolicy = defineStackPolicy({
  id: "CRT-02",
  name: "pulumi-secrets-must-not-reach-the-audit-log",
  statement:
    "No known Pulumi secret is in a team's Kubernetes object whose content the audit log records, apart from Helm charts",
  severity: "high",
  remediation:
    "Move the value to a Secret, and refer to that. If it was deployed, rotate it. If the value only derives from a secret and is harmless, wrap it in pulumi.unsecret().",
  evaluate: (stack) =>
    readSettingsForPolicies(stack).disabledProtections?.includes("logs.auditWrites") === false
      ? evaluateObjects(stack, checkObject)
      : [],
});

function checkObject(object: KubernetesObject): readonly CheckResult[] {
  const { resource, field, kind } = object;
  if (resource.secretPaths === undefined || isPalisadeResource(resource.urn) || !isContentLogged(object)) return [];
  const prefix = field === "" ? "" : `${field}.`;
  const checks = resource.secretPaths.flatMap((path) => {
    if (path.startsWith(prefix)) {
      const message = `${path} is a Pulumi secret, which the audit log would record in plain text`;
      // A choice identifies a list's element by its name, which a secret element hides.
      return offerObjectChoice(object, fail(message), path.replace(/\.\d+$/, ""));
    }
    // The documents of `yaml` are numbered across its texts, so it isn't known which text an object is from.
    const isInSecret = prefix.startsWith(`${path}.`) || (prefix.startsWith("yaml.") && path.startsWith("yaml."));
    if (!isInSecret) return [];
    const message = `${path} is a Pulumi secret with a ${kind}, which the audit log would record in plain text`;
    return fail(message, "Put the Secrets and the other objects into separate resources.");
  });
  return [PASS, ...checks];
}
