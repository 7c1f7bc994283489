/** Checks the private hosted zone. It hides all other names at and below it from the VPC, so nodes must not need any of them. */

import { renderPath } from "../read/secret-text";
import { listGateways } from "../schema/gateways";
import { hostOf, isWithin } from "../schema/host-schema";
import { REQUIRED_MIRRORS } from "../schema/registry-schema";
import { DEFAULT_PIN, isEnforced, type RequirementsVersion } from "../schema/requirements";
import type { Finding, Rule, Sections } from "./rule";

interface Domain {
  readonly name: string;
  /** What the domain is for. In messages it follows the name. */
  readonly role: string;
  /** Under an older pin, hiding it only warns. */
  readonly since?: RequirementsVersion;
}

/** The zone must not be below one of these either. It could hide a service's endpoint, or a registry's host for logins or layers. */
const RESERVED: readonly Domain[] = [
  ...REQUIRED_MIRRORS.map((name) => ({ name, role: "which nodes pull from" })),
  { name: "discovery.talos.dev", role: "through which nodes find each other" },
  ...["amazonaws.com", "api.aws"].map((name) => ({ name, role: "where AWS services have their endpoints" })),
  ...["compute.internal", "ec2.internal"].map((name) => ({ name, role: "which EC2 uses for instances" })),
  { name: "cluster.local", role: "which the cluster's own DNS answers" },
];

export interface NamedHost extends Domain {
  readonly path: readonly PropertyKey[];
  readonly url: string;
  /** If all nodes call it, the control plane, which reaches less. Flux's pods run on control plane nodes. */
  readonly caller: "control-plane" | "worker" | "flux";
  /** Its key opens the way to it. */
  readonly hasCidrs?: boolean;
}

/** The hosts that the cluster calls. egress.ts checks those of destinations. */
export function listNamedHosts(sections: Sections): readonly NamedHost[] {
  const { access, applications, gitOps, logs, registryLogins = [], registryMirrors = [] } = sections;
  const describe = (path: NamedHost["path"], url: string | undefined, caller: NamedHost["caller"], hasCidrs = false) =>
    url === undefined
      ? []
      : [{ name: hostOf(url), role: `the host of ${renderPath(path)}`, path, url, caller, hasCidrs }];
  const describeRegistry = (path: NamedHost["path"], source = "") => {
    const [registry = ""] = source.split("/");
    const url = `https://${registry}`;
    const isMirrored = registryMirrors.some(
      (one) => one?.registry === registry || `${one?.endpoint}/`.startsWith(`${url}/`),
    );
    return isMirrored ? [] : describe(path, url, "worker");
  };
  return [
    ...describe(["logs", "siem", "endpoint"], logs?.siem?.endpoint, "control-plane", true),
    ...registryMirrors.flatMap((one, index) =>
      describe(["registryMirrors", index, "endpoint"], one?.endpoint, "control-plane", one?.cidrs?.length !== 0),
    ),
    ...[
      describe(["access", "singleSignOn", "issuerUrl"], access?.singleSignOn?.issuerUrl, "control-plane"),
      ...(gitOps?.repositories ?? []).map((one, at) =>
        describe(["gitOps", "repositories", at, "url"], one?.url, "flux"),
      ),
      ...(applications?.images ?? []).map((one, index) => describeRegistry(["applications", "images", index], one)),
      ...registryLogins.map((one, index) => describeRegistry(["registryLogins", index, "registry"], one?.registry)),
    ].flatMap((hosts) => hosts.map((host) => ({ ...host, since: "0.4.0" as const }))),
  ];
}

/** Each name once, with the first key that has it. */
export function findHiddenNames(sections: Sections, pin: RequirementsVersion): readonly Finding[] {
  const { applications, network = {} } = sections;
  const zone = network.dnsZone;
  if (zone === undefined) return [];
  const served = listGateways(applications).flatMap(({ names }) => names.map(({ name }) => name.replace("*.", "")));
  const needed: readonly Domain[] = [
    ...served.map((name) => ({ name, role: "the domain of applications" })),
    // An existing zone may have their records.
    ...("hostedZoneId" in network ? [] : listNamedHosts(sections)),
  ];
  const seen = new Set<string>();
  return [
    ...RESERVED.filter(({ name }) => isWithin(name, zone) || isWithin(zone, name)).slice(0, 1),
    ...needed.filter(({ name, since = pin }) => isWithin(name, zone) && isEnforced(since, pin)),
  ]
    .filter(({ name }) => !seen.has(name) && seen.add(name))
    .map(({ name, role }) => ({
      path: ["network", "dnsZone"],
      wrong: `hides names of ${name}, ${role}`,
      fix: 'use a separate zone, for example "staging.palisade.internal": inside the VPC, the zone answers for every name at and below it',
    }));
}

export const PRIVATE_ZONE_RULES: readonly Rule[] = [
  (sections) => findHiddenNames(sections, sections.requirements?.version ?? DEFAULT_PIN),
];
