/**
 * Lists the images, charts and endpoints that the environment pulls from or connects to, so that a site without
 * internet access knows what to mirror.
 */

import { getTalosSchematicId } from "../config/schema/image-contents";
import type { AmiSelector, StackConfig } from "../config/schema/schema";
import { findTalosVersion, getTalosVersion, type TalosImageTags } from "../config/schema/talos-versions";
import { KUBE_BENCH_ADD_ON } from "./add-ons/kube-bench";
import { LOG_FORWARDER_ADD_ON } from "./add-ons/log-forwarder";
import { type AddOnsPlan, listHelmReleases } from "./add-ons/plan";
import { getLocalChartPath } from "./add-ons/release";
import { compareReleaseVersions } from "./control-plane/cluster-target";
import { getKubernetesComponentImage } from "./machine/api-server";
import { getKubeletImage } from "./machine/kubelet";
import { DISCOVERY_SERVICE_URL } from "./machine/network";
import { getDiscoveryMode } from "./machine/plan";
import { planVpcEndpoints } from "./network/endpoints";
import { chooseImageReferenceToPull } from "./registries";

/** An image, chart or endpoint that the environment depends on. */
export interface ImageReference {
  readonly kind: "machine-image" | "container-image" | "endpoint" | "chart";
  /** The upstream name of the image, chart or endpoint. */
  readonly reference: string;
  readonly usedBy: string;
  /**
   * The location from which this environment gets an image or chart, with mirrors applied. For an endpoint, it says how
   * the endpoint is reached, such as "internet".
   */
  readonly source: string;
  /** Set if the tag is that of an earlier Talos release, because Palisade doesn't know this release's. */
  readonly guessed?: true;
}

/** Lists the environment's machine images, container images, charts and endpoints, in that order. */
export function planImages(config: StackConfig, addOns: AddOnsPlan): readonly ImageReference[] {
  const containers = listContainerImages(config, addOns);
  return [...listMachineImages(config), ...containers, ...listCharts(addOns), ...listEndpoints(config, containers)];
}

function listMachineImages(config: StackConfig): readonly ImageReference[] {
  const { bastion } = config.access;
  return [
    describeMachineImage(config, config.talos.image, "control planes and workers"),
    ...listPoolImages(config),
    ...(bastion === undefined ? [] : [describeMachineImage(config, bastion.image, "bastion")]),
  ];
}

/** Lists the machine images of worker pools that differ from the default Talos image, each once. */
function listPoolImages(config: StackConfig): readonly ImageReference[] {
  const images = config.workers.flatMap(({ name, image }) =>
    image ? describeMachineImage(config, image, `pool ${name}`) : [],
  );
  const all = [describeMachineImage(config, config.talos.image, ""), ...images].map(({ reference }) => reference);
  return images.filter(({ reference }, index) => all.indexOf(reference) > index);
}

function describeMachineImage(config: StackConfig, image: AmiSelector, usedBy: string): ImageReference {
  const reference = "id" in image ? image.id : `${image.owner}/${image.name}`;
  return { kind: "machine-image", reference, usedBy, source: `EC2 images of ${config.account.region}` };
}

function listContainerImages(config: StackConfig, addOns: AddOnsPlan): readonly ImageReference[] {
  const { version } = config.talos;
  const schematic = getTalosSchematicId(config);
  const release = { kubernetes: config.kubernetes.version };
  const pins = getTalosImageTags(version);
  const guessed = !hasKnownTalosImages(version);
  const images: readonly (readonly [reference: string, usedBy: string, isGuessed?: boolean])[] = [
    [getKubernetesComponentImage("kube-apiserver", release), "control planes"],
    [getKubernetesComponentImage("kube-controller-manager", release), "control planes"],
    [getKubernetesComponentImage("kube-scheduler", release), "control planes"],
    [`registry.k8s.io/etcd:${pins.etcd}`, "control planes", guessed],
    [getKubeletImage(release), "every node"],
    [`registry.k8s.io/pause:${pins.pause}`, "every pod", guessed],
    [`registry.k8s.io/coredns/coredns:${pins.coreDns}`, "cluster DNS", guessed],
    [`factory.talos.dev/aws-installer/${schematic}:${version}`, "Talos upgrades in place"],
    ...listAddOnImages(config, addOns),
  ];
  return images.map(([reference, usedBy, isGuessed]) => ({
    kind: "container-image",
    reference,
    usedBy,
    source: getMirroredReference(config, reference),
    ...(isGuessed === true && { guessed: true }),
  }));
}

function listAddOnImages(
  config: StackConfig,
  addOns: AddOnsPlan,
): readonly (readonly [reference: string, usedBy: string])[] {
  const { image, purpose } = addOns.certificateApprover;
  return [
    [image, purpose],
    [chooseImageReferenceToPull(config, LOG_FORWARDER_ADD_ON.image), "logs of nodes"],
    [chooseImageReferenceToPull(config, KUBE_BENCH_ADD_ON.image), "CIS benchmark, and the command verify"],
    ...listHelmReleases(addOns).flatMap((release) => release.images.map((name) => [name, release.purpose] as const)),
  ];
}

/** Lists the add-ons' Helm charts. Only the machine that runs Pulumi needs them, and nodes don't. */
function listCharts(addOns: AddOnsPlan): readonly ImageReference[] {
  return listHelmReleases(addOns).map(({ chart, purpose }) => ({
    kind: "chart",
    reference: chart.url,
    usedBy: purpose,
    source: getLocalChartPath(chart),
  }));
}

/**
 * Returns an image's location in its registry's mirror, or the reference itself if the registry has no mirror. If the
 * mirror serves several registries at one address, the result ends with "(ns=<registry>)", the query parameter by which
 * a client selects the registry.
 */
function getMirroredReference(config: StackConfig, reference: string): string {
  const [registry, path] = splitRegistry(reference);
  const mirror = config.registryMirrors.find((candidate) => candidate.registry === registry);
  if (mirror === undefined) return reference;
  const shared = config.registryMirrors.some((other) => other !== mirror && other.endpoint === mirror.endpoint);
  const mirrorAddress = mirror.endpoint.replace(/^https:\/\/|\/+$/g, "");
  const namespaceNote = shared ? ` (ns=${registry})` : "";
  return `${mirrorAddress}/${path}${namespaceNote}`;
}

function splitRegistry(reference: string): readonly [registry: string, path: string] {
  const slash = reference.indexOf("/");
  return [reference.slice(0, slash), reference.slice(slash + 1)];
}

function listEndpoints(config: StackConfig, containers: readonly ImageReference[]): readonly ImageReference[] {
  const { interfaces, s3 } = planVpcEndpoints(config);
  const { siem } = config.logs;
  return [
    ...interfaces.map(({ serviceName, reason }) => describeEndpoint(serviceName, reason, "interface endpoint")),
    describeEndpoint(s3.serviceName, "image layers and backups", "gateway endpoint"),
    ...listMirrorEndpoints(config),
    ...(siem === undefined ? [] : [describeEndpoint(siem.endpoint, "log collector", siem.cidrs.join(", "))]),
    ...(config.network.mode === "public-egress" ? listRegistryEndpoints(containers) : []),
    ...(getDiscoveryMode(config) === "service"
      ? [describeEndpoint(DISCOVERY_SERVICE_URL, "Talos cluster discovery (encrypted by the nodes)", "internet")]
      : []),
  ];
}

/** Lists one endpoint for each registry mirror address, with the networks that are opened for it. */
function listMirrorEndpoints(config: StackConfig): readonly ImageReference[] {
  const addresses = [...new Set(config.registryMirrors.map((mirror) => mirror.endpoint))];
  return addresses.map((address) => {
    const mirrors = config.registryMirrors.filter((mirror) => mirror.endpoint === address);
    const networks = [...new Set(mirrors.flatMap(({ cidrs }) => cidrs))].join(", ");
    const registries = mirrors.map(({ registry }) => registry).join(", ");
    return describeEndpoint(address, `registry mirror of ${registries}`, networks === "" ? "internet" : networks);
  });
}

/**
 * Lists the registries without a mirror, which nodes reach through NAT. Registries redirect downloads to other hosts,
 * which aren't listed because they change without notice.
 */
function listRegistryEndpoints(containers: readonly ImageReference[]): readonly ImageReference[] {
  const unmirrored = containers.filter(({ reference, source }) => reference === source);
  const registries = [...new Set(unmirrored.map(({ reference }) => splitRegistry(reference)[0]))];
  return registries.map((registry) => describeEndpoint(`https://${registry}`, "nodes pull images", "internet"));
}

function describeEndpoint(reference: string, usedBy: string, source: string): ImageReference {
  return { kind: "endpoint", reference, usedBy, source };
}

/**
 * Returns the image tags that a Talos release such as "v1.14.1" uses: those of the newest row that isn't newer than the
 * release. They are a guess unless `hasKnownTalosImages` is true. Throws for a minor release that the table lacks.
 */
export function getTalosImageTags(talosVersion: string): TalosImageTags {
  const rows = getTalosVersion(talosVersion).images;
  return rows.findLast(({ read }) => compareReleaseVersions(read, talosVersion) <= 0) ?? rows[0];
}

/** Returns whether the image tags of a Talos release were read from its source. A patch release may change them. */
export function hasKnownTalosImages(talosVersion: string): boolean {
  const rows = findTalosVersion(talosVersion)?.images ?? [];
  return rows.some(({ read }) => compareReleaseVersions(read, talosVersion) >= 0);
}
