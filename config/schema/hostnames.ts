/** The host names of a namespace's routes, as the stack file and `ApplicationNamespace` take them. */
import type { Problem } from "../error";
import { render } from "../read/secret-text";
import type { Fault } from "./key";
import { DNS_LABEL, DNS_NAME } from "./text-schema";

interface Routing {
  readonly hostnames?: readonly string[] | undefined;
  readonly reachable?: boolean;
}

export function checkHostnames({ hostnames, reachable }: Routing): readonly Fault[] {
  if (hostnames === undefined) return [];
  const at = ["hostnames"];
  return [
    ...(reachable ? [] : [{ at, wrong: "has no effect without reachable", fix: "set reachable to true" }]),
    ...(hostnames.length > 0 ? [] : [{ at, wrong: "must not be empty", fix: "add a name, or remove the list" }]),
    ...hostnames.flatMap((name, index) =>
      DNS_LABEL.test(name) || DNS_NAME.test(name)
        ? []
        : {
            at: [...at, index],
            wrong: "must be a lower-case host name without a wildcard",
            fix: 'write for example "www" or "www.apps.example.com"',
          },
    ),
  ];
}

/** The part of `palisade:applications` that decides what the gateway serves. Without a domain there is no gateway. */
export interface ServedDomain {
  readonly domain?: string | undefined;
  readonly hostedZoneId?: string | undefined;
}

/** The gateway's only listener is `*.<domain>`, a suffix match. A route for any other name never attaches to it. */
export function checkHostnameDomains(
  hostnames: readonly (string | undefined)[],
  { domain }: ServedDomain,
): readonly Fault[] {
  return hostnames.flatMap((name = "", index) =>
    domain === undefined || !name.includes(".") || !DNS_NAME.test(name) || name.endsWith(`.${domain}`)
      ? []
      : {
          at: ["hostnames", index],
          wrong: `must be below applications.domain, because the gateway serves only *.${domain}`,
          fix: `use a name such as "www", which stands for www.${domain}, or remove it`,
        },
  );
}

/** A list with one served name works, and its other names only get a warning: they may be another environment's. */
export function rejectUnservedHostnames(
  hostnames: readonly (string | undefined)[],
  served: ServedDomain,
): readonly Fault[] {
  const unserved = checkHostnameDomains(hostnames, served);
  return unserved.length === hostnames.length ? unserved : [];
}

/** Routes for these names attach, but a wildcard certificate covers one label. A team's own may list the name too. */
export function findNestedHostnames(
  hostnames: readonly string[],
  { domain, hostedZoneId }: ServedDomain,
): readonly Problem[] {
  return hostnames.flatMap((name, index) => {
    const labels = domain !== undefined && name.endsWith(`.${domain}`) ? name.slice(0, -`.${domain}`.length) : "";
    if (!labels.includes(".")) return [];
    const otherwise = hostedZoneId === undefined ? ", or check that your certificate has this name" : "";
    return {
      path: `hostnames[${index}]`,
      message: `is not directly below applications.domain, so clients reject a certificate for *.${domain}`,
      got: render(name),
      fix: `use a name such as "${labels.replaceAll(".", "-")}"${otherwise}`,
    };
  });
}
