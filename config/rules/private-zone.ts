/** Checks the private hosted zone. It hides all other names at and below it from the VPC, so nodes must not need any of them. */

import { renderPath } from "../read/secret-text";
import { hostOf } from "../schema/host-schema";
import { REQUIRED_MIRRORS } from "../schema/registry-schema";
import type { Rule, Sections } from "./rule";

interface Domain {
  readonly name: string;
  /** What the domain is for. In messages it follows the name. */
  readonly role: string;
}

/** The zone must not be below one of these either. It could hide a service's endpoint, or a registry's host for logins or layers. */
const RESERVED: readonly Domain[] = [
  ...REQUIRED_MIRRORS.map((name) => ({ name, role: "which nodes pull from" })),
  { name: "discovery.talos.dev", role: "through which nodes find each other" },
  ...["amazonaws.com", "api.aws"].map((name) => ({ name, role: "where AWS services have their endpoints" })),
  ...["compute.internal", "ec2.internal"].map((name) => ({ name, role: "which EC2 uses for instances" })),
  { name: "cluster.local", role: "which the cluster's own DNS answers" },
];

function isWithin(name: string, parent: string): boolean {
  return name === parent || name.endsWith(`.${parent}`);
}

/** Hosts that nodes connect to by name, each with the first key that has it. */
function namedHosts({ logs, registryMirrors }: Sections): readonly Domain[] {
  const keys: readonly (readonly [readonly PropertyKey[], string | undefined])[] = [
    [["logs", "siem", "endpoint"], logs?.siem?.endpoint],
    ...(registryMirrors ?? []).map(
      (mirror, index) => [["registryMirrors", index, "endpoint"], mirror?.endpoint] as const,
    ),
  ];
  const hosts = new Map<string, string>();
  for (const [path, endpoint] of keys) {
    const host = endpoint === undefined ? "" : hostOf(endpoint);
    if (host !== "" && !hosts.has(host)) hosts.set(host, renderPath(path));
  }
  return [...hosts].map(([name, path]) => ({ name, role: `the host of ${path}` }));
}

const hiddenNames: Rule = (sections) => {
  const zone = sections.network?.dnsZone;
  if (zone === undefined) return [];
  const reserved = RESERVED.find(({ name }) => isWithin(name, zone) || isWithin(zone, name));
  const domain = sections.applications?.domain;
  const hidden = [
    ...(domain !== undefined && isWithin(domain, zone) ? [{ name: domain, role: "the domain of applications" }] : []),
    ...(reserved === undefined ? [] : [reserved]),
    ...namedHosts(sections).filter(({ name }) => isWithin(name, zone)),
  ];
  return hidden.map(({ name, role }) => ({
    path: ["network", "dnsZone"],
    wrong: `hides names of ${name}, ${role}`,
    fix: 'use a separate zone, for example "staging.palisade.internal": inside the VPC, the zone answers for every name at and below it',
  }));
};

export const PRIVATE_ZONE_RULES: readonly Rule[] = [hiddenNames];
