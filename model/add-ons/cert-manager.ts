/** cert-manager: gets the certificate of the applications' domain, and renews it. */
import type { StackConfig } from "../../config/schema/schema";
import { podIdentity } from "../iam/pod-identity";
import { CERT_MANAGER as ACCOUNT } from "./accounts";
import { CERT_MANAGER } from "./pins";
import { ON_CONTROL_PLANES, TOLERATES_CONTROL_PLANES, WORKING_NODES } from "./placement";
import { type ReleasePlan, tagOf } from "./release";

/** Port of the webhook, which the API server calls. */
export const WEBHOOK_PORT = 10250;

export function planCertManager(config: StackConfig): ReleasePlan {
  const { chart, controller, injector, startCheck, webhook } = CERT_MANAGER;
  const { env, volumes, volumeMounts } = podIdentity(config, "pod-certificates");
  // It can read every secret of the cluster, as can the injector.
  const placed = { nodeSelector: ON_CONTROL_PLANES, tolerations: TOLERATES_CONTROL_PLANES };
  const part = (image: string) => ({
    ...placed,
    image: { tag: tagOf(image) },
    resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "512Mi" } },
  });
  return {
    name: chart.name,
    namespace: ACCOUNT.namespace,
    after: [...WORKING_NODES, `${ACCOUNT.namespace}-namespace`],
    purpose: "certificates of applications",
    chart,
    images: [controller, injector, webhook, startCheck],
    values: {
      crds: { enabled: true },
      global: { leaderElection: { namespace: ACCOUNT.namespace } },
      ...part(controller),
      extraEnv: env,
      volumes,
      volumeMounts,
      // Whether the record is there is asked of the cluster's own resolver: nodes can't reach name servers on the internet.
      dns01RecursiveNameserversOnly: true,
      prometheus: { enabled: false },
      webhook: { ...part(webhook), securePort: WEBHOOK_PORT },
      cainjector: part(injector),
      startupapicheck: part(startCheck),
    },
  };
}
