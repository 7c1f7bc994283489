/** Plans the application teams' namespaces whose contents Flux applies from a repository. */

import { GIT_OPS_REVISION_FIELD_NAMES, type GitOpsRepository, isOciUrl } from "../../config/schema/git-ops-schema";
import type { StackConfig } from "../../config/schema/schema";
import { getStandbyStage } from "../../config/schema/standby-schema";
import { FLUX_SERVICE_ACCOUNT, MANAGED_FLUX_SOURCE_NAME } from "../add-ons/flux-names";
import { buildRoleArn } from "../names";
import { supportsMutatingAdmissionPolicies } from "./admission";
import type { NamespacePlanningInputs } from "./allowed-traffic";
import { planSuspensionPermissions } from "./flux-suspension";
import { FLUX_HELM_RESOURCES_BY_RBAC_ROLE } from "./helm-admission";
import { buildNamespaceObjects } from "./namespace";
import { buildManagingRole, TEAM_RESOURCES_BY_RBAC_ROLE } from "./namespace-groups";
import {
  buildRoleBinding,
  type KubernetesObject,
  type KubernetesObjectGroup,
  MANAGED_BY_PALISADE_LABEL,
} from "./object";
import { buildPodRoleConfigMap, getPodRolePrefix } from "./pod-role";

/**
 * Plans the Kubernetes objects for each repository in `gitOps`: its namespace, Flux's permissions there, and its Flux
 * source and Kustomization.
 */
export function planRepositoryNamespaces(
  config: StackConfig,
  context: NamespacePlanningInputs,
): readonly KubernetesObjectGroup[] {
  const { gitOps } = config;
  const isWaiting = getStandbyStage(config) === "waiting";
  return gitOps.repositories.map((repository) => ({
    name: `repository-${repository.namespace}`,
    after: ["flux", "admission", "pod-isolation", "team-isolation"],
    adoptedNamespace: repository.namespace,
    objects: [
      ...buildNamespaceObjects({ ...repository, name: repository.namespace }, context),
      ...planFluxPermissions(repository, gitOps.helmController),
      ...planPodRoleConfigMaps(config, repository),
      // A team must not resume its repository in a standby that waits, whose data isn't restored yet.
      ...(isWaiting ? [] : planSuspensionPermissions(repository)),
      ...planFluxObjects(repository, isWaiting),
    ],
  }));
}

/**
 * Plans the ConfigMaps that give pods the roles in `podRoles`. Their names differ from those that `PodRole` uses, so
 * that adding an entry creates the new ConfigMap before the old one is deleted.
 */
function planPodRoleConfigMaps(
  config: StackConfig,
  { namespace, podRoles = {} }: GitOpsRepository,
): readonly KubernetesObject[] {
  if (!supportsMutatingAdmissionPolicies(config)) return [];
  return Object.entries(podRoles).map(([serviceAccount, role]) =>
    buildPodRoleConfigMap(`pod-role-${serviceAccount}`, namespace, {
      serviceAccount,
      roleArn: buildRoleArn(config, `${getPodRolePrefix(config)}${role}`),
      region: config.account.region,
    }),
  );
}

/**
 * Plans the service account as which Flux applies a repository, and its permissions in the namespace. Kubernetes'
 * built-in role `edit` covers workloads, their settings and network policies, but not quotas, limits or granting
 * permissions to others. Routes and volume snapshots get their own Roles, because `edit` doesn't cover them.
 */
function planFluxPermissions({ namespace }: GitOpsRepository, hasHelm: boolean): readonly KubernetesObject[] {
  const metadata = (name: string) => ({ name, namespace, labels: MANAGED_BY_PALISADE_LABEL });
  const binding = (name: string, kind: "ClusterRole" | "Role") =>
    buildRoleBinding(metadata(`${FLUX_SERVICE_ACCOUNT}-${name}`), { kind, name }, [
      { kind: "ServiceAccount", name: FLUX_SERVICE_ACCOUNT, namespace },
    ]);
  // The Roles for Helm don't grant the `status` subresources. Flux's controllers trust an object's status for the URL
  // of an artifact and the namespace of a release, so a team must not be able to write it.
  const roles = [
    ...Object.entries(TEAM_RESOURCES_BY_RBAC_ROLE),
    ...(hasHelm ? Object.entries(FLUX_HELM_RESOURCES_BY_RBAC_ROLE) : []),
  ];
  return [
    {
      apiVersion: "v1",
      kind: "ServiceAccount",
      metadata: metadata(FLUX_SERVICE_ACCOUNT),
      automountServiceAccountToken: false,
    },
    binding("edit", "ClusterRole"),
    ...roles.flatMap(([name, managed]) => [buildManagingRole(metadata(name), [managed]), binding(name, "Role")]),
  ];
}

/**
 * Returns the `spec.ref` of a repository's Flux source. The default is the tag "latest" for OCI, and the branch "main"
 * for Git.
 */
export function selectFluxSourceRef(repository: GitOpsRepository): Readonly<Record<string, string | undefined>> {
  const name = GIT_OPS_REVISION_FIELD_NAMES.find((key) => repository[key] !== undefined);
  if (name !== undefined) return { [name]: repository[name] };
  return isOciUrl(repository.url) ? { tag: "latest" } : { branch: "main" };
}

/**
 * Returns a kustomize patch that drops the Namespace object from a repository's manifests, because Flux has no
 * permission to apply it. Palisade manages the Namespace itself, because the Namespace's labels set the Pod Security
 * level.
 */
function dropNamespace(name: string): object {
  const patch = JSON.stringify({ $patch: "delete", apiVersion: "v1", kind: "Namespace", metadata: { name } });
  return { target: { version: "v1", kind: "Namespace", name }, patch };
}

/** Plans the Flux source of a repository, and the Kustomization that applies it. */
function planFluxObjects(repository: GitOpsRepository, isSuspended: boolean): readonly KubernetesObject[] {
  const { namespace, url, path, signIn, wait, decryption, postBuild } = repository;
  const metadata = { name: MANAGED_FLUX_SOURCE_NAME, namespace, labels: MANAGED_BY_PALISADE_LABEL };
  const kind = isOciUrl(url) ? "OCIRepository" : "GitRepository";
  return [
    {
      apiVersion: "source.toolkit.fluxcd.io/v1",
      kind,
      metadata,
      spec: {
        interval: "1m",
        url,
        ref: selectFluxSourceRef(repository),
        ...(signIn === undefined ? {} : { secretRef: { name: signIn } }),
      },
    },
    {
      apiVersion: "kustomize.toolkit.fluxcd.io/v1",
      kind: "Kustomization",
      metadata,
      spec: {
        ...(isSuspended && { suspend: true }),
        interval: "10m",
        retryInterval: "1m",
        path,
        // Flux deletes the objects that are no longer in the repository.
        prune: true,
        wait,
        // By default, the timeout equals the interval of 10 minutes. It is shorter here, because an unhealthy rollout
        // holds up the commit that fixes it until the timeout ends.
        timeout: "5m",
        serviceAccountName: FLUX_SERVICE_ACCOUNT,
        sourceRef: { kind, name: metadata.name },
        targetNamespace: namespace,
        patches: [dropNamespace(namespace)],
        ...(decryption && { decryption }),
        ...(postBuild && { postBuild }),
      },
    },
  ];
}
