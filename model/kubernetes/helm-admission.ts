/**
 * Plans the admission policies that keep a team's HelmReleases and Flux sources within its namespace and its service
 * account. Flux's multi-tenancy flags leave gaps. They allow any service account of the namespace, a kubeconfig, the
 * controller's cloud identity, and `dependsOn` across namespaces, whose `readyExpr` can read the other release's
 * values.
 */
import { FLUX_ACCOUNT, FLUX_NAMESPACE } from "../add-ons/flux";
import { IS_ADMINISTRATOR, refusal, rules } from "./admission";
import type { KubernetesObject } from "./object";

/** The name of the Flux source and of the Kustomization that the stack creates for a repository. */
export const OWN_SOURCE = "applications";

/**
 * The resources that a repository may create when the Helm controller is on, by the name of the Role that grants them.
 */
export const HELM_KINDS = {
  "helm-releases": { group: "helm.toolkit.fluxcd.io", resources: ["helmreleases"] },
  "helm-sources": {
    group: "source.toolkit.fluxcd.io",
    resources: ["gitrepositories", "helmcharts", "helmrepositories", "ocirepositories"],
  },
} as const;

/**
 * A match condition for requests by teams. Besides administrators, it exempts Flux's controllers, which set finalizers
 * under their own identities, and Kubernetes' controllers, which empty a namespace that is being deleted.
 */
const BY_TEAMS = {
  name: "by-teams",
  expression: `!(${IS_ADMINISTRATOR}) && !['kube-system', '${FLUX_NAMESPACE}'].exists(n, request.userInfo.username.startsWith('system:serviceaccount:' + n + ':'))`,
};
/** The admission policy variable `spec`. It uses `dyn`, because not every kind of source has every field. */
const SPEC = { name: "spec", expression: "dyn(object).?spec.orValue({})" };

const OWN_ACCOUNT = {
  expression: `variables.spec.?serviceAccountName.orValue('') in ['', '${FLUX_ACCOUNT}']`,
  message: `spec.serviceAccountName must be ${FLUX_ACCOUNT}; remove it`,
};

/** Returns a CEL condition that is true if an optional field is missing, empty, or the object's own namespace. */
function isOwnNamespace(field: string): string {
  return `${field}.orValue('') in ['', request.namespace]`;
}

function requireOwnNamespace(path: string): object {
  return {
    expression: isOwnNamespace(`variables.spec.?${path.replaceAll(".", ".?")}`),
    message: `spec.${path} must be the HelmRelease's own namespace; remove it`,
  };
}

/** Plans the admission policies that restrict the teams' HelmReleases and Flux sources. */
export function confineHelm(): readonly KubernetesObject[] {
  const { "helm-releases": releases, "helm-sources": sources } = HELM_KINDS;
  const common = { matchConditions: [BY_TEAMS], variables: [SPEC] };
  return [
    ...refusal("helm-releases-stay-in-their-namespace", [rules(releases.group, releases.resources)], {
      ...common,
      validations: [
        OWN_ACCOUNT,
        { expression: "!has(variables.spec.kubeConfig)", message: "spec.kubeConfig is not allowed; remove it" },
        ...["targetNamespace", "storageNamespace", "chartRef.namespace", "chart.spec.sourceRef.namespace"].map(
          requireOwnNamespace,
        ),
        {
          expression: `variables.spec.?dependsOn.orValue([]).all(d, ${isOwnNamespace("d.?namespace")})`,
          message: "spec.dependsOn must name HelmReleases of the same namespace; remove the others",
        },
      ],
    }),
    ...refusal("flux-sources-use-their-own-credentials", [rules(sources.group, sources.resources)], {
      ...common,
      validations: [
        OWN_ACCOUNT,
        {
          // The provider "github" is allowed, because a GitHub App's key comes from `secretRef`.
          expression: "variables.spec.?provider.orValue('generic') in ['generic', 'github']",
          message: "spec.provider would use the controller's cloud identity; remove it, and set spec.secretRef",
        },
        {
          expression:
            "variables.spec.?url.orValue('oci://').matches('^(https|oci)://') && variables.spec.?insecure.orValue(false) == false",
          message: "spec.url must use TLS; write https:// or oci://, and remove spec.insecure",
        },
      ],
    }),
    // The stack's source is protected by its name, so that a team can't prepare a source that a later change of the
    // stack file's url would adopt.
    ...refusal(
      "only-the-stack-sets-a-repository",
      [rules(sources.group, ["gitrepositories", "ocirepositories"], ["CREATE", "UPDATE", "DELETE"])],
      {
        matchConditions: [BY_TEAMS],
        validations: [
          {
            expression: `(object == null ? oldObject : object).metadata.name != '${OWN_SOURCE}'`,
            message: `the source ${OWN_SOURCE} comes from gitOps.repositories in the stack file; use another name`,
          },
        ],
      },
    ),
  ];
}
