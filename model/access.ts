/**
 * The ways in: an SSM bastion without inbound ports, a Client VPN with narrow authorization rules, or both. Also how
 * they lead to the Kubernetes API.
 */
import { createHash } from "node:crypto";
import type { Image, StackConfig } from "../config/schema/schema";
import { defined } from "./defined";
import { physicalName } from "./names";
import { planDns } from "./network/dns";
import { type NetworkPlan, segmentOf } from "./network/network";
import { planSessionDocuments, type SessionDocumentPlan } from "./session-documents";

export interface BastionPlan {
  readonly name: string;
  /** Zone of its management subnet: the environment's first zone. */
  readonly zoneKey: string;
  /** Zone of a second instance, if the environment has a second zone. */
  readonly standbyZoneKey?: string;
  /** The one of these two zones that is `account.unavailableZone`. */
  readonly unavailableZoneKey?: string;
  readonly instanceType: string;
  readonly image: Image;
  readonly sessionDocuments: readonly SessionDocumentPlan[];
}

export interface ClientVpnAuthorizationPlan {
  /** Stable key for logical names. */
  readonly key: string;
  readonly cidr: string;
  readonly description: string;
  /** Group of the SAML provider. If absent, the rule applies to every client with a certificate. */
  readonly accessGroupId?: string;
}

/** How long before a revocation list expires the alarm and the commands warn. */
export const REVOCATION_WARNING_DAYS = 30;

export interface ClientVpnPlan {
  readonly name: string;
  readonly clientCidr: string;
  readonly serverCertificateArn: string;
  readonly clientCaCertificateArn: string;
  readonly samlProviderArn?: string;
  /** Watches the expiry of `access.clientVpn.revocationList`, if there is one. */
  readonly revocationAlarmName?: string;
  /** The VPC resolver: only it knows the private zone. */
  readonly dnsServer: string;
  readonly sessionHours: number;
  /** Zones whose management subnets the endpoint is associated with. */
  readonly zoneKeys: readonly string[];
  readonly authorizations: readonly ClientVpnAuthorizationPlan[];
}

/** One address for everyone who calls the API from outside the cluster. How it is reached from a machine is only decided at the call. */
export interface KubernetesAccessPlan {
  /** A name in the API servers' certificates. */
  readonly serverName: string;
  /** Port on the caller's own machine, at 127.0.0.1. It's part of the stack's state, so it is the same on every machine. */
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
    kubernetes: { serverName: planDns(config).apiName, localPort: localPort(config) },
    ...defined({ bastion, clientVpn }),
  };
}

/** Below the ports that systems assign automatically, and away from node ports. */
const LOCAL_PORTS = { first: 20_000, count: 10_000 } as const;

/** Derived from the environment's name, so that two environments can be used at the same time. */
function localPort(config: StackConfig): number {
  const digest = createHash("sha256").update(physicalName(config)).digest();
  return LOCAL_PORTS.first + (digest.readUInt32BE(0) % LOCAL_PORTS.count);
}

function planBastion(config: StackConfig, network: NetworkPlan): BastionPlan | undefined {
  const { bastion } = config.access;
  if (bastion === undefined) return undefined;
  const [subnet, standby] = segmentOf(network, "management").subnets;
  if (subnet === undefined) throw new Error("account.zones is empty");
  const unavailable = [subnet, standby].find((one) => one?.zone === config.account.unavailableZone);
  return {
    name: physicalName(config, "bastion"),
    zoneKey: subnet.zoneKey,
    ...defined({ standbyZoneKey: standby?.zoneKey, unavailableZoneKey: unavailable?.zoneKey }),
    instanceType: bastion.instanceType,
    image: bastion.image,
    sessionDocuments: planSessionDocuments(config, network),
  };
}

function planClientVpn(config: StackConfig, network: NetworkPlan): ClientVpnPlan | undefined {
  const { clientVpn } = config.access;
  if (clientVpn === undefined) return undefined;
  return {
    name: physicalName(config, "client-vpn"),
    clientCidr: clientVpn.clientCidr,
    serverCertificateArn: clientVpn.serverCertificateArn,
    clientCaCertificateArn: clientVpn.clientCaCertificateArn,
    ...defined({ samlProviderArn: clientVpn.samlProviderArn }),
    ...(clientVpn.revocationList && { revocationAlarmName: physicalName(config, "alert-vpn-revocation-list") }),
    dnsServer: network.resolver,
    sessionHours: clientVpn.sessionHours,
    zoneKeys: segmentOf(network, "management").subnets.map(({ zoneKey }) => zoneKey),
    authorizations: planAuthorizations(network, clientVpn.accessGroupId),
  };
}

/** Only what the port matrix lets administrators reach, and DNS. Never the whole VPC, and never everything. */
function planAuthorizations(
  network: NetworkPlan,
  accessGroupId: string | undefined,
): readonly ClientVpnAuthorizationPlan[] {
  const cidrOf = (name: "endpoints" | "control-plane" | "worker") => segmentOf(network, name).cidr;
  const group = defined({ accessGroupId });
  return [
    {
      key: "endpoints",
      cidr: cidrOf("endpoints"),
      description: "Kubernetes API at the internal load balancer",
      ...group,
    },
    { key: "control-plane", cidr: cidrOf("control-plane"), description: "Talos API of control planes", ...group },
    { key: "worker", cidr: cidrOf("worker"), description: "Talos API of workers", ...group },
    { key: "resolver", cidr: `${network.resolver}/32`, description: "VPC resolver: name of the API", ...group },
  ];
}
