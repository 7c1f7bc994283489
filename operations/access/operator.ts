/**
 * Gives an administrator access to the Kubernetes API: an open connection, and a client certificate that is signed in
 * memory with the cluster's CA.
 */
import { OPERATORS_PREFIX } from "../../model/kubernetes/people";
import type { Plan } from "../../model/plan";
import { type CertificateAndKey, joinTrusted, type SecretsBundle } from "../../pki/bundle";
import { clientCertificate } from "../../pki/client-certificate";
import { deriveControlPlaneToken, digestToken } from "../../pki/join-tokens";
import type { Deployed } from "../deployed";
import { ask, type KubernetesApi } from "../kubernetes/api";
import { AwsLookups } from "./aws-lookups";
import { type Listener, openLocalPort } from "./local-port";

/**
 * The lifetime of the client certificate. It is longer than any run, because client-go closes every connection when it
 * gets a new certificate.
 */
const HOURS = 12;
const OWNERSHIP_POLICY =
  "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/what-palisade-makes-stays-palisades";

/** An administrator's credentials for the Kubernetes API at its local port. */
export interface Operator {
  readonly plan: Plan;
  /** The PEM certificate of the cluster's CA. */
  readonly authority: string;
  readonly client: CertificateAndKey;
  /** The time at which the client certificate expires. */
  readonly until: Date;
}

/**
 * Opens the API's local port, and signs an administrator's client certificate with the CA from the secrets bundle.
 * Rejects with `ExpectedError` if this machine can't call the API.
 */
export async function openAsOperator(
  { config, plan }: Pick<Deployed, "config" | "plan">,
  listener: Listener,
): Promise<Operator> {
  const aws = new AwsLookups(config);
  const bundle = await aws.bundle();
  const authority = joinTrusted(bundle, "k8s");
  const now = new Date();
  await openLocalPort({ plan, aws, authority, listener });
  const { localPort: port, serverName: name } = plan.access.kubernetes;
  const client = await signOperator(bundle, { server: { host: "127.0.0.1", port }, name, authority }, now);
  return { plan, authority, client, until: new Date(now.getTime() + HOURS * 3_600_000) };
}

/**
 * Signs an administrator's client certificate for the operators' group, whose RBAC binding `revoke` can remove.
 *
 * If the API's answer shows that RBAC or the admission policy doesn't know that group yet, the certificate is signed
 * for system:masters instead, which can't be revoked. The `pulumi up` that creates, upgrades or repairs those objects
 * needs that fallback.
 */
export async function signOperator(
  bundle: SecretsBundle,
  api: Omit<KubernetesApi, "client">,
  now: Date,
): Promise<CertificateAndKey> {
  const sign = (group: string): Promise<CertificateAndKey> =>
    clientCertificate({
      authority: bundle.certs.k8s,
      commonName: "palisade-operator",
      organizations: [group],
      now,
      hours: HOURS,
    });
  const client = await sign(OPERATORS_PREFIX + digestToken(deriveControlPlaneToken(bundle)));
  const answer = await ask({ ...api, client }, "GET", OWNERSHIP_POLICY).catch(() => undefined);
  const isForbiddenOrMissing = answer?.status === 403 || answer?.status === 404;
  const policyLacksGroup = answer?.status === 200 && !answer.text.includes(`'${OPERATORS_PREFIX}'`);
  return isForbiddenOrMissing || policyLacksGroup ? await sign("system:masters") : client;
}
