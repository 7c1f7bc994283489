/** Reports patches that set a proxy, or that name an endpoint that the planned network blocks. */
import type { Problem } from "../../config/error";
import { partOf } from "../../config/read/schema-walk";
import { renderName } from "../../config/read/secret-text";
import { MAIN_KIND } from "../../config/talos/types";
import { type Address, findClosedHop, type PlannedNetwork, parseAddress } from "./closed-hops";
import { type Endpoint, listEndpoints, PROXY } from "./endpoint-fields";
import { kubeletImage } from "./kubelet";
import { type PatchedNode, type PatchFindings, readField } from "./patched-node";

const MAIN = { kind: MAIN_KIND };

/**
 * Reports the proxies and the unreachable endpoints in a node's patches. An endpoint is an error only if it keeps the
 * node from pulling the kubelet's image. The rest are warnings, because a node runs without the other connections.
 */
export function checkEndpoints(patched: PatchedNode, planned: PlannedNetwork): PatchFindings {
  const { role } = patched.node;
  const hosts = readStaticHosts(patched);
  const findHop = (text: string, from = role): ReturnType<typeof findClosedHop> => {
    const address = parseAddress(text);
    return address && findClosedHop(planned, from, { ...address, host: hosts.get(address.host) ?? address.host });
  };
  const findProxy = readProxy(patched);
  const imageHops = listImageSources(patched).map((url) => findProxy(url) ?? url);
  const hasNoImage = imageHops.every((text) => findHop(text) === "security group");

  const problems: Problem[] = [];
  const warnings: Problem[] = [];
  for (const { use, field, text, where } of listPatchedEndpoints(patched)) {
    const address = parseAddress(text);
    const hop = use === PROXY || findProxy(text) === undefined ? findHop(text) : undefined;
    if (address === undefined || hop === undefined) {
      if (use === PROXY) warnings.push({ path: where, message: `${renderName(field)} sets a proxy`, fix: use.fix });
      continue;
    }
    // The message names the node's role only if the role matters, so that a patch for all nodes is reported once.
    const isForAll = findHop(text, "worker") === findHop(text, "control-plane");
    const nodesOfRole = role === "worker" ? "workers" : "control plane nodes";
    const nodes = isForAll ? "nodes" : nodesOfRole;
    const isFatal = hasNoImage && imageHops.includes(text);
    const effect = isFatal ? "they cannot pull the kubelet's image" : use.effect;
    (isFatal ? problems : warnings).push({
      path: where,
      message: `${renderName(field)} needs ${describeAddress(address)}, which is closed at the ${hop} of the ${nodes}, so ${effect}`,
      fix: use.fix,
    });
  }
  return { problems, warnings };
}

/**
 * Describes an address by its protocol, port and host. Messages never show the URL, because it may contain a password.
 */
function describeAddress({ protocol, host, port }: Address): string {
  return `${protocol.toUpperCase()} port ${port} of ${renderName(host)}`;
}

/**
 * Returns the endpoints that patches have set in a node's documents, each with the location of the last step that sets
 * it.
 */
function listPatchedEndpoints({ steps, documents }: PatchedNode): readonly (Endpoint & { readonly where: string })[] {
  const places = new Map<string, string>();
  for (const step of steps) {
    if (!("merge" in step)) continue;
    for (const { field, text } of listEndpoints(step.merge)) {
      places.set(`${field} ${text}`, step.where);
      places.set(field, step.where);
    }
  }
  return documents.flatMap(listEndpoints).flatMap((endpoint) => {
    // The lookup falls back to the field alone, because Talos merges a URL part by part, so the merged URL may appear
    // in no patch step.
    const where = places.get(`${endpoint.field} ${endpoint.text}`) ?? places.get(endpoint.field);
    return where === undefined ? [] : { ...endpoint, where };
  });
}

/** Returns the IP address of each host name that the machine configuration adds to the node's /etc/hosts. */
function readStaticHosts(patched: PatchedNode): ReadonlyMap<string, string> {
  const entries = [
    ...patched.documents.filter((document) => partOf(document, "kind") === "StaticHostConfig"),
    ...[readField(patched, MAIN, "machine.network.extraHostEntries") ?? []].flat(),
  ];
  return new Map(
    entries.flatMap((entry) =>
      [partOf(entry, "hostnames") ?? partOf(entry, "aliases") ?? []]
        .flat()
        .map((name) => [String(name).toLowerCase(), String(partOf(entry, "name") ?? partOf(entry, "ip"))] as const),
    ),
  );
}

/**
 * Returns a function that finds the node's proxy for a URL, as golang.org/x/net/http/httpproxy chooses it. If it is
 * unclear whether the proxy applies, the function returns undefined.
 */
function readProxy(patched: PatchedNode): (url: string) => string | undefined {
  const variables = readField(patched, { kind: "EnvironmentConfig" }, "variables");
  const legacyVariables = readField(patched, MAIN, "machine.env");
  const readVariable = (name: string): string | undefined =>
    [name.toUpperCase(), name]
      .map((key) => String(partOf(variables, key) ?? partOf(legacyVariables, key) ?? ""))
      .find((text) => text !== "");
  const exceptions = (readVariable("no_proxy") ?? "").split(",").map((entry) =>
    entry
      .trim()
      .toLowerCase()
      .replace(/^\*?\.|:\d+$/g, ""),
  );
  return (url) => {
    const [, scheme] = /^(https?):/.exec(url) ?? [];
    const host = parseAddress(url)?.host ?? "";
    const isException = (entry: string): boolean =>
      entry === "*" || `.${host}`.endsWith(`.${entry}`) || (entry.includes("/") && /^[\d.]+$/.test(host));
    const isLoopback = /^(?:localhost$|127\.|\[::1\])/.test(host);
    if (scheme === undefined || isLoopback || exceptions.some(isException)) return undefined;
    return readVariable(`${scheme}_proxy`);
  };
}

/** Returns the URLs that Talos tries for the kubelet's image (RegistryEndpoints in internal/pkg/containers/image). */
function listImageSources(patched: PatchedNode): readonly string[] {
  const [registry = ""] = kubeletImage(patched.cluster).split("/");
  const legacy = readField(patched, MAIN, "machine.registries.mirrors");
  const findMirror = (name: string): unknown =>
    patched.documents.find(
      (document) => partOf(document, "kind") === "RegistryMirrorConfig" && partOf(document, "name") === name,
    ) ?? partOf(legacy, name);
  const mirror = [registry, "*"].map(findMirror).find((candidate) => candidate !== undefined);
  const urls = [partOf(mirror, "endpoints") ?? []].flat().map((entry) => String(partOf(entry, "url") ?? entry));
  const hasCache =
    readField(patched, MAIN, "machine.features.imageCache.localEnabled") === true ||
    readField(patched, { kind: "ImageCacheConfig" }, "local.enabled") === true;
  return [
    ...(hasCache ? ["http://localhost"] : []),
    ...urls,
    ...(urls.length > 0 && partOf(mirror, "skipFallback") === true ? [] : [`https://${registry}`]),
  ];
}
