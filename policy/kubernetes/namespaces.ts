/**
 * Defines the policies that require Pod Security labels and a ResourceQuota in each namespace, and that keep the
 * default namespace empty.
 */
import { type Check, fail, inconclusive, must, PASS, stackRule } from "../rule";
import { at, isHidden, isObject, type Properties, UNKNOWN } from "../stack/value";
import { judgeObjects, listObjects, objectRule } from "./kubernetes-judgement";
import {
  byNamespace,
  DEFAULT_NAMESPACE,
  isKind,
  isNamespace,
  type KubernetesObject,
  kubernetesObjects,
  NAMESPACE,
  part,
  podOf,
} from "./kubernetes-objects";
import { baseline } from "./restricted-workloads";

/**
 * The namespaces whose pods need access to the host: kube-system for Talos' own pods and the network agents, and falco
 * for the runtime sensor.
 */
const OF_THE_HOST = ["kube-system", "falco"];

const PREFIX = "pod-security.kubernetes.io/";
const MODES = ["enforce", "audit", "warn"] as const;

/**
 * The Kubernetes minor releases for Pod Security's version labels. `oldest` is the last release that added a check, and
 * so the minimum that a label must name. `written` is the release that a remediation writes.
 */
const VERSION = { oldest: 34, written: 35 };

export const namespaceLabels = stackRule({
  id: "K8S-09",
  name: "namespaces-must-have-pod-security-labels",
  since: "0.2.0",
  statement: "Each namespace has Pod Security labels with a version, and is privileged only if pods need the host",
  severity: "high",
  references: ["CIS Kubernetes: Ensure that the cluster has at least one active policy control mechanism in place"],
  remediation:
    "Set the labels pod-security.kubernetes.io/enforce, audit and warn, each with its -version. If pods that the stack does not show need the host, suppress the finding for the namespace in policy/suppressions.yaml.",
  /**
   * Sets the audit and warn levels and the version labels of a typed Namespace resource. The enforce level is left to
   * the user, because it decides which pods start, while the other levels only warn.
   */
  remediate: ({ type, props }) => {
    const labels = at(props, "metadata", "labels") ?? {};
    if (type !== NAMESPACE || !isObject(labels)) return [];
    const levels = ["audit", "warn"].filter((mode) => labels[`${PREFIX}${mode}`] !== "restricted");
    const versions = MODES.filter((mode) => !isPinned(String(labels[`${PREFIX}${mode}-version`])));
    return [
      ...levels.map((mode) => ({ label: `${PREFIX}${mode}`, value: "restricted" })),
      ...versions.map((mode) => ({ label: `${PREFIX}${mode}-version`, value: `v1.${VERSION.written}` })),
    ].flatMap(({ label, value }) => (isHidden(labels[label]) ? [] : [{ path: ["metadata", "labels", label], value }]));
  },
  judge: (stack) => {
    const { objects } = kubernetesObjects(stack);
    const reachingIn = byNamespace(
      objects.filter((object) => {
        const pod = podOf(object);
        return pod !== undefined && baseline(pod).some(({ outcome }) => outcome === "fail");
      }),
    );
    return judgeObjects(stack, (object) =>
      isNamespace(object) ? checkLabels(object, reachingIn(object.name)[0]) : [],
    );
  },
});

/**
 * Checks a namespace's Pod Security labels. `hostWorkload` is a workload in the namespace that needs access to the
 * host, and so starts only at the level "privileged".
 */
function checkLabels(object: KubernetesObject, reaching: KubernetesObject | undefined): readonly Check[] {
  const { field, value = {} } = part(object, "metadata", "labels");
  if (isHidden(value)) return [inconclusive(`${field} is not known`)];
  const labels: Properties = isObject(value) ? value : {};
  const isPrivileged = reaching !== undefined || OF_THE_HOST.includes(String(object.name));
  const enforced = isPrivileged ? ["privileged", "baseline", "restricted"] : ["restricted", "baseline"];
  const why = reaching === undefined ? "" : `, because ${reaching.kind} ${reaching.resource.name} needs the host`;
  if (!object.partial && !Object.keys(labels).some((label) => label.startsWith(PREFIX))) {
    return [
      fail(
        `${field} must have Pod Security labels: enforce ${enforced[0]}${why}, audit restricted, warn restricted, each with its -version`,
      ),
    ];
  }
  // A namespace that enforces "privileged" may have any audit and warn level, so that this one decision is reported
  // once.
  const isMeant = isPrivileged || labels[`${PREFIX}enforce`] === "privileged";
  const auditAndWarnLevels = isMeant ? ["privileged", "baseline", "restricted"] : ["restricted"];
  const label = (name: string, holds: boolean, says: string): Check => {
    if (holds || (object.partial && !Object.hasOwn(labels, name))) return PASS;
    return isHidden(labels[name])
      ? inconclusive(`${field}.${name} is not known`)
      : fail(`${field}.${name} must be ${says}`);
  };
  return MODES.flatMap((mode) => {
    const levels = mode === "enforce" ? enforced : auditAndWarnLevels;
    const level = `${PREFIX}${mode}`;
    const version = `${PREFIX}${mode}-version`;
    return [
      label(level, levels.includes(String(labels[level])), levels.join(" or ")),
      label(version, isPinned(String(labels[version])), `a release from v1.${VERSION.oldest}, and not latest`),
    ];
  });
}

function isPinned(version: string): boolean {
  const minor = /^v1\.(\d\d)$/.exec(version)?.[1];
  return minor !== undefined && Number(minor) >= VERSION.oldest;
}

export const namespaceQuotas = stackRule({
  id: "K8S-12",
  name: "namespaces-must-have-a-quota",
  since: "0.2.0",
  statement: "Each namespace with workloads has a quota, so that none can use up the nodes",
  severity: "medium",
  remediation: "Add a ResourceQuota with spec.hard to the namespace.",
  judge: (stack) => {
    const quotasIn = byNamespace(listObjects(stack, "/ResourceQuota"));
    return judgeObjects(stack, (object) => {
      if (!isNamespace(object) || object.partial) return [];
      // kube-system and falco need no quota, because the pods that a node needs in order to work must not be limited.
      if (OF_THE_HOST.includes(String(object.name))) return [PASS];
      const hard = quotasIn(object.name).map((quota) => part(quota, "spec", "hard").value);
      if (hard.some((value) => isObject(value) && Object.keys(value).length > 0)) return [PASS];
      const mayHave = hard.some(isHidden) || quotasIn(UNKNOWN).length > 0;
      return [
        mayHave ? inconclusive("it is not known which quota it has") : fail("it has no ResourceQuota with spec.hard"),
      ];
    });
  },
});

/** The kinds that may be in the default namespace, because they restrict what can run in it. */
const GUARDS = ["/LimitRange", "/ResourceQuota", "cilium.io/CiliumNetworkPolicy", "networking.k8s.io/NetworkPolicy"];

export const defaultNamespace = objectRule({
  id: "K8S-14",
  name: "objects-must-not-be-in-the-default-namespace",
  since: "0.2.0",
  statement: "Nothing is in the default namespace",
  severity: "medium",
  references: [
    "CIS Kubernetes: The default namespace should not be used",
    "CIS Kubernetes: Create administrative boundaries between resources using namespaces",
  ],
  remediation: "Set metadata.namespace to a namespace that the stack creates.",
  check: (object) => {
    const { name, namespace } = object;
    if (namespace === undefined) return [];
    const { field } = part(object, "metadata", "namespace");
    if (namespace === UNKNOWN) return [inconclusive(`${field} is not known`)];
    const isGuard = isKind(object, ...GUARDS) || (isKind(object, "/ServiceAccount") && name === "default");
    return [must(namespace !== DEFAULT_NAMESPACE || isGuard, `${field} must name a namespace other than default`)];
  },
});
