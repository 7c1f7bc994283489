/** The private hosted zone and the API's name, fixed before anything exists. */
import type { StackConfig } from "../../config/schema/schema";
import { defined } from "../defined";
import { PROJECT } from "../names";

export interface DnsPlan {
  readonly zone: string;
  /** An existing zone for the record. Without it, a private zone is created. */
  readonly hostedZoneId?: string;
  /** api.<zone>. The cluster endpoint is https://<apiName>:6443. */
  readonly apiName: string;
  readonly apiPort: 6443;
}

/** `network.dnsZone`, or "<environment>.palisade.internal": `internal` is reserved for private use and never delegated. */
export function planDns(config: StackConfig): DnsPlan {
  const zone = config.network.dnsZone ?? `${config.environment}.${PROJECT}.internal`;
  return { zone, ...defined({ hostedZoneId: config.network.hostedZoneId }), apiName: `api.${zone}`, apiPort: 6443 };
}
