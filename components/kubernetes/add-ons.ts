import { createHash } from "node:crypto";
// `Release` is imported from its own file, because the index of helm/v3 loads a hundred modules for an older kind of
// chart, which would slow every preview.
import { Release } from "@pulumi/kubernetes/helm/v3/release";
import * as pulumi from "@pulumi/pulumi";
import { type AddOnsPlan, isHelmRelease } from "../../model/add-ons/plan";
import { type ChartValues, getLocalChartPath, type HelmReleasePlan } from "../../model/add-ons/release";
import { APPLICATION_NAMESPACE_TYPE } from "../../model/kubernetes/namespace";
import { getPulumiResourceKind, type KubernetesObject } from "../../model/kubernetes/object";
import { Component, planned } from "../component";
import type { NodeComponents } from "../nodes/nodes";
import { whenResolved } from "../when-resolved";
import { CertificateApprover } from "./certificate-approver";
import type { KubernetesProvider } from "./kubernetes-provider";

export interface AddOnsArgs {
  /** The plan of the add-ons, from `plan.addOns`. */
  readonly addOns: AddOnsPlan;
  /** The Kubernetes provider for the cluster, which is registered once the API answers. */
  readonly provider: pulumi.ProviderResource;
  /**
   * The component resource that contains the cluster's nodes. The add-ons name it in Pulumi's `deletedWith` option, so
   * that when the nodes are deleted, Pulumi removes the add-ons from the state without calling the Kubernetes API. It
   * must be a component and not a custom resource, because Pulumi would replace the add-ons whenever it replaced a
   * custom resource in `deletedWith`.
   */
  readonly nodes: pulumi.ComponentResource;
}

/**
 * The add-ons that a team's workloads must wait for: admission and network policies, and the add-ons that provide CRDs
 * or volumes. Their own dependencies needn't be listed, because each add-on already waits for those.
 */
const WORKLOAD_PREREQUISITES = [
  "admission",
  "pod-isolation",
  "team-isolation",
  "aws-ebs-csi-driver",
  "volume-classes",
  "cert-manager",
  "flux",
];

/** Installs the add-ons in the cluster. Add-ons that depend on no other add-on are installed at once, in parallel. */
export class AddOns extends Component {
  /** The add-on resources that a team's Kubernetes resources must depend on. */
  readonly prerequisites: pulumi.Resource[];

  constructor(name: string, args: AddOnsArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:kubernetes:AddOns", name, opts);
    const { addOns, provider, nodes } = args;
    const options = { provider, deletedWith: nodes };
    const approver = new CertificateApprover(
      addOns.certificateApprover.name,
      { plan: addOns.certificateApprover, options },
      { parent: this },
    );
    const resourcesByAddOn = new Map<string, readonly pulumi.Resource[]>([
      [addOns.certificateApprover.name, [approver.deployment]],
    ]);
    for (const part of addOns.parts) {
      const after = part.after.flatMap((other) =>
        planned(resourcesByAddOn.get(other), `add-on ${other} before ${part.name}`),
      );
      const opts = this.child({ ...options, dependsOn: after });
      const resourceName = `${name}-${part.name}`;
      if (isHelmRelease(part)) {
        resourcesByAddOn.set(part.name, [installHelmChart(resourceName, part, opts)]);
      } else {
        const objectOpts = { ...opts, ...(part.retainOnDelete && { retainOnDelete: true }) };
        resourcesByAddOn.set(
          part.name,
          createKubernetesObjects(resourceName, part.objects, objectOpts, part.adoptedNamespace),
        );
      }
    }
    this.prerequisites = WORKLOAD_PREREQUISITES.flatMap((part) => resourcesByAddOn.get(part) ?? []);
    this.registerOutputs({});
  }
}

/**
 * Creates a Pulumi resource for each Kubernetes object. An object depends on its Namespace, and a DaemonSet or a
 * Kustomization on the ConfigMaps, if those come earlier in the list.
 *
 * @param adoptedNamespace The name of an `ApplicationNamespace`. Each object gets an alias for that component's child.
 */
export function createKubernetesObjects(
  prefix: string,
  objects: readonly KubernetesObject[],
  opts: pulumi.CustomResourceOptions,
  adoptedNamespace?: string,
): readonly pulumi.Resource[] {
  const after = [opts.dependsOn ?? []].flat() as readonly pulumi.Resource[];
  const namespaces = new Map<string, pulumi.Resource>();
  const configMaps: pulumi.Resource[] = [];
  return objects.map((object) => {
    const { name, namespace = "" } = object.metadata;
    const namespaceResource = namespaces.get(namespace);
    const suffix = name.replaceAll(":", "-");
    const parent = adoptedNamespace && pulumi.createUrn(adoptedNamespace, APPLICATION_NAMESPACE_TYPE);
    const resource = new ClusterObject(object, `${prefix}-${suffix}`, {
      ...opts,
      ...(parent && { aliases: [{ name: `${adoptedNamespace}-${suffix}`, parent }] }),
      dependsOn: [
        ...after,
        ...(namespaceResource === undefined ? [] : [namespaceResource]),
        ...(object.kind === "DaemonSet" || object.kind === "Kustomization" ? configMaps : []),
      ],
    });
    if (object.kind === "Namespace") namespaces.set(name, resource);
    // What starts pods waits for ConfigMaps, because a pod that starts before its ConfigMap has changed keeps the old
    // settings, or gets no IAM role.
    if (object.kind === "ConfigMap") configMaps.push(resource);
    return resource;
  });
}

/**
 * A Pulumi resource for a Kubernetes object of any kind. It registers the same resource as the Kubernetes SDK's classes
 * do, and also covers the kinds that add-ons define, for which the SDK has no class.
 */
class ClusterObject extends pulumi.CustomResource {
  constructor(object: KubernetesObject, name: string, opts: pulumi.CustomResourceOptions) {
    const { apiVersion } = object;
    const groupVersion = apiVersion.includes("/") ? apiVersion : `core/${apiVersion}`;
    super(`kubernetes:${groupVersion}:${getPulumiResourceKind(object)}`, name, { ...object }, opts);
  }
}

/**
 * The minimum timeout of a Helm release. It is long because all nodes of a new cluster pull the images at the same
 * time.
 */
const MIN_RELEASE_TIMEOUT_SECONDS = 900;

/**
 * Returns a chart's Helm values with `global.palisadeDigest` added, which is a digest of the chart and its values.
 *
 * The digest lets Pulumi notice that a Helm release in the cluster was restored with different values. `pulumi refresh`
 * merges the release's values over those in the state, so it doesn't notice a key that the restored release lacks. It
 * does notice that the digest differs.
 *
 * The digest is put under `global`, because even charts with a strict values schema allow any key there.
 */
export function addDigestToChartValues({ chart, values }: Pick<HelmReleasePlan, "chart" | "values">): ChartValues {
  const digest = createHash("sha256").update(chart.digest).update(JSON.stringify(values)).digest("hex");
  const palisadeDigest = `sha256-${digest.slice(0, 16)}`;
  return { ...values, global: { ...(values["global"] as ChartValues | undefined), palisadeDigest } };
}

/** Installs a third-party chart as a Helm release. Without `skipAwait`, Pulumi waits until its pods are ready. */
export function installHelmChart(
  resourceName: string,
  { name, namespace, chart, values, rolloutSeconds = 0, skipAwait }: HelmReleasePlan,
  opts: pulumi.CustomResourceOptions,
): Release {
  return new Release(
    resourceName,
    {
      name,
      namespace,
      chart: getLocalChartPath(chart),
      version: chart.version,
      values: addDigestToChartValues({ chart, values }),
      timeout: Math.max(MIN_RELEASE_TIMEOUT_SECONDS, rolloutSeconds),
      ...(skipAwait && { skipAwait }),
      // Helm stores each revision as a Secret in the cluster, and without a limit they would stay forever.
      maxHistory: 5,
    },
    opts,
  );
}

/** The cluster's control plane, its `reconcile` Lambda function and its add-ons. */
export interface ClusterWithAddOns extends Pick<NodeComponents, "controlPlane" | "reconcile"> {
  readonly addOns: AddOns;
}

/**
 * Creates the add-ons. Which add-on settings are used depends on the Kubernetes version that the API servers will run
 * after this `pulumi up`. If that version isn't known yet, the function returns a promise.
 */
export function createAddOns(
  nodes: NodeComponents | Promise<NodeComponents>,
  { provider }: KubernetesProvider,
  opts: pulumi.ComponentResourceOptions,
): ClusterWithAddOns | Promise<ClusterWithAddOns> {
  return whenResolved(nodes, (created) =>
    whenResolved(created.addOns, (addOns) => ({
      ...created,
      addOns: new AddOns("add-ons", { addOns, provider, nodes: created.controlPlane }, opts),
    })),
  );
}
