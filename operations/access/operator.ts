/** An administrator's access to the API: an open connection, and a client certificate that is signed in memory with the cluster's CA. */
import type { Plan } from "../../model/plan";
import type { CertificateAndKey } from "../../pki/bundle";
import { clientCertificate } from "../../pki/client-certificate";
import type { Deployed } from "../deployed";
import { AwsLookups } from "./aws-lookups";
import { type Listener, openLocalPort } from "./local-port";

/** Longer than any run, because client-go closes every connection when it gets a new certificate. */
const HOURS = 12;

export interface Operator {
  readonly plan: Plan;
  /** PEM certificate of the cluster's CA. */
  readonly authority: string;
  readonly client: CertificateAndKey;
  readonly until: Date;
}

/** Rejects with ExpectedError if this machine can't call the API. */
export async function openAsOperator(
  { config, plan }: Pick<Deployed, "config" | "plan">,
  listener: Listener,
): Promise<Operator> {
  const aws = new AwsLookups(config);
  const { k8s } = (await aws.bundle()).certs;
  const now = new Date();
  const [client] = await Promise.all([
    clientCertificate({
      authority: k8s,
      commonName: "palisade-operator",
      // This group needs no RBAC binding, and none exists before the first add-ons.
      organizations: ["system:masters"],
      now,
      hours: HOURS,
    }),
    openLocalPort({ plan, aws, authority: k8s.crt, listener }),
  ]);
  return { plan, authority: k8s.crt, client, until: new Date(now.getTime() + HOURS * 3_600_000) };
}
