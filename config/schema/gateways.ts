/** Lists the gateways that `palisade:applications` declares, and the DNS names that each gateway serves. */

import type { z } from "zod";
import type { ValidPart } from "../read/valid-part";
import type { applicationsSchema } from "./applications-schema";

export const GATEWAY_KINDS = ["internal", "public"] as const;
export type GatewayKind = (typeof GATEWAY_KINDS)[number];

export const GATEWAY_DEFAULTS = { dnsRecord: "owned", redirectHttp: false } as const;

/**
 * The `applications` section, in which any key may be missing, because validation rules also read a stack file that has
 * errors.
 */
export type GatewayKeys = ValidPart<z.output<typeof applicationsSchema>>;

/** A DNS name that a gateway serves. */
export interface GatewayName {
  /** A host name, or a wildcard such as `*.apps.example.com`. */
  readonly name: string;
  /** The name's public Route 53 zone. If there is no zone, the user provides the DNS record and the certificate. */
  readonly hostedZoneId: string | undefined;
  /** The path of the stack file key that declares the name. */
  readonly path: readonly PropertyKey[];
}

/** A gateway for application traffic, as the stack file declares it, with defaults applied. */
export interface Gateway {
  readonly kind: GatewayKind;
  /** The name of the Kubernetes Gateway object, and of its TLS Secret. */
  readonly name: string;
  /** Whether the keys of `applications` itself declare the gateway, and not those of `secondGateway`. */
  readonly isFirst: boolean;
  /** The path of the stack file section that declares the gateway. */
  readonly path: readonly PropertyKey[];
  readonly domain: string;
  readonly hostedZoneId: string | undefined;
  /** The DNS names that the gateway serves. The wildcard of `domain` comes first. */
  readonly names: readonly GatewayName[];
  readonly dnsRecord: "owned" | "shared" | "none";
  readonly redirectHttp: boolean;
}

/** Returns the kind (internal or public) of each declared gateway, starting with the first gateway. */
export function listGatewayKinds(applications: GatewayKeys = {}): readonly GatewayKind[] {
  const { exposure = "none", secondGateway } = applications;
  if (exposure === "none") return [];
  const kinds = exposure === "networks" ? GATEWAY_KINDS : GATEWAY_KINDS.toReversed();
  return kinds.slice(0, secondGateway === undefined ? 1 : 2);
}

/** Returns the declared gateways, starting with the first gateway. A gateway without a `domain` is left out. */
export function listGateways(applications: GatewayKeys = {}): readonly Gateway[] {
  return listGatewayKinds(applications).flatMap((kind, place) => {
    const isFirst = place === 0;
    const keys = (isFirst ? applications : applications.secondGateway) ?? {};
    const { domain, hostedZoneId, additionalNames = [] } = keys;
    const { dnsRecord = GATEWAY_DEFAULTS.dnsRecord, redirectHttp = GATEWAY_DEFAULTS.redirectHttp } = keys;
    if (domain === undefined) return [];
    const path = isFirst ? ["applications"] : ["applications", "secondGateway"];
    const wildcard = { name: `*.${domain}`, hostedZoneId, path: [...path, "domain"] };
    const otherNames = additionalNames.flatMap((entry, index) => {
      if (entry?.name === undefined) return [];
      const zone = entry.hostedZoneId ?? hostedZoneId;
      return [{ name: entry.name, hostedZoneId: zone, path: [...path, "additionalNames", index, "name"] }];
    });
    const names = [wildcard, ...otherNames];
    const name = isFirst ? "applications" : kind;
    return { kind, name, isFirst, path, domain, hostedZoneId, names, dnsRecord, redirectHttp };
  });
}

export function findGateway(applications: GatewayKeys | undefined, kind: GatewayKind): Gateway | undefined {
  return listGateways(applications).find((gateway) => gateway.kind === kind);
}

/** Returns the gateways' DNS names that have a Route 53 zone. cert-manager obtains the certificates of these names. */
export function listHostedNames(applications?: GatewayKeys): readonly (GatewayName & { hostedZoneId: string })[] {
  return listGateways(applications)
    .flatMap(({ names }) => names)
    .flatMap(({ hostedZoneId, ...name }) => (hostedZoneId === undefined ? [] : { ...name, hostedZoneId }));
}

/**
 * Returns whether a listener of the gateway matches the host name. As in DNS, a wildcard stands for any number of
 * labels.
 */
export function isServed(host: string, { names }: Pick<Gateway, "names">): boolean {
  return names.some(({ name }) => (name.startsWith("*.") ? host.endsWith(name.slice(1)) : host === name));
}

/**
 * Returns all DNS names with their gateways, in the order in which DNS prefers them: exact names first, and then
 * wildcards from the longest to the shortest.
 */
export function rankNames(gateways: readonly Gateway[]): readonly (readonly [GatewayName, Gateway])[] {
  const rank = ({ name }: GatewayName): number => (name.startsWith("*.") ? name.length : Number.MAX_SAFE_INTEGER);
  return gateways
    .flatMap((gateway) => gateway.names.map((name) => [name, gateway] as const))
    .toSorted(([one], [other]) => rank(other) - rank(one));
}

/**
 * Returns the gateway to which a host name resolves. The most specific name wins, because one gateway's names may be
 * below a wildcard of the other gateway.
 */
export function resolveHost(host: string, gateways: readonly Gateway[]): Gateway | undefined {
  return rankNames(gateways).find(([name]) => isServed(host, { names: [name] }))?.[1];
}

/**
 * Returns whether a certificate for `names` covers the host name. In a certificate, a wildcard stands for exactly one
 * label.
 */
export function isCertified(host: string, names: readonly GatewayName[]): boolean {
  return names.some(({ name }) => name === host || name === host.replace(/^[^.]+/, "*"));
}
