/**
 * Plans the access methods: an SSM bastion without inbound ports, a Client VPN with narrow authorization rules, or
 * both. Also plans how clients reach the Kubernetes API through them.
 */
import { createHash } from "node:crypto";
import type { AmiSelector, StackConfig } from "../config/schema/schema";
import { InternalError } from "./internal-error";
import { describeAlarm } from "./monitoring/alarm-messages";
import { getPhysicalName } from "./names";
import { planDns } from "./network/dns";
import { getTierPlan, type NetworkPlan } from "./network/network";
import { omitUndefined } from "./optional-properties";
import { planSessionDocuments, type SessionDocumentPlan } from "./session-documents";

export interface BastionPlan {
  readonly name: string;
  /** The zone of the bastion's management subnet, which is the environment's first zone. */
  readonly zoneKey: string;
  /** The zone of a second bastion instance, if the environment has a second zone. */
  readonly standbyZoneKey?: string;
  /** The key of the zone that `account.unavailableZone` names, if one of the bastion instances is in that zone. */
  readonly unavailableZoneKey?: string;
  /**
   * Whether an instance is deleted before its replacement is created. The run of a waiting standby stops before Pulumi
   * deletes replaced resources, so the old instance would otherwise keep running, unpatched.
   */
  readonly deleteBeforeReplace?: true;
  readonly instanceType: string;
  readonly image: AmiSelector;
  readonly sessionDocuments: readonly SessionDocumentPlan[];
}

export interface ClientVpnAuthorizationPlan {
  /** A stable identifier that is used in the Pulumi logical name of the authorization rule. */
  readonly key: string;
  readonly cidr: string;
  readonly description: string;
  /**
   * The SAML provider's group that the rule applies to. If absent, the rule applies to every client with a certificate.
   */
  readonly accessGroupId?: string;
}

/** The number of days before a Client VPN revocation list expires at which the alarm and the commands start to warn. */
export const REVOCATION_LIST_WARNING_DAYS = 30;

export interface ClientVpnPlan {
  readonly name: string;
  readonly clientCidr: string;
  readonly serverCertificateArn: string;
  readonly clientCaCertificateArn: string;
  readonly samlProviderArn?: string;
  /** The certificate revocation list in PEM. */
  readonly revocationList?: string;
  /** The alarm on the expiry of `access.clientVpn.revocationList`, if that list is set. */
  readonly revocationAlarm?: { readonly name: string; readonly text: string };
  /** The address of the VPC resolver, which resolves the private zone. */
  readonly dnsServer: string;
  readonly sessionHours: number;
  /** The zones whose management subnets the Client VPN endpoint is associated with. */
  readonly zoneKeys: readonly string[];
  readonly authorizations: readonly ClientVpnAuthorizationPlan[];
}

/**
 * The address at which clients outside the cluster call the Kubernetes API: a local port on the client's own machine.
 * How the traffic gets from that port to the API is chosen only when the client connects.
 */
export interface KubernetesAccessPlan {
  /** The TLS server name, which is one of the names in the API servers' certificates. */
  readonly serverName: string;
  /**
   * The port at 127.0.0.1 on the client's own machine. It must be the same on every machine, because the kubeconfig in
   * the stack's state contains it.
   */
  readonly localPort: number;
}

export interface AccessPlan {
  readonly kubernetes: KubernetesAccessPlan;
  readonly bastion?: BastionPlan;
  readonly clientVpn?: ClientVpnPlan;
}

export function planAccess(config: StackConfig, network: NetworkPlan): AccessPlan {
  const bastion = planBastion(config, network);
  const clientVpn = planClientVpn(config, network);
  return {
    kubernetes: { serverName: planDns(config).apiName, localPort: deriveLocalPort(config) },
    ...omitUndefined({ bastion, clientVpn }),
  };
}

/**
 * The range from which the local port for the Kubernetes API is chosen: 20000 to 29999. It is below both the NodePort
 * range of Kubernetes and the ephemeral ports of operating systems.
 */
const LOCAL_PORTS = { first: 20_000, count: 10_000 } as const;

/**
 * Derives the local port of the Kubernetes API from the environment's name, so that two environments can be used at the
 * same time.
 */
function deriveLocalPort(config: StackConfig): number {
  const digest = createHash("sha256").update(getPhysicalName(config)).digest();
  return LOCAL_PORTS.first + (digest.readUInt32BE(0) % LOCAL_PORTS.count);
}

function planBastion(config: StackConfig, network: NetworkPlan): BastionPlan | undefined {
  const { bastion } = config.access;
  if (bastion === undefined) return undefined;
  const [subnet, standby] = getTierPlan(network, "management").subnets;
  if (subnet === undefined) throw new InternalError("account.zones is empty");
  const unavailable = [subnet, standby].find((candidate) => candidate?.zone === config.account.unavailableZone);
  return {
    name: getPhysicalName(config, "bastion"),
    zoneKey: subnet.zoneKey,
    ...omitUndefined({ standbyZoneKey: standby?.zoneKey, unavailableZoneKey: unavailable?.zoneKey }),
    ...(config.standby?.stage === "waiting" && { deleteBeforeReplace: true }),
    instanceType: bastion.instanceType,
    image: bastion.image,
    sessionDocuments: planSessionDocuments(config, network),
  };
}

function planClientVpn(config: StackConfig, network: NetworkPlan): ClientVpnPlan | undefined {
  const { clientVpn } = config.access;
  if (clientVpn === undefined) return undefined;
  const key = "alert-vpn-revocation-list";
  const revocationAlarm = { name: getPhysicalName(config, key), text: describeAlarm(config, key) };
  return {
    name: getPhysicalName(config, "client-vpn"),
    clientCidr: clientVpn.clientCidr,
    serverCertificateArn: clientVpn.serverCertificateArn,
    clientCaCertificateArn: clientVpn.clientCaCertificateArn,
    ...omitUndefined({ samlProviderArn: clientVpn.samlProviderArn, revocationList: clientVpn.revocationList }),
    ...(clientVpn.revocationList && { revocationAlarm }),
    dnsServer: network.resolver,
    sessionHours: clientVpn.sessionHours,
    zoneKeys: getTierPlan(network, "management").subnets.map(({ zoneKey }) => zoneKey),
    authorizations: planAuthorizations(network, clientVpn.accessGroupId),
  };
}

/**
 * Plans the Client VPN's authorization rules. They cover only DNS and the tiers that the port matrix lets
 * administrators reach, never the whole VPC or all addresses.
 */
function planAuthorizations(
  network: NetworkPlan,
  accessGroupId: string | undefined,
): readonly ClientVpnAuthorizationPlan[] {
  const getTierCidr = (name: "endpoints" | "control-plane" | "worker") => getTierPlan(network, name).cidr;
  const group = omitUndefined({ accessGroupId });
  return [
    {
      key: "endpoints",
      cidr: getTierCidr("endpoints"),
      description: "Kubernetes API at the internal load balancer",
      ...group,
    },
    { key: "control-plane", cidr: getTierCidr("control-plane"), description: "Talos API of control planes", ...group },
    { key: "worker", cidr: getTierCidr("worker"), description: "Talos API of workers", ...group },
    { key: "resolver", cidr: `${network.resolver}/32`, description: "VPC resolver: name of the API", ...group },
  ];
}
