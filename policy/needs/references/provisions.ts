/** Reads what a stack provides that objects can refer to: classes, kinds and worker pools. */
import { z } from "zod";
import {
  collectKubernetesObjects,
  getApiGroup,
  HELM_RELEASE_TYPE,
  isKind,
  type KubernetesObject,
} from "../../kubernetes/kubernetes-objects";
import { findReviewedChart, REVIEWED_CHARTS } from "../../kubernetes/reviewed-charts";
import { readSettingsForPolicies } from "../../stack/environment";
import { isFromStackFile } from "../../stack/origin";
import type { StackView } from "../../stack/stack";
import { getAtPath, listNestedStrings, type ResourceValue, toArrayOrEmpty } from "../../stack/value";
import { workerPoolSchema } from "../../stack/worker-pools";

const classSchema = z.object({
  kind: z.string(),
  /** It is missing if the name is not known. */
  name: z.string().optional(),
  isDefault: z.boolean().optional(),
  /** The volume type, if the class is a StorageClass of the EBS driver. */
  ebsType: z.string().optional(),
});

export const provisionsSchema = z.object({
  kubernetesVersion: z.string().optional(),
  pools: z.array(workerPoolSchema).readonly().optional(),
  classes: z.array(classSchema).readonly(),
  /** The kinds that are installed besides those of Kubernetes, as "group/Kind", or "group/*" for a whole group. */
  kinds: z.array(z.string()).readonly(),
  /** The service accounts that have a PodRole, as "namespace/name". */
  accountsWithRole: z.array(z.string()).readonly(),
  /** Whether a program in the cluster may create CRDs itself. */
  hasCrdCreator: z.boolean(),
  /**
   * The namespaces into which the program installs objects that can't be read, such as those of a remote chart. "*"
   * stands for an unknown namespace. Such objects may include any kind or class.
   */
  unseenNamespaces: z.array(z.string()).readonly(),
});

export type Provisions = z.infer<typeof provisionsSchema>;
export type ProvidedClass = z.infer<typeof classSchema>;

export const ANY_NAMESPACE = "*";
const EBS_DRIVER = "ebs.csi.aws.com";
/** The kinds that make a controller install further objects from a repository or a chart. */
const INSTALLER_KINDS = [
  "argoproj.io/Application",
  "argoproj.io/ApplicationSet",
  "helm.toolkit.fluxcd.io/HelmRelease",
  "kustomize.toolkit.fluxcd.io/Kustomization",
];

/** Reads the provisions of a stack, whose Kubernetes objects are `objects`. */
export function readProvisions(stack: StackView, objects: readonly KubernetesObject[]): Provisions {
  const { kubernetesVersion, workerPools } = readSettingsForPolicies(stack);
  const { sources } = collectKubernetesObjects(stack);
  const charts = stack.ofType(HELM_RELEASE_TYPE).flatMap((release) => findReviewedChart(release) ?? []);
  const own = objects.filter(({ resource, partial }) => !partial && !isFromStackFile(resource.urn));
  const unseen = [
    ...sources.flatMap(({ resource, unseen: { length } }) =>
      length === 0 ? [] : [resource.type.includes(":helm.sh/") ? resource.props["namespace"] : undefined],
    ),
    ...own.filter((object) => isKind(object, ...INSTALLER_KINDS)).map(() => undefined),
  ];
  const addOnClasses = charts
    .flatMap((chart) => Object.entries(REVIEWED_CHARTS[chart]?.objects ?? {}))
    .flatMap(([kind, names]) => (kind.endsWith("Class") ? names.map((name) => ({ kind, name })) : []));
  const kinds = [
    ...listAddOnGroups(stack).map((group) => `${group}/*`),
    ...sources.flatMap(({ crds }) => crds.map(({ kind }) => kind)),
    ...own.flatMap(listDefinedKinds),
  ];
  return {
    kubernetesVersion,
    pools: workerPools,
    classes: [...addOnClasses, ...objects.flatMap(readClass)],
    kinds: [...new Set(kinds)].sort(),
    accountsWithRole: listAccountsWithRole(stack),
    hasCrdCreator: own.some(mayCreateCrds),
    unseenNamespaces: [...new Set(unseen.map((name) => (typeof name === "string" ? name : ANY_NAMESPACE)))].sort(),
  };
}

function listAccountsWithRole(stack: StackView): readonly string[] {
  return stack
    .ofType("aws:iam/role:Role")
    .filter(({ parent }) => parent?.includes("palisade:kubernetes:PodRole::"))
    .flatMap(
      ({ props }) =>
        /system:serviceaccount:([\w-]+):([\w.-]+)/.exec(String(props["assumeRolePolicy"]))?.slice(1).join("/") ?? [],
    );
}

function listAddOnGroups(stack: StackView): readonly string[] {
  return stack.ofType(HELM_RELEASE_TYPE).flatMap((release) => {
    const chart = findReviewedChart(release) ?? "";
    // Cilium's operator creates its CRDs, so its chart has none.
    if (chart === "cilium") return ["cilium.io"];
    const hasHelmController = getAtPath(release.props, "values", "helmController", "create") === true;
    const groups = REVIEWED_CHARTS[chart]?.crdGroups ?? [];
    return groups.filter((group) => hasHelmController || group !== "helm.toolkit.fluxcd.io");
  });
}

/** Returns the kinds that a CRD or an APIService adds, as "group/Kind". An unknown part is written as "*". */
export function listDefinedKinds(object: KubernetesObject): readonly string[] {
  if (!isKind(object, "apiextensions.k8s.io/CustomResourceDefinition", "apiregistration.k8s.io/APIService")) return [];
  const parts = [getAtPath(object.body, "spec", "group"), getAtPath(object.body, "spec", "names", "kind")];
  return [parts.map((part) => (typeof part === "string" ? part : "*")).join("/")];
}

function mayCreateCrds(object: KubernetesObject): boolean {
  const has = (rule: ResourceValue, list: string, wanted: string): boolean =>
    listNestedStrings(getAtPath(rule, list)).some((item) => item === wanted || item === "*");
  return (
    object.kind === "ClusterRole" &&
    toArrayOrEmpty(object.body["rules"]).some(
      (rule) =>
        has(rule, "apiGroups", "apiextensions.k8s.io") &&
        has(rule, "resources", "customresourcedefinitions") &&
        has(rule, "verbs", "create"),
    )
  );
}

/** Returns the class that an object provides. A PersistentVolume provides its class name without a StorageClass. */
export function readClass(object: KubernetesObject): readonly ProvidedClass[] {
  const { kind, body, name, partial } = object;
  if (isKind(object, "/PersistentVolume")) {
    const named = getAtPath(body, "spec", "storageClassName") ?? "";
    return [{ kind: "StorageClass", name: typeof named === "string" ? named : undefined }];
  }
  if (partial || !kind.endsWith("Class") || !getApiGroup(object).endsWith(".k8s.io")) return [];
  const annotations = Object.entries(getAtPath(body, "metadata", "annotations") ?? {});
  const type = getAtPath(body, "parameters", "type") ?? "gp3";
  return [
    {
      kind,
      name: typeof name === "string" ? name : undefined,
      ...(annotations.some(([key, value]) => key.endsWith("/is-default-class") && value !== "false") && {
        isDefault: true,
      }),
      ...(body["provisioner"] === EBS_DRIVER && typeof type === "string" && { ebsType: type }),
    },
  ];
}
