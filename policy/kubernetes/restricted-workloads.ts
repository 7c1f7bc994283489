/**
 * Checks workloads against the Pod Security Standards for Linux pods (k8s.io/pod-security-admission v0.35.3, package
 * policy). Rarely used settings are left to the cluster's admission plugin: AppArmor, sysctls, procMount and the hosts
 * of probes.
 */
import {
  mustBe,
  mustBeFalse,
  mustBeOff,
  mustBeOn,
  type Section,
  truth,
  within,
} from "../machine-config/machine-config";
import { type Check, fail, inconclusive, must, PASS, stackRule } from "../rule";
import { at, elements, isHidden, isObject, type Value } from "../stack/value";
import { judgePods } from "./kubernetes-judgement";
import {
  isNamespace,
  type KubernetesObject,
  kubernetesObjects,
  listed,
  type Pod,
  wholeNumber,
} from "./kubernetes-objects";

export const restrictedWorkloads = stackRule({
  id: "K8S-10",
  name: "workloads-must-meet-the-restricted-standard",
  since: "0.2.0",
  statement: "Every workload meets the restricted Pod Security Standard",
  severity: "high",
  references: [
    "CIS Kubernetes: Minimize the admission of privileged containers",
    "CIS Kubernetes: Minimize the admission of containers wishing to share the host process ID namespace",
    "CIS Kubernetes: Minimize the admission of containers wishing to share the host IPC namespace",
    "CIS Kubernetes: Minimize the admission of containers wishing to share the host network namespace",
    "CIS Kubernetes: Minimize the admission of containers with allowPrivilegeEscalation",
    "CIS Kubernetes: Minimize the admission of root containers",
    "CIS Kubernetes: Minimize the admission of containers with the NET_RAW capability",
    "CIS Kubernetes: Minimize the admission of containers with added capabilities",
    "CIS Kubernetes: Minimize the admission of containers with capabilities assigned",
    "CIS Kubernetes: Minimize the admission of HostPath volumes",
    "CIS Kubernetes: Minimize the admission of containers which use HostPorts",
    "CIS Kubernetes: Ensure that the seccomp profile is set to docker/default in your Pod definitions",
  ],
  remediation:
    "Give the pod runAsNonRoot and the seccomp profile RuntimeDefault, and each container allowPrivilegeEscalation false and capabilities.drop ALL. If the workload needs the host, as a node exporter does, suppress the finding for it in policy/suppressions.yaml and give its namespace the label enforce: privileged.",
  judge: (stack) => {
    const privileged = new Set(
      kubernetesObjects(stack).objects.flatMap((one) => (isPrivileged(one) ? [one.name] : [])),
    );
    return judgePods(stack, (pod) => {
      const checks = restricted(pod);
      return privileged.has(pod.object.namespace ?? "") ? summarize(pod, checks) : checks;
    });
  },
});

export function isPrivileged(object: KubernetesObject): boolean {
  const level = at(object.body, "metadata", "labels", "pod-security.kubernetes.io/enforce");
  return isNamespace(object) && level === "privileged" && typeof object.name === "string";
}

/**
 * Merges the findings of a pod in a privileged namespace into one. The namespace's label shows that the privileges are
 * intended, so there is one decision to review instead of one for each field.
 */
function summarize({ object }: Pod, checks: readonly Check[]): readonly Check[] {
  const open = checks.filter(({ outcome }) => outcome !== "pass");
  if (!open.some(({ outcome }) => outcome === "fail")) return checks;
  // Each finding's message begins with the path of its field, of which the last key is kept.
  const fieldNames = open.map(({ message }) => message.split(" ")[0]?.split(".").at(-1));
  const fields = [...new Set(fieldNames)].join(", ");
  return [fail(`${object.field || object.kind} is in a privileged namespace, and needs an exception for ${fields}`)];
}

/**
 * The host access that each of Palisade's own workloads in kube-system may have, by the workload's name. Their other
 * settings are checked as usual.
 */
const NEEDS: ReadonlyMap<unknown, readonly string[]> = new Map([
  // kubelet-csr-approver uses the host's network, because it approves kubelet certificates before there is a pod
  // network.
  ["kubelet-csr-approver", ["hostNetwork"]],
  ["log-forwarder", ["/var/log", "/var/lib/log-forwarder", "root", "DAC_OVERRIDE"]],
  ["log-forwarder-worker", ["/var/log", "/var/lib/log-forwarder", "root", "DAC_OVERRIDE"]],
  ["kube-bench-control-plane", ["hostPID"]],
  ["kube-bench-worker", ["hostPID"]],
]);

function needs({ namespace, name }: Pod["object"], what: Value | undefined): boolean {
  return namespace === "kube-system" && NEEDS.get(name)?.includes(String(what)) === true;
}

const VOLUMES = [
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
/** Matches the Linux capabilities that the container runtime gives every container by default. */
const USUAL =
  /^(?:AUDIT_WRITE|CHOWN|DAC_OVERRIDE|FOWNER|FSETID|KILL|MKNOD|NET_BIND_SERVICE|SETFCAP|SETGID|SETPCAP|SETUID|SYS_CHROOT)$/;
const ADDED = "have nothing but NET_BIND_SERVICE";
const PROFILES = ["RuntimeDefault", "Localhost"];

const isOneOf = (section: Section, allowed: readonly string[]) =>
  mustBe(section, allowed.join(" or "), (value) => allowed.some((item) => item === value));

const ifGiven = (section: Section, check: (section: Section) => Check) =>
  section.value === undefined ? PASS : check(section);

/** Checks a pod against the Pod Security level "baseline", which forbids access to the host and its kernel. */
export function baseline({ object, spec, containers }: Pod): readonly Check[] {
  const contexts = [spec, ...containers].map((section) => within(section, "securityContext"));
  return [
    ...["hostNetwork", "hostPID", "hostIPC"]
      .filter((name) => !needs(object, name))
      .map((name) => mustBeOff(within(spec, name))),
    ...listed(within(spec, "volumes")).map((volume) =>
      mustBe(within(volume, "hostPath"), "absent", (value) => value === undefined || needs(object, at(value, "path"))),
    ),
    ...contexts.map((context) =>
      ifGiven(within(context, "seccompProfile", "type"), (section) => isOneOf(section, PROFILES)),
    ),
    ...containers.flatMap((container) => {
      const context = within(container, "securityContext");
      return [
        mustBeOff(within(context, "privileged")),
        inList(within(context, "capabilities", "add"), ADDED, (list) => list.every((item) => USUAL.test(String(item)))),
        // `hostPort` is not checked for a pod on the host's network, where every port is a host port anyway.
        ...(truth(at(spec.value, "hostNetwork")) === true ? [] : listed(within(container, "ports"))).map((port) =>
          mustBe(within(port, "hostPort"), "absent", (value) => value === undefined || wholeNumber(value) === 0),
        ),
      ];
    }),
  ];
}

/** Checks a pod against the Pod Security level "restricted", which includes "baseline". */
export function restricted(pod: Pod): readonly Check[] {
  const { object, spec, containers } = pod;
  // A patch leaves the fields that it doesn't set unchanged, so only the fields that it sets are checked.
  const unlessPatch = (section: Section, check: (section: Section) => Check) =>
    object.partial ? ifGiven(section, check) : check(section);
  return [
    ...baseline(pod),
    ...listed(within(spec, "volumes")).map(({ field, value }) => {
      const kinds = Object.keys(isObject(value) ? value : {}).filter((key) => !["name", "hostPath"].includes(key));
      return must(
        kinds.every((key) => VOLUMES.includes(key)),
        `${field} must be one of ${VOLUMES.join(", ")}`,
      );
    }),
    ...containers.flatMap((container) => {
      const context = within(container, "securityContext");
      return [
        unlessPatch(within(context, "allowPrivilegeEscalation"), mustBeFalse),
        unlessPatch(within(context, "capabilities", "drop"), (section) =>
          inList(section, 'have "ALL"', (list) => list.includes("ALL")),
        ),
        inList(within(context, "capabilities", "add"), ADDED, (list) =>
          list.every((item) => item === "NET_BIND_SERVICE" || needs(object, item)),
        ),
      ];
    }),
    ...inherited(pod, ["seccompProfile", "type"], (section) => isOneOf(section, PROFILES)),
    // A pod with its own user namespace (`hostUsers: false`) may run as root, because that root has no privileges on
    // the host.
    ...(truth(at(spec.value, "hostUsers")) === false || needs(object, "root") ? [] : user(pod)),
  ];
}

function user(pod: Pod): readonly Check[] {
  return [
    ...inherited(pod, ["runAsNonRoot"], (section) => mustBeOn(section)),
    ...[pod.spec, ...pod.containers].map((section) =>
      mustBe(
        within(section, "securityContext", "runAsUser"),
        "more than 0",
        (value) => value === undefined || wholeNumber(value) > 0,
      ),
    ),
  ];
}

/** Checks a list with a predicate. `wanted` completes the message "<field> must ...". */
function inList({ field, value }: Section, says: string, holds: (list: readonly Value[]) => boolean): Check {
  const list = elements(value);
  if (isHidden(list)) return inconclusive(`${field} is not known`);
  if (holds(list)) return PASS;
  return list.some(isHidden) ? inconclusive(`${field} is not known`) : fail(`${field} must ${says}`);
}

/**
 * Checks a `securityContext` field that containers inherit from their pod. Every value that is set must pass the check,
 * and each container must get a value from itself or from the pod.
 */
function inherited(
  { object, spec, containers }: Pod,
  path: readonly string[],
  check: (section: Section) => Check,
): readonly Check[] {
  const ofPod = within(spec, "securityContext", ...path);
  const own = containers.map((section) => within(section, "securityContext", ...path));
  const isSaid = ofPod.value !== undefined || object.partial;
  return [ifGiven(ofPod, check), ...own.filter(({ value }) => value !== undefined || !isSaid).map(check)];
}
