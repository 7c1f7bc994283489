/** Parses references to container images as a container runtime does, and lists the allowed image sources. */

/**
 * The allowed repository prefixes, each with the images that come from it. Anybody can publish in a public registry, so
 * only individual organizations are listed.
 */
export const ALLOWED_IMAGE_SOURCES: ReadonlyMap<string, string> = new Map([
  ["registry.k8s.io/", "Kubernetes' own components"],
  ["gcr.io/etcd-development/", "etcd, as its authors publish it"],
  ["ghcr.io/siderolabs/", "Talos and its extensions"],
  ["ghcr.io/postfinance/", "the approver of kubelets' certificates"],
  ["ghcr.io/fluxcd/", "Flux"],
  ["factory.talos.dev/", "Talos' installers"],
  ["quay.io/cilium/", "Cilium, Hubble and Tetragon"],
  ["docker.io/falcosecurity/", "Falco"],
  ["docker.io/fluent/", "the log forwarder"],
  ["docker.io/aquasec/kube-bench", "the CIS benchmark"],
  ["public.ecr.aws/falcosecurity/", "Falco, without a mirror of Docker Hub"],
  ["ghcr.io/fluent/", "the log forwarder, without a mirror of Docker Hub"],
  ["public.ecr.aws/aquasecurity/kube-bench", "the CIS benchmark, without a mirror of Docker Hub"],
  ["quay.io/jetstack/", "cert-manager"],
  ["public.ecr.aws/ebs-csi-driver/", "the driver of EBS volumes"],
  ["public.ecr.aws/eks-distro/kubernetes-csi/", "the sidecars of that driver"],
]);

const DIGEST = /@sha256:[0-9a-f]{64}$/;

export function hasImageDigest(image: string): boolean {
  return DIGEST.test(image);
}

/**
 * Returns the full repository of an image, such as "docker.io/library/nginx" for "nginx:1.27". The first path element
 * is the registry if it looks like a host name.
 */
export function getImageRepository(image: string): string {
  const name = image.replace(/@.*$/, "").replace(/:[^:/]*$/, "");
  const [first = "", ...rest] = name.split("/");
  if (rest.length > 0 && (/[.:]/.test(first) || first === "localhost")) {
    return first === "index.docker.io" ? ["docker.io", ...rest].join("/") : name;
  }
  return rest.length > 0 ? `docker.io/${name}` : `docker.io/library/${name}`;
}

/** Returns the narrowest entry of `applications.images` for an image: "docker.io/library/" for "docker.io/nginx". */
function getImageSource(image: string): string {
  const source = getImageRepository(image).replace(/[^/]*$/, "");
  return source === "docker.io/" ? "docker.io/library/" : source;
}

/** Returns whether an entry of `applications.images` admits an image. */
export function isFromListedSource(image: string, sources: readonly string[]): boolean {
  return sources.some((source) => getImageSource(image).startsWith(source));
}

/** Returns the entries of `applications.images` to propose for images. None is a whole public registry. */
export function proposeImageSources(images: readonly string[]): readonly string[] {
  return images.map(getImageSource).filter((source) => !PUBLIC_REGISTRIES.includes(source.slice(0, -1)));
}

/** The registries in which anybody can publish. */
const PUBLIC_REGISTRIES = ["docker.io", "gcr.io", "ghcr.io", "public.ecr.aws", "quay.io", "registry.gitlab.com"];

/**
 * Returns whether an image comes from an allowed source. With `allowPrivateRegistries`, any registry that is not in
 * `PUBLIC_REGISTRIES` is allowed too. Callers set it when they don't know the team's own registries, such as in a stack
 * that Palisade did not create.
 */
export function isFromAllowedImageSource(image: string, allowPrivateRegistries: boolean): boolean {
  const repository = getImageRepository(image);
  const host = repository.slice(0, repository.indexOf("/"));
  const hasAllowedPrefix = [...ALLOWED_IMAGE_SOURCES.keys()].some((prefix) => repository.startsWith(prefix));
  return hasAllowedPrefix || (allowPrivateRegistries && !PUBLIC_REGISTRIES.includes(host));
}
