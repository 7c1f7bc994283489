/** Restricts the workloads of a rehearsal: CronJobs start no Jobs, and pods reach nothing outside the VPC. */
import { buildPolicyWithBinding, buildResourceRule } from "../../model/kubernetes/admission-policy";
import { CILIUM_POD_NAMESPACE_LABEL } from "../../model/kubernetes/allowed-traffic";
import { mergeCidrs } from "../../model/network/cidr";
import { waitFor } from "../incidents/procedure";
import { ignoreApiErrorWithStatusCode, KubernetesApiError, type KubernetesObjectClient } from "../kubernetes/objects";
import type { RehearsalReach } from "./reach";

const NAME = "palisade-rehearsal";
const ADMISSION_API_VERSION = "admissionregistration.k8s.io/v1";
const ADMISSION_PATH = `/apis/${ADMISSION_API_VERSION}`;
const POLICIES_PATH = `${ADMISSION_PATH}/validatingadmissionpolicies`;
const BINDINGS_PATH = `${ADMISSION_PATH}/validatingadmissionpolicybindings`;
const NETWORK_POLICIES_PATH = "/apis/cilium.io/v2/ciliumclusterwidenetworkpolicies";
const SYSTEM_BATCH_PATH = "/apis/batch/v1/namespaces/kube-system";

const PROBE_JOB = {
  metadata: { name: NAME, ownerReferences: [{ apiVersion: "batch/v1", kind: "CronJob", name: NAME, uid: NAME }] },
  spec: { template: { spec: { restartPolicy: "Never", containers: [{ name: NAME, image: NAME }] } } },
};

/**
 * Creates an admission policy that rejects the Jobs of CronJobs, and waits until the API server enforces it. The
 * CronJobs that are in kube-system at its creation are the standby's own, and keep running.
 *
 * Setting `spec.suspend` would not be enough: Pulumi, Helm and Flux may own that field, and before Kubernetes 1.36 no
 * admission policy can set it before the first Job starts.
 */
export async function suspendCronJobs(cluster: KubernetesObjectClient): Promise<void> {
  const own = await cluster.list<{ readonly metadata: { readonly uid: string } }>(`${SYSTEM_BATCH_PATH}/cronjobs`);
  const isSuspended = ["o.kind == 'CronJob'", ...own.map(({ metadata }) => `o.uid != '${metadata.uid}'`)].join(" && ");
  const spec = {
    matchConstraints: { resourceRules: [buildResourceRule("batch", ["jobs"], ["CREATE"])] },
    matchConditions: [
      { name: "suspended", expression: `object.metadata.?ownerReferences.orValue([]).exists(o, ${isSuspended})` },
    ],
    validations: [
      {
        // `kubectl create job --from=cronjob/NAME` sets this annotation.
        expression: "object.metadata.?annotations[?'cronjob.kubernetes.io/instantiate'].orValue('') == 'manual'",
        message: "CronJobs are suspended during the rehearsal of a failover",
        reason: "Forbidden",
      },
    ],
  };
  for (const object of buildPolicyWithBinding("ValidatingAdmissionPolicy", NAME, spec, {
    validationActions: ["Deny"],
  })) {
    const path = object.kind.endsWith("Binding") ? BINDINGS_PATH : POLICIES_PATH;
    await cluster.send("POST", path, object).catch(ignoreApiErrorWithStatusCode(409));
  }
  await waitFor(`the admission policy ${NAME}`, 1, () =>
    cluster.send("POST", `${SYSTEM_BATCH_PATH}/jobs?dryRun=All`, PROBE_JOB).then(
      () => false,
      (error: unknown) =>
        error instanceof KubernetesApiError && error.message.includes(`ValidatingAdmissionPolicy '${NAME}'`),
    ),
  );
}

/**
 * Creates or updates the Cilium policy that denies connections out of the VPC. It also selects namespaces that don't
 * exist yet, and overrides every policy that allows. The admission policy of `suspendCronJobs` owns it, so it is also
 * deleted if somebody deletes that one by hand.
 */
export async function restrictEgress(cluster: KubernetesObjectClient, reach: RehearsalReach): Promise<void> {
  const owner = await cluster.find<{ readonly metadata: { readonly uid: string } }>(`${POLICIES_PATH}/${NAME}`);
  const ownerReferences = [
    { apiVersion: ADMISSION_API_VERSION, kind: "ValidatingAdmissionPolicy", name: NAME, uid: owner?.metadata.uid },
  ];
  const matchExpressions = [
    // `NotIn` alone would also select the endpoints without a namespace: Cilium's health checks, and the gateway.
    { key: CILIUM_POD_NAMESPACE_LABEL, operator: "Exists" },
    {
      key: CILIUM_POD_NAMESPACE_LABEL,
      operator: "NotIn",
      values: [...reach.addOnNamespaces, ...reach.namedNamespaces],
    },
  ];
  const policy = {
    apiVersion: "cilium.io/v2",
    kind: "CiliumClusterwideNetworkPolicy",
    metadata: { name: NAME, ownerReferences },
    spec: {
      endpointSelector: { matchExpressions },
      // Pods that no other policy selects would otherwise lose all their traffic.
      enableDefaultDeny: { ingress: false, egress: false },
      // In Cilium, a CIDR block matches neither pods nor nodes.
      egressDeny: [{ toCIDRSet: [{ cidr: "0.0.0.0/0", except: mergeCidrs([...reach.vpcCidrs, ...reach.s3Cidrs]) }] }],
    },
  };
  const created = await cluster.send("POST", NETWORK_POLICIES_PATH, policy).catch(ignoreApiErrorWithStatusCode(409));
  if (created === undefined) await cluster.send("PATCH", `${NETWORK_POLICIES_PATH}/${NAME}`, policy);
}

/** Deletes both policies if they exist. It doesn't leave the Cilium policy to the garbage collector, which may be late. */
export async function liftRestrictions(cluster: KubernetesObjectClient): Promise<void> {
  for (const path of [NETWORK_POLICIES_PATH, BINDINGS_PATH, POLICIES_PATH]) await cluster.delete(`${path}/${NAME}`);
}
