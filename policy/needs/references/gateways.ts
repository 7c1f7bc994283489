/** Chooses a gateway and host names for new or corrected routes, and writes the settings that those routes need. */
import { createLabelLookup, matchesLabelSelector } from "../../admission/matching";
import type { KubernetesObject } from "../../kubernetes/kubernetes-objects";
import { getOrCompute } from "../../stack/stack";
import {
  containsUnknownOrSecret,
  getAtPath,
  listNestedStrings,
  type MaybeUnknown,
  type ResourceValue,
  toArrayOrEmpty,
  UNKNOWN,
} from "../../stack/value";
import { findNamespaceForm } from "../facts";
import { formatNamespaceSettings } from "../namespace-settings";
import type { NeedFix, NeedsContext } from "../need";

export const GATEWAY_GROUP = "gateway.networking.k8s.io";
export const GATEWAY_KIND = `${GATEWAY_GROUP}/Gateway`;
export const HTTP_ROUTE_KINDS = [`${GATEWAY_GROUP}/HTTPRoute`, `${GATEWAY_GROUP}/GRPCRoute`];
/** The namespace of Palisade's gateways. */
export const GATEWAY_NAMESPACE = "gateway";
const FIRST_GATEWAY_NAME = "applications";

/** One of Palisade's gateways. */
export interface StackGateway {
  readonly name: string;
  readonly kind: "internal" | "public";
  readonly domain: string;
  /** The listeners for the teams' routes. */
  readonly listeners: readonly ResourceValue[];
}

/** The gateway that the advice adds to a stack without one. It is internal, which opens the least. */
const SUGGESTED_GATEWAY: StackGateway = {
  name: FIRST_GATEWAY_NAME,
  kind: "internal",
  domain: "apps.example.com",
  listeners: [],
};

export function listListeners({ body }: KubernetesObject): readonly ResourceValue[] {
  return toArrayOrEmpty(getAtPath(body, "spec", "listeners"));
}

export function listStackGateways(context: NeedsContext): readonly StackGateway[] {
  return context.listInNamespace(GATEWAY_KIND, GATEWAY_NAMESPACE).flatMap((gateway): readonly StackGateway[] => {
    if (createLabelLookup(gateway)("app.kubernetes.io/managed-by") !== "palisade") return [];
    const listeners = listListeners(gateway).filter((listener) => getAtPath(listener, "hostname") !== undefined);
    const isPublic = listNestedStrings(getAtPath(listeners[0], "allowedRoutes")).includes("palisade/public");
    const domain = String(getAtPath(listeners[0], "hostname")).slice("*.".length);
    return [{ name: String(gateway.name), kind: isPublic ? "public" : "internal", domain, listeners }];
  });
}

/** Returns whether a listener of a gateway in `gatewayNamespace` accepts the routes of a namespace. */
export function acceptsNamespace(
  context: NeedsContext,
  listener: ResourceValue | undefined,
  gatewayNamespace: string,
  namespace: string,
): MaybeUnknown<boolean> {
  const allowed = getAtPath(listener, "allowedRoutes", "namespaces");
  if (containsUnknownOrSecret(allowed)) return UNKNOWN;
  const from = getAtPath(allowed, "from") ?? "Same";
  if (from !== "Selector") return from === "All" || namespace === gatewayNamespace;
  const object = context.find("/Namespace", undefined, namespace);
  if (object === undefined) return UNKNOWN;
  const labels = createLabelLookup(object);
  return matchesLabelSelector(getAtPath(allowed, "selector"), (key) =>
    key === "kubernetes.io/metadata.name" ? namespace : labels(key),
  );
}

/** Returns whether a host name, or a wildcard, is `pattern` or is below that wildcard. */
export function isHostCovered(host: string, pattern: string): boolean {
  return host === pattern || (pattern.startsWith("*.") && host.endsWith(pattern.slice(1)));
}

/** Something that clients outside the cluster should reach. */
export interface RouteRequest {
  /** The name from which a new host name is derived. */
  readonly name: string;
  /** The host names that it has so far. */
  readonly hosts: readonly string[];
  /** The name of the gateway that it asks for. */
  readonly gateway?: string | undefined;
  /** Whether it asks for a load balancer on the internet. */
  readonly isPublic?: boolean;
}

export interface RoutePlacement {
  readonly gateway: StackGateway;
  readonly parentRef: { readonly name: string; readonly namespace: string };
  readonly hostnames: readonly string[];
}

export interface RoutePlan {
  /** The placement of each request, in their order. */
  readonly placements: readonly RoutePlacement[];
  /** The settings of the stack file and of the namespace that the routes need together. */
  readonly settings: readonly NeedFix[];
}

/**
 * Places the routes of one namespace. They are planned together, so that they get different host names, and one list
 * of `hostnames`. A host name that a gateway serves is kept. The first other one becomes the name that the namespace
 * reserves already.
 */
export function planRoutes(context: NeedsContext, namespace: string, requests: readonly RouteRequest[]): RoutePlan {
  const existing = listStackGateways(context);
  const gateways = existing.length > 0 ? existing : [SUGGESTED_GATEWAY];
  const usable = existing.filter(
    ({ listeners }) => acceptsNamespace(context, listeners[0], GATEWAY_NAMESPACE, namespace) === true,
  );
  const annotations = getAtPath(context.find("/Namespace", undefined, namespace)?.body, "metadata", "annotations");
  const listed = listNestedStrings(getAtPath(annotations, "palisade/hostnames"))[0]?.split(",") ?? [namespace];
  const listReserved = ({ domain }: StackGateway): readonly string[] =>
    listed.map((name) => (name.includes(".") ? name : `${name}.${domain}`));
  const routes = HTTP_ROUTE_KINDS.flatMap((kind) => context.listInNamespace(kind, namespace));
  const taken = new Set([
    ...routes.flatMap(({ body }) => listNestedStrings(getAtPath(body, "spec", "hostnames"))),
    ...requests.flatMap(({ hosts }) => hosts),
  ]);
  const replacements = new Map<string, string>();
  const replaceHost = (gateway: StackGateway, name: string): string => {
    const label = `${name.replaceAll(".", "-")}-${namespace}`.slice(0, 55).replace(/-+$/, "");
    const candidates = [...listReserved(gateway), `${label}.${gateway.domain}`];
    const free = candidates.find((host) => !taken.has(host) && !host.startsWith("*") && serves(gateway, host));
    const host = free ?? `${label}-${taken.size}.${gateway.domain}`;
    taken.add(host);
    return host;
  };
  const placements = requests.map((request): RoutePlacement => {
    const gateway = chooseGateway(request, gateways, usable);
    const hostnames = (request.hosts.length > 0 ? request.hosts : [`for ${request.name}`]).map((host) =>
      request.hosts.length > 0 && serves(gateway, host)
        ? host
        : getOrCompute(replacements, `${gateway.name} ${host}`, () => replaceHost(gateway, request.name)),
    );
    return { gateway, hostnames, parentRef: { name: gateway.name, namespace: GATEWAY_NAMESPACE } };
  });
  const unreserved = placements.flatMap(({ gateway, hostnames }) =>
    hostnames.filter((host) => !listReserved(gateway).some((name) => isHostCovered(host, name))),
  );
  const used = gateways.filter((one) => usable.includes(one) || placements.some(({ gateway }) => gateway === one));
  const kinds = used.every(({ name }) => name === FIRST_GATEWAY_NAME) ? true : used.map(({ kind }) => kind);
  const settings = {
    ...(used.length > usable.length && { reachable: kinds }),
    ...(unreserved.length > 0 && { hostnames: [...new Set([...listed, ...unreserved])] }),
  };
  const form = findNamespaceForm(context.facts, namespace);
  return {
    placements,
    settings: [
      ...(existing.length === 0 ? [suggestGateway(context)] : []),
      ...(form && Object.keys(settings).length > 0 ? [formatNamespaceSettings(namespace, form, settings)] : []),
    ],
  };
}

/** Returns whether a namespace can reserve a host name on a gateway, which the wildcard of its domain isn't. */
function serves({ domain, listeners }: StackGateway, host: string): boolean {
  const names = listeners.flatMap((listener) => listNestedStrings(getAtPath(listener, "hostname")));
  if (host.startsWith("*")) return host !== `*.${domain}` && names.includes(host);
  return [`*.${domain}`, ...names].some((name) => isHostCovered(host, name));
}

/** Prefers the gateway that serves the request's hosts, then what it asks for, and then what opens the least. */
function chooseGateway(
  { hosts, gateway, isPublic }: RouteRequest,
  gateways: readonly StackGateway[],
  usable: readonly StackGateway[],
): StackGateway {
  const specificFirst = gateways.toSorted((left, right) => right.domain.length - left.domain.length);
  const findKind = (among: readonly StackGateway[]): StackGateway | undefined =>
    among.find(({ kind }) => kind === (isPublic ? "public" : "internal"));
  return (
    specificFirst.find((one) => hosts.some((host) => serves(one, host))) ??
    gateways.find(({ name }) => name === gateway) ??
    findKind(usable) ??
    (isPublic ? undefined : usable[0]) ??
    findKind(gateways) ??
    gateways[0] ??
    SUGGESTED_GATEWAY
  );
}

function suggestGateway({ facts }: NeedsContext): NeedFix {
  const pool = facts.provisions?.pools?.[0]?.name ?? "general";
  return {
    instruction: "Add a gateway to the stack file, with your own domain here and in the route",
    lines: [
      "palisade:applications:",
      "  exposure: networks",
      `  pool: ${pool}`,
      `  domain: ${SUGGESTED_GATEWAY.domain}`,
    ],
  };
}
