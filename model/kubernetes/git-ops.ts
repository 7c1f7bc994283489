/** Namespaces of application teams whose contents come from Git, and the namespace of Flux, which brings them. */

import type { StackConfig } from "../../config/schema";
import { ARTIFACTS_PORT, FLUX_NAMESPACE } from "../add-ons/flux";
import type { Surroundings } from "./allowed-traffic";
import { POD_NETWORK } from "./cluster-dns";
import { namespaceObjects } from "./namespace";
import { type KubernetesObject, type ObjectGroup, OURS } from "./object";

const RBAC = "rbac.authorization.k8s.io";
/** Service account that a repository is applied as. */
const ACCOUNT = "flux";

type Repository = StackConfig["gitOps"]["repositories"][number];

export function gitOpsSystem(surroundings: Surroundings): ObjectGroup {
  const [source, kustomize] = [{ app: "source-controller" }, { app: "kustomize-controller" }];
  return {
    name: FLUX_NAMESPACE,
    after: [POD_NETWORK],
    objects: namespaceObjects(
      {
        name: FLUX_NAMESPACE,
        quota: { pods: "10" },
        allow: {
          api: { to: "kubernetes-api" },
          repositories: { from: source, to: "internet" },
          artifacts: { from: kustomize, to: source, ports: [ARTIFACTS_PORT] },
        },
      },
      surroundings,
    ),
  };
}

export function gitOpsNamespaces({ gitOps }: StackConfig, surroundings: Surroundings): readonly ObjectGroup[] {
  return gitOps.repositories.map((repository) => ({
    name: `repository-${repository.namespace}`,
    after: ["flux", "admission", "pod-isolation"],
    objects: [
      ...namespaceObjects({ ...repository, name: repository.namespace }, surroundings),
      ...rights(repository),
      ...source(repository),
    ],
  }));
}

/**
 * `edit` is Kubernetes' own role: workloads, their settings and network policies, but no quotas, no limits, and no
 * rights for others. It doesn't know routes and volume snapshots.
 */
function rights({ namespace }: Repository): readonly KubernetesObject[] {
  const metadata = (name: string) => ({ name, namespace, labels: OURS });
  const binding = (name: string, kind: "ClusterRole" | "Role") => ({
    apiVersion: `${RBAC}/v1`,
    kind: "RoleBinding",
    metadata: metadata(`${ACCOUNT}-${name}`),
    roleRef: { apiGroup: RBAC, kind, name },
    subjects: [{ kind: "ServiceAccount", name: ACCOUNT, namespace }],
  });
  const grant = (name: string, group: string, resources: readonly string[]): readonly KubernetesObject[] => {
    const verbs = ["get", "list", "watch", "create", "update", "patch", "delete"];
    const rules = [{ apiGroups: [group], resources, verbs }];
    return [{ apiVersion: `${RBAC}/v1`, kind: "Role", metadata: metadata(name), rules }, binding(name, "Role")];
  };
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata: metadata(ACCOUNT), automountServiceAccountToken: false },
    binding("edit", "ClusterRole"),
    ...grant("routes", "gateway.networking.k8s.io", ["grpcroutes", "httproutes"]),
    ...grant("snapshots", "snapshot.storage.k8s.io", ["volumesnapshots"]),
  ];
}

function source({ namespace, url, branch, path, signIn, wait }: Repository): readonly KubernetesObject[] {
  const metadata = { name: "applications", namespace, labels: OURS };
  return [
    {
      apiVersion: "source.toolkit.fluxcd.io/v1",
      kind: "GitRepository",
      metadata,
      spec: {
        interval: "1m",
        url,
        ref: { branch },
        ...(signIn === undefined ? {} : { secretRef: { name: signIn } }),
      },
    },
    {
      apiVersion: "kustomize.toolkit.fluxcd.io/v1",
      kind: "Kustomization",
      metadata,
      spec: {
        interval: "10m",
        retryInterval: "1m",
        path,
        // What is no longer in the repository is deleted.
        prune: true,
        wait,
        // The default is the interval, for which an unhealthy rollout would hold up the commit that fixes it.
        timeout: "5m",
        serviceAccountName: ACCOUNT,
        sourceRef: { kind: "GitRepository", name: metadata.name },
        targetNamespace: namespace,
      },
    },
  ];
}
