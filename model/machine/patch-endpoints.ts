/** Patches that name an endpoint behind a closed port, or a proxy. */
import type { Problem } from "../../config/error";
import { partOf } from "../../config/read/schema-walk";
import { renderName } from "../../config/read/secret-text";
import { MAIN_KIND } from "../../config/talos/types";
import { type Address, findClosedHop, type PlannedNetwork, parseAddress } from "./closed-hops";
import { type Endpoint, listEndpoints, PROXY } from "./endpoint-fields";
import { kubeletImage } from "./kubelet";
import { type PatchedNode, type PatchFindings, readField } from "./patched-node";

const MAIN = { kind: MAIN_KIND };

/** An error only if the kubelet's image can't be pulled. A node runs without any of the other connections. */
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

  const [problems, warnings]: [Problem[], Problem[]] = [[], []];
  for (const { use, field, text, where } of listPatchedEndpoints(patched)) {
    const address = parseAddress(text);
    const hop = use === PROXY || findProxy(text) === undefined ? findHop(text) : undefined;
    if (address === undefined || hop === undefined) {
      if (use === PROXY) warnings.push({ path: where, message: `${renderName(field)} sets a proxy`, fix: use.fix });
      continue;
    }
    // Without the role where it makes no difference, so that a patch for all nodes is reported once.
    const isForAll = findHop(text, "worker") === findHop(text, "control-plane");
    const nodes = isForAll ? "nodes" : role === "worker" ? "workers" : "control plane nodes";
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

/** Never the URL itself, which may have a password. */
function describeAddress({ protocol, host, port }: Address): string {
  return `${protocol.toUpperCase()} port ${port} of ${renderName(host)}`;
}

/** The endpoints of the result that a patch sets, each with the last step that does. */
function listPatchedEndpoints({ steps, documents }: PatchedNode): readonly (Endpoint & { readonly where: string })[] {
  const places = new Map<string, string>();
  for (const step of steps)
    for (const { field, text } of "merge" in step ? listEndpoints(step.merge) : [])
      places.set(`${field} ${text}`, step.where).set(field, step.where);
  return documents.flatMap(listEndpoints).flatMap((endpoint) => {
    // Talos merges a URL by its parts, so the result may be in no step.
    const where = places.get(`${endpoint.field} ${endpoint.text}`) ?? places.get(endpoint.field);
    return where === undefined ? [] : { ...endpoint, where };
  });
}

/** Addresses by name, from the node's /etc/hosts. */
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

/** Returns the proxy for a URL, as golang.org/x/net/http/httpproxy chooses it. In doubt there is none. */
function readProxy(patched: PatchedNode): (url: string) => string | undefined {
  const maps = [
    readField(patched, { kind: "EnvironmentConfig" }, "variables"),
    readField(patched, MAIN, "machine.env"),
  ];
  const readVariable = (name: string): string | undefined =>
    [name.toUpperCase(), name]
      .map((key) => String(partOf(maps[0], key) ?? partOf(maps[1], key) ?? ""))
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
    if (scheme === undefined || /^(?:localhost$|127\.|\[::1\])/.test(host) || exceptions.some(isException))
      return undefined;
    return readVariable(`${scheme}_proxy`);
  };
}

/** The URLs that Talos tries for the kubelet's image (RegistryEndpoints in internal/pkg/containers/image). */
function listImageSources(patched: PatchedNode): readonly string[] {
  const [registry = ""] = kubeletImage(patched.cluster).split("/");
  const legacy = readField(patched, MAIN, "machine.registries.mirrors");
  const mirror = [registry, "*"]
    .map(
      (name) =>
        patched.documents.find(
          (one) => partOf(one, "kind") === "RegistryMirrorConfig" && partOf(one, "name") === name,
        ) ?? partOf(legacy, name),
    )
    .find((one) => one !== undefined);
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
