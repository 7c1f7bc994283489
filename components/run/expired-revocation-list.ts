/**
 * Keeps a new Client VPN endpoint closed while the revocation list has expired. `up` doesn't import such a list, and an
 * endpoint without a list accepts revoked certificates.
 */
import * as pulumi from "@pulumi/pulumi";
import type { DeployedEnvironment } from "../../model/change/deployed";
import type { Plan } from "../../model/plan";
import { hasRevocationListExpired } from "../../pki/revocation-list";
import { createPulumiRunError } from "../nodes/imported-secrets";

const EXPIRED = "palisade:access.clientVpn.revocationList: has expired";
const RENEW = "generate a new list with your CA";

/**
 * Returns the IDs of the only endpoints that may be associated with subnets, which are those that already are. The
 * result is undefined if any endpoint may.
 */
export async function listAllowedVpnEndpoints(
  plan: Plan,
  deployed: DeployedEnvironment | undefined,
): Promise<readonly string[] | undefined> {
  const pem = plan.access.clientVpn?.revocationList;
  if (pem === undefined || !hasRevocationListExpired(pem, new Date())) return undefined;
  if (deployed === undefined) {
    // An offline preview has no state, and deploys nothing.
    if (process.env["PULUMI_NODEJS_MONITOR"] === undefined) return undefined;
    throw createPulumiRunError(
      `${EXPIRED}, so a new VPN endpoint would accept revoked certificates. The run stopped, because Palisade could not read the stack's state to check whether it would create such an endpoint`,
      {
        next: RENEW,
      },
    );
  }
  const associated = deployed.associatedVpnEndpoints ?? [];
  if (associated.length === 0)
    await pulumi.log.warn(
      `${EXPIRED}, so the new VPN endpoint would accept revoked certificates. To prevent that, it is not associated with a subnet, and nobody can connect; ${RENEW}`,
    );
  return associated;
}
