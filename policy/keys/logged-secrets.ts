/** Finds Pulumi secrets in the Kubernetes objects whose content `logs.auditWrites` sends to the audit log. */
import { isHelmResource } from "../acceptance/finding-ids";
import { isPalisadeResource } from "../acceptance/ownership";
import {
  type CheckResult,
  defineStackPolicy,
  fail,
  PASS,
  type PolicyResult,
  toPolicyResults,
  undecided,
} from "../definition";
import { collectKubernetesObjects, getApiGroup, type KubernetesObject } from "../kubernetes/kubernetes-objects";
import { offerObjectChoice } from "../kubernetes/object-choices";
import { evaluateObjects } from "../kubernetes/object-evaluation";
import { readSettingsForPolicies } from "../stack/environment";
import { memoizePerStack, type ResourceView } from "../stack/stack";
import { hasSecretValues, listStandInPaths, renderWithStandIns } from "./chart-secrets";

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
    "No known Pulumi secret is in a team's Kubernetes object whose content the audit log records, apart from Helm charts in a state, and those that are not rendered",
  severity: "high",
  remediation:
    "Move the value to a Secret, and refer to that. If it was deployed, rotate it. If the value only derives from a secret and is harmless, wrap it in pulumi.unsecret().",
  evaluate: (stack) =>
    readSettingsForPolicies(stack).disabledProtections?.includes("logs.auditWrites") === false
      ? [...evaluateObjects(stack, checkObject), ...evaluateCharts(stack)]
      : [],
});

const CHART_ADVICE =
  "Give the chart the name of a Secret instead of the value. If it was deployed, rotate it. If the value is harmless, make only the chart's secret values Pulumi secrets, and not the map around them.";

/** Checks the objects that the team's charts render. A chart that isn't rendered has a finding of another policy. */
const evaluateCharts = memoizePerStack((stack): readonly PolicyResult[] => {
  const { objects } = collectKubernetesObjects(stack);
  // A state is left out, because the provider marks a whole list as secret, with the plain values in it.
  const isRendered = ({ urn, isDeployed }: ResourceView): boolean =>
    isDeployed !== true && objects.some(({ resource }) => resource.parent === urn);
  return stack.resources
    .filter((chart) => hasSecretValues(chart) && isHelmResource(chart.urn) && !isPalisadeResource(chart.urn))
    .filter(isRendered)
    .flatMap((chart) => {
      const rendered = renderWithStandIns(stack, chart);
      const message = "the chart can't be rendered with other secret values, so its objects were not searched for them";
      if (rendered === undefined) return toPolicyResults(chart.urn, [undecided(message, CHART_ADVICE)]);
      return rendered.filter(isContentLogged).flatMap((object) => {
        const prefix = object.field === "" ? "" : `${object.field}.`;
        const checks = listStandInPaths(object.body).map((path) => failField(object, prefix + path, CHART_ADVICE));
        return toPolicyResults(object.resource.urn, checks);
      });
    });
});

function failField(object: KubernetesObject, path: string, advice?: string): CheckResult {
  const message = `${path} is a Pulumi secret, which the audit log would record in plain text`;
  // A choice identifies a list's element by its name, which a secret element hides.
  return offerObjectChoice(object, fail(message, advice), path.replace(/\.\d+$/, ""));
}

function checkObject(object: KubernetesObject): readonly CheckResult[] {
  const { resource, field, kind } = object;
  if (resource.secretPaths === undefined || isPalisadeResource(resource.urn) || !isContentLogged(object)) return [];
  const prefix = field === "" ? "" : `${field}.`;
  const checks = resource.secretPaths.flatMap((path) => {
    if (path.startsWith(prefix)) return failField(object, path);
    // The documents of `yaml` are numbered across its texts, so it isn't known which text an object is from.
    const isInSecret = prefix.startsWith(`${path}.`) || (prefix.startsWith("yaml.") && path.startsWith("yaml."));
    if (!isInSecret) return [];
    const message = `${path} is a Pulumi secret with a ${kind}, which the audit log would record in plain text`;
    return fail(message, "Put the Secrets and the other objects into separate resources.");
  });
  return [PASS, ...checks];
}
