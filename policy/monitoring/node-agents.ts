/**
 * Checks for two workloads that must run on the nodes: a runtime sensor, and an agent that ships the Kubernetes API's
 * audit log.
 */
import {
  HELM_RELEASE,
  kubernetesObjects,
  listed,
  type Pod,
  podOf,
  runsOnControlPlanes,
} from "../kubernetes/kubernetes-objects";
import { type Section, within } from "../machine-config/machine-config";
import { type Check, fail, judged, judgedIf, must, PASS, stackRule } from "../rule";
import { clusterOf } from "../stack/cluster";
import { hasDigest, repositoryOf } from "../stack/image-references";
import type { StackView } from "../stack/stack";
import { at, listStrings } from "../stack/value";

/**
 * Matches the image repositories of the runtime sensors Falco and Tetragon. Only the end of the name is matched,
 * because a mirror keeps that part.
 */
const SENSORS = /\/(?:falcosecurity\/falco(?:-no-driver|-driverless)?|cilium\/tetragon(?:-ci)?)$/;
/** Matches the image repositories of programs that send events, or the logs of all pods, off the node. */
const COLLECTORS =
  /\/(?:falcosidekick|fluent-bit|fluentd[\w-]*|vector|alloy|promtail|filebeat|opentelemetry-collector[\w-]*|cloudwatch-agent)$/;
/** Matches the name or archive file of the Falco or Tetragon Helm chart. */
const CHART = /(?:^|\/)(?:falco|tetragon)(?:-[\d.]+(?:-sha256-\w+)?\.tgz)?$/;

export const runtimeSensor = stackRule({
  id: "MON-08",
  name: "runtime-sensor-must-be-on-every-node",
  since: "0.2.0",
  statement: "Falco or Tetragon runs on every node, in a pinned release, and sends its findings off the node",
  severity: "high",
  remediation: "Install Falco or Tetragon as a DaemonSet that tolerates control plane nodes, with a log collector.",
  judge: (stack) => {
    const sensors = sensorsOf(stack);
    // One runtime sensor that passes every check is enough, so the other sensors may watch fewer nodes.
    const whole = sensors.filter(({ checks }) => checks.every(({ outcome }) => outcome === "pass"));
    const told = whole.length > 0 ? whole : sensors;
    if (told.length > 0) return told.flatMap(({ urn, checks }) => judged(urn, checks));
    return judgedIf(clusterOf(stack), [fail("the cluster has no runtime sensor (Falco or Tetragon)")]);
  },
});

/** Finds the runtime sensors in the stack, as workloads or as Helm releases, and returns the check results of each. */
function sensorsOf(stack: StackView): readonly { readonly urn: string; readonly checks: readonly Check[] }[] {
  const { objects } = kubernetesObjects(stack);
  const pods = objects.map(podOf).filter((pod) => pod !== undefined && !pod.object.partial) as readonly Pod[];
  const rendered = new Set(objects.map(({ resource }) => resource.parent));
  const isCollected = pods.some((pod) => imageOf(pod, COLLECTORS) !== undefined);
  return [
    ...pods.flatMap((pod) => {
      const image = imageOf(pod, SENSORS);
      return image === undefined
        ? []
        : [{ urn: pod.object.resource.urn, checks: checkSensor(pod, image, isCollected) }];
    }),
    // A sensor's Helm release passes if it wasn't rendered: Palisade's own release is reviewed, and
    // `kubernetes-objects-must-be-in-the-stack` reports a release that wasn't rendered.
    ...stack
      .ofType(HELM_RELEASE)
      .filter(({ urn, props }) => CHART.test(String(props["chart"])) && !rendered.has(urn))
      .map(({ urn }) => ({ urn, checks: [PASS] })),
  ];
}

/**
 * Returns the `image` field of the pod's first container whose repository matches `images`, ignoring init containers.
 */
function imageOf({ containers }: Pod, images: RegExp): Section | undefined {
  return containers
    .filter(({ field }) => !field.includes("initContainers"))
    .map((container) => within(container, "image"))
    .find(({ value }) => typeof value === "string" && images.test(repositoryOf(value)));
}

function checkSensor({ object, spec }: Pod, { field, value }: Section, isCollected: boolean): readonly Check[] {
  return [
    must(object.kind === "DaemonSet", "it must be a DaemonSet: no other kind is on every node"),
    must(hasDigest(String(value)), `${field} must be named by digest (@sha256:...)`),
    must(
      runsOnControlPlanes(spec),
      `${spec.field} must tolerate control plane nodes and choose no nodes: every node is watched`,
    ),
    must(isCollected, "its findings must leave the node: the stack has neither Falcosidekick nor a log collector"),
  ];
}

/**
 * Requires a DaemonSet that sends the Kubernetes API's audit log to a collector over TLS. The service and kernel logs
 * that Talos itself sends can't use TLS, and are evaluated with the machine configuration instead.
 */
export const auditShipping = stackRule({
  id: "MON-05",
  name: "audit-log-must-leave-the-node-over-tls",
  since: "0.2.0",
  statement: "A DaemonSet on every control plane sends the API's audit log to a collector, over TLS",
  severity: "high",
  remediation: "Run a log forwarder on control plane nodes that sends /var/log/audit/kube to logs.siem.endpoint.",
  judge: (stack) => {
    const shippers = logShippers(stack);
    if (shippers.length > 0)
      return shippers.flatMap((pod) => judged(pod.object.resource.urn, checkShipper(stack, pod)));
    return judgedIf(clusterOf(stack), [fail("has no workload that sends the API's audit log off its nodes")]);
  },
});

const AUDIT_LOG = "/var/log/audit/kube/";

/**
 * Returns the DaemonSets that ship the audit log, recognized by mounting its folder from the host. A DaemonSet that
 * mounts a parent folder such as /var/log is taken to collect metrics or other logs, unless its configuration mentions
 * "/audit".
 */
function logShippers(stack: StackView): readonly Pod[] {
  return kubernetesObjects(stack).objects.flatMap((object) => {
    const pod = object.kind === "DaemonSet" ? podOf(object) : undefined;
    const folders = listed(within(pod?.spec ?? { field: "", value: undefined }, "volumes")).map(
      ({ value }) => `${String(at(value, "hostPath", "path")).replace(/\/+$/, "")}/`,
    );
    const around = folders.filter((folder) => AUDIT_LOG.startsWith(folder));
    const isMeant = around.some((folder) => folder.includes("/audit/")) || /\/audit\b/.test(textsOf(stack, pod).join());
    return pod !== undefined && around.length > 0 && isMeant ? [pod] : [];
  });
}

/**
 * Returns the strings that configure a workload: those of its containers, such as arguments and environment variables,
 * and the data of the ConfigMaps that it mounts.
 */
function textsOf(stack: StackView, pod: Pod | undefined): readonly string[] {
  if (pod === undefined) return [];
  const mounted = listed(within(pod.spec, "volumes")).map((volume) => within(volume, "configMap", "name").value);
  const maps = kubernetesObjects(stack).objects.filter(
    (one) => one.kind === "ConfigMap" && one.namespace === pod.object.namespace && mounted.includes(one.name),
  );
  return [...pod.containers.map(({ value }) => value), ...maps.map(({ body }) => at(body, "data"))].flatMap(
    listStrings,
  );
}

/**
 * Matches a log shipper's configuration that uses TLS: a URL with a TLS scheme, or a setting of Fluent Bit, Vector or
 * Fluentd such as `tls on` or `tls.enabled: true`.
 */
const ENCRYPTED =
  /\b(?:https|tls|tcp\+tls|syslog\+tls|grpcs):\/\/|^\s*(?:tls|use_ssl)(?:\.enabled)?\s*[:= ]\s*"?(?:on|true)\b/im;
/** Matches the settings of a log shipper that turn off TLS or certificate verification. */
const WEAKENED =
  /^\s*(?:tls|use_ssl)(?:\.enabled)?\s*[:= ]\s*"?(?:off|false)\b|^\s*(?:tls\.verify|verify_certificate|ssl_verify)\s*[:= ]\s*"?(?:off|false|no)\b|^\s*insecure(?:_?skip_?verify)?\s*[:= ]\s*"?(?:on|true|yes)\b/im;

function checkShipper(stack: StackView, pod: Pod): readonly Check[] {
  const texts = textsOf(stack, pod);
  return [
    must(
      runsOnControlPlanes(pod.spec),
      "must run on control plane nodes (tolerations, nodeSelector, affinity): the audit log is there",
    ),
    must(
      texts.some((text) => ENCRYPTED.test(text)) && !texts.some((text) => WEAKENED.test(text)),
      "must name a collector that it reaches over TLS, and verify its certificate",
    ),
  ];
}
