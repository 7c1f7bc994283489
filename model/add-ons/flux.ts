/** Flux: applies what application teams have in their repositories. */
import type { StackConfig } from "../../config/schema/schema";
import { FLUX } from "./pins";
import { ON_CONTROL_PLANES, TOLERATES_CONTROL_PLANES, WORKING_NODES } from "./placement";
import { partsOf, type ReleasePlan } from "./release";

export const FLUX_NAMESPACE = "flux-system";
/** Where the source controller serves the contents of repositories. */
export const ARTIFACTS_PORT = 9090;

/** Service account that a repository is applied as, in its own namespace. */
export const FLUX_ACCOUNT = "flux";

/**
 * A Helm repository's index may name any URL, and network policies don't see a pod's connections to itself. So a team
 * could have the source controller download another team's chart from its own file server. That speaks plain HTTP,
 * which gets a proxy that doesn't exist. Go uses no proxy for loopback addresses, so the server doesn't listen there.
 */
const WITHOUT_OWN_ARTIFACTS = {
  container: { additionalArgs: [`--storage-addr=$(POD_IP):${ARTIFACTS_PORT}`] },
  extraEnv: [
    { name: "POD_IP", valueFrom: { fieldRef: { fieldPath: "status.podIP" } } },
    { name: "HTTP_PROXY", value: "http://plain-http-is-disabled.invalid." },
  ],
};
/** The only host that a remote base could be on is that file server. */
const WITHOUT_REMOTE_BASES = { container: { additionalArgs: ["--no-remote-bases=true"] } };

export function planFlux({ gitOps: { helmController: hasHelm = false } }: StackConfig): ReleasePlan {
  const { chart, helm, kustomize, source, startCheck } = FLUX;
  const controller = (image: string) => {
    const { repository, tag } = partsOf(image);
    return {
      image: repository,
      tag,
      // It can act as any account that it finds in a namespace.
      nodeSelector: ON_CONTROL_PLANES,
      tolerations: TOLERATES_CONTROL_PLANES,
      resources: { requests: { cpu: "50m", memory: "64Mi" }, limits: { memory: "512Mi" } },
    };
  };
  const off = { create: false };
  return {
    name: "flux",
    namespace: FLUX_NAMESPACE,
    after: [...WORKING_NODES, FLUX_NAMESPACE],
    purpose: "application teams' repositories",
    chart,
    images: [source, kustomize, ...(hasHelm ? [helm] : []), startCheck],
    values: {
      // Each repository is applied with the rights of an account in its own namespace. Most HelmReleases name none.
      multitenancy: { enabled: true, privileged: false, defaultServiceAccount: hasHelm ? FLUX_ACCOUNT : "default" },
      cli: controller(startCheck),
      sourceController: { ...controller(source), ...(hasHelm && WITHOUT_OWN_ARTIFACTS) },
      kustomizeController: { ...controller(kustomize), ...(hasHelm && WITHOUT_REMOTE_BASES) },
      helmController: hasHelm ? { create: true, ...controller(helm) } : off,
      imageAutomationController: off,
      imageReflectionController: off,
      notificationController: off,
      // It would add rights over repositories to everybody who may view or edit a namespace.
      rbac: { createAggregation: false },
      // Its policies allow all traffic out.
      policies: off,
    },
  };
}
