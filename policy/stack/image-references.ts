/** References to container images, as a container runtime completes them. */

/** Allowed sources of images, and what comes from each. Anybody can publish in a public registry, so only single organisations are listed. */
export const REGISTRIES: ReadonlyMap<string, string> = new Map([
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

export function hasDigest(image: string): boolean {
  return DIGEST.test(image);
}

/** "docker.io/library/nginx" of "nginx:1.27": the registry is the first part where that could be a host. */
export function repositoryOf(image: string): string {
  const name = image.replace(/@.*$/, "").replace(/:[^:/]*$/, "");
  const [first = "", ...rest] = name.split("/");
  if (rest.length > 0 && (/[.:]/.test(first) || first === "localhost")) {
    return first === "index.docker.io" ? ["docker.io", ...rest].join("/") : name;
  }
  return rest.length > 0 ? `docker.io/${name}` : `docker.io/library/${name}`;
}

/** Registries in which everybody can publish. */
const PUBLIC = ["docker.io", "gcr.io", "ghcr.io", "public.ecr.aws", "quay.io", "registry.gitlab.com"];

/** `elsewhere`: in a stack that Palisade did not make, whose own registries nobody listed; one in which everybody can publish is none of them. */
export function isListed(image: string, elsewhere: boolean): boolean {
  const repository = repositoryOf(image);
  const host = repository.slice(0, repository.indexOf("/"));
  return (
    [...REGISTRIES.keys()].some((prefix) => repository.startsWith(prefix)) || (elsewhere && !PUBLIC.includes(host))
  );
}
