import type { EditableState } from "../../support/policy/recorded-states";

const REQUEST = "tls:index/certRequest:CertRequest";
const NAME = "administrator";

/** Adds a client certificate above RBAC, and the request that it answers. Returns the name of both. */
export function addAdministrator(draft: EditableState, validityPeriodHours: number): string {
  draft.add(REQUEST, NAME, { subject: { organization: "system:masters" } }, {});
  const references = { certRequestPem: draft.named(REQUEST, NAME) };
  draft.add("tls:index/locallySignedCert:LocallySignedCert", NAME, { validityPeriodHours }, references);
  return NAME;
}
