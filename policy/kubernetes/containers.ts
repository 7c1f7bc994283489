/**
 * Defines the policies for a workload's containers: pinned images, requests and limits, a read-only root file system,
 * Secrets mounted as files, and verified kubelet certificates.
 */
import { mustBe, mustBeOn, type Section, within } from "../machine-config/machine-config";
import { type Check, fail, inconclusive, judged, must, PASS, stackRule } from "../rule";
import { ENVIRONMENT, policyFactsOf } from "../stack/environment";
import { hasDigest, isListed, repositoryOf } from "../stack/image-references";
import { at, isHidden, type Value } from "../stack/value";
import { judgePods, listObjects, podRule } from "./kubernetes-judgement";
import { byNamespace, HELM_RELEASE, type KubernetesObject, listed, type Pod, part } from "./kubernetes-objects";

export const containerImages = stackRule({
  id: "K8S-11",
  name: "images-must-be-pinned-and-from-listed-registries",
  since: "0.2.0",
  statement: "Workloads name their images by digest, and take them from listed registries",
  severity: "high",
  references: ["CIS Kubernetes: Configure Image Provenance using ImagePolicyWebhook admission controller"],
  remediation:
    "Name the image as registry/name:tag@sha256:...; name registries that you trust in applications.images of the stack file.",
  judge: (stack) => {
    const elsewhere = stack.ofType(ENVIRONMENT).length === 0;
    const { imageSources = [] } = policyFactsOf(stack);
    const isKnown = (image: string) =>
      isListed(image, elsewhere) || imageSources.some((source) => repositoryOf(image).startsWith(source));
    return judgePods(stack, (pod) =>
      listImageFields(pod).flatMap((image) => [
        mustBe(image, "named by digest (@sha256:...)", (value) => typeof value === "string" && hasDigest(value)),
        mustBe(image, "from a listed registry", (value) => typeof value !== "string" || isKnown(value)),
      ]),
    );
  },
});

/** Returns the image fields of a pod's containers and image volumes. */
function listImageFields({ object, spec, containers }: Pod): readonly Section[] {
  // A patch that doesn't set a container's image leaves it unchanged, so there is nothing to check.
  const containerFields = containers
    .map((container) => within(container, "image"))
    .filter(({ value }) => value !== undefined || !object.partial);
  const volumeFields = listed(within(spec, "volumes"))
    .map((volume) => within(volume, "image", "reference"))
    .filter(({ value }) => value !== undefined);
  return [...containerFields, ...volumeFields];
}

export const containerResources = stackRule({
  id: "K8S-12",
  name: "containers-must-have-requests-and-limits",
  since: "0.2.0",
  statement: "Every container has CPU and memory requests and a memory limit, or its namespace sets them",
  severity: "medium",
  remediation: "Set resources.requests and resources.limits.memory, or give the namespace a LimitRange with defaults.",
  judge: (stack) => {
    const rangesIn = byNamespace(listObjects(stack, "/LimitRange"));
    return judgePods(stack, (pod) => {
      const { partial, namespace } = pod.object;
      if (partial) return [];
      return checkResources(pod, typeof namespace === "string" ? rangesIn(namespace) : []);
    });
  },
});

/**
 * The requests and limits that every container needs. A CPU limit is not required, because it throttles a container
 * even while the node is idle. A memory limit is, because memory that one container takes is lost to all others.
 */
const NEEDED = [
  ["requests", "cpu"],
  ["requests", "memory"],
  ["limits", "memory"],
] as const;
/** The fields of a LimitRange that give default requests and limits to containers that set none. */
const DEFAULTS = { requests: "defaultRequest", limits: "default" } as const;
const ZERO = /^0+(?:\.0*)?[a-z]*$/i;

function checkResources({ spec, containers }: Pod, ranges: readonly KubernetesObject[]): readonly Check[] {
  const defaults = ranges
    .flatMap((range) => listed(part(range, "spec", "limits")))
    .filter(({ value }) => at(value, "type") === "Container");
  return containers
    .filter(({ field }) => !field.includes("ephemeralContainers"))
    .flatMap((container) =>
      NEEDED.map(([kind, resource]): Check => {
        const { field, value: own } = within(container, "resources", kind, resource);
        if (own !== undefined && ZERO.test(String(own))) return fail(`${field} must be more than 0`);
        // A limit also satisfies a required request, because Kubernetes sets a missing request to the limit.
        const given = (kind === "requests" ? (["requests", "limits"] as const) : [kind]).flatMap(
          (name): readonly (Value | undefined)[] => [
            within(container, "resources", name, resource).value,
            within(spec, "resources", name, resource).value,
            ...defaults.map((range) => within(range, DEFAULTS[name], resource).value),
          ],
        );
        if (given.some((value) => value !== undefined && !isHidden(value))) return PASS;
        return given.some(isHidden) ? inconclusive(`${field} is not known`) : fail(`${field} must be set`);
      }),
    );
}

/**
 * Requires a read-only root file system in every container. The Pod Security Standards don't require it, so Pod
 * Security admission doesn't check it.
 */
export const readOnlyFileSystems = podRule({
  id: "K8S-10",
  name: "root-file-systems-must-be-read-only",
  since: "0.2.0",
  statement: "No container can write to its root file system",
  severity: "medium",
  references: ["CIS Kubernetes: Apply SecurityContext to your Pods and Containers"],
  remediation: "Set securityContext.readOnlyRootFilesystem, and mount an emptyDir where the program writes.",
  check: ({ object, containers }) =>
    containers
      .map((container) => within(container, "securityContext", "readOnlyRootFilesystem"))
      .filter(({ value }) => value !== undefined || !object.partial)
      .map((section) => mustBeOn(section)),
});

/**
 * Rejects Secrets in environment variables, because child processes inherit the variables, and debuggers and crash
 * reports show them. A mounted file is read only by the program that needs it.
 */
export const secretsInEnvironment = podRule({
  id: "K8S-13",
  name: "secrets-must-not-be-in-the-environment",
  since: "0.2.0",
  statement: "No container gets a Secret through environment variables",
  severity: "medium",
  references: [
    "CIS Kubernetes: Prefer using Secrets as files over Secrets as environment variables",
    "CIS Kubernetes: Consider external secret storage",
  ],
  remediation: "Mount the Secret as a volume, or let the program read an external store with its own identity.",
  check: ({ containers }) =>
    containers.flatMap((container) =>
      [
        ...listed(within(container, "env")).map((item) => within(item, "valueFrom", "secretKeyRef")),
        ...listed(within(container, "envFrom")).map((item) => within(item, "secretRef")),
      ].map((section) => mustBe(section, "absent: mount the Secret as a file", (value) => value === undefined)),
    ),
});

/**
 * Rejects `--kubelet-insecure-tls`. Metrics servers and monitoring agents send kubelets a token, and anybody on the
 * network path can take it unless the kubelet's certificate is verified.
 */
export const verifiedKubelets = stackRule({
  id: "K8S-15",
  name: "kubelets-must-be-verified",
  since: "0.2.0",
  statement: "No workload talks to kubelets without verifying their certificates",
  severity: "high",
  remediation:
    "Remove --kubelet-insecure-tls. Kubelets can have certificates that the cluster's CA signs: set serverTLSBootstrap, and approve their requests with kubelet-csr-approver.",
  judge: (stack) => [
    ...judgePods(stack, ({ containers }) =>
      containers.flatMap((container) => ["command", "args"].map((name) => verifies(within(container, name)))),
    ),
    ...stack
      .ofType(HELM_RELEASE)
      .flatMap(({ urn, props }) => judged(urn, [verifies({ field: "values", value: props["values"] })])),
  ],
});

function verifies({ field, value = null }: Section): Check {
  const isInsecure = /--kubelet-insecure-tls(?!=false)/.test(JSON.stringify(value));
  return must(!isInsecure, `${field} must be without --kubelet-insecure-tls`);
}
