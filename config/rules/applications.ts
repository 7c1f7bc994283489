/**
 * Validates that the settings that expose applications to users are complete, and fit the network and the worker pools.
 */

import { renderPath } from "../read/secret-text";
import { checkAllow } from "../schema/allow";
import { MOST_NAMES } from "../schema/applications-schema";
import { isCertified, listGatewayKinds, listGateways } from "../schema/gateways";
import { checkRouting } from "../schema/hostnames";
import { routingSchema } from "../schema/namespace-args";
import { type Finding, type Rule, when } from "./rule";
import { lacksPrivateRoutes } from "./vpc";

const PATH = ["applications"];
const OPTIONAL = ["hostedZoneId", "additionalNames", "dnsRecord", "redirectHttp", "allowList", "secondGateway"];

/**
 * Checks that exposed applications have a pool and a domain. With `exposure: none` it rejects the gateway's keys,
 * because they have no effect, and a user who sets them expects applications to be reachable.
 */
const complete: Rule = ({ applications }) => {
  const exposure = applications?.exposure;
  if (applications === undefined || exposure === undefined) return [];
  const isOpen = exposure !== "none";
  return ["pool", "domain", ...OPTIONAL].flatMap((name) => {
    const path = [...PATH, name];
    const given = name in applications;
    if (!isOpen) return when(given, path, "has no effect without exposure", 'set exposure to "networks" or "internet"');
    return when(
      !given && !OPTIONAL.includes(name),
      path,
      `is missing, with exposure ${exposure}`,
      name === "pool"
        ? "name the worker pool that takes the traffic"
        : 'name the domain of your applications, for example "apps.example.com"',
    );
  });
};

/** Checks that the client networks in `applications.cidrs` have an internal gateway and a route. */
const ownNetworks: Rule = (sections) => {
  const { exposure, cidrs } = sections.applications ?? {};
  if (exposure === undefined || cidrs === undefined || cidrs.length === 0) return [];
  const hasInternal = listGatewayKinds(sections.applications).includes("internal");
  return [
    ...when(
      !hasInternal,
      [...PATH, "cidrs"],
      `have no effect with exposure ${exposure}`,
      'set exposure to "networks", add a secondGateway, or remove them',
    ),
    ...when(
      hasInternal && lacksPrivateRoutes(sections),
      [...PATH, "cidrs"],
      "need a transit gateway",
      "set access.transitGatewayId, or remove them",
    ),
  ];
};

const checkGateways: Rule = ({ applications = {} }) => {
  const second = applications.secondGateway;
  const sections = [
    [PATH, applications],
    [[...PATH, "secondGateway"], second ?? {}],
  ] as const;
  return [
    ...when(
      second !== undefined && !("domain" in second),
      [...PATH, "secondGateway", "domain"],
      "is missing",
      'name the domain of its applications, for example "corp.example.com"',
    ),
    ...when(
      "allowList" in applications && listGatewayKinds(applications).join() === "internal",
      [...PATH, "allowList"],
      "has no effect without a public gateway",
      "list private networks in applications.cidrs, or add a secondGateway",
    ),
    ...sections.flatMap(([path, keys]) => {
      const requireZone = (value: unknown, ...at: readonly PropertyKey[]): readonly Finding[] =>
        when(
          value !== undefined && !("hostedZoneId" in keys),
          [...path, ...at],
          `needs ${renderPath([...path, "hostedZoneId"])}`,
          "set that too, or remove this key: without it, you provide all records and the certificate",
        );
      return [
        ...requireZone(keys.dnsRecord, "dnsRecord"),
        ...(keys.additionalNames ?? []).flatMap((one, index) =>
          requireZone(one?.hostedZoneId, "additionalNames", index, "hostedZoneId"),
        ),
      ];
    }),
  ];
};

/**
 * Checks that no DNS name of a gateway is listed twice or covered by one of that gateway's wildcards. A name can have
 * only one record, and Let's Encrypt rejects an order with a name that one of its wildcards covers.
 */
const checkNames: Rule = ({ applications }) => {
  // The names are truncated, because the schema already rejects a longer list, and the list may be as long as a file.
  const gateways = listGateways(applications).map(({ names }) => names.slice(0, MOST_NAMES + 1));
  return gateways.flatMap((names) =>
    names.flatMap((own) => {
      const first = gateways.flat().find(({ name }) => name === own.name);
      const other = first === own ? names.find((one) => one.name !== own.name && isCertified(own.name, [one])) : first;
      if (other === undefined) return [];
      return {
        path: own.path,
        wrong: `is covered by ${renderPath(other.path)}`,
        fix: "remove it, or use another name",
      };
    }),
  );
};

const knownPool: Rule = ({ applications, workers }) => {
  const pool = applications?.pool;
  const names = workers?.map((worker) => worker?.name);
  if (pool === undefined || names === undefined || names.includes(undefined)) return [];
  return when(!names.includes(pool), [...PATH, "pool"], "is not a worker pool", `use one of ${names.join(", ")}`);
};

/** Rejects the features that need the internet if `network.mode` is `isolated`. */
const isolated: Rule = ({ access, applications, gitOps, network }) => {
  if (network?.mode !== "isolated") return [];
  const reject = (isSet: boolean, path: Finding["path"], fix: string): readonly Finding[] =>
    when(isSet, path, "cannot be used when network.mode is isolated", fix);
  return [
    ...reject(
      access?.singleSignOn !== undefined,
      ["access", "singleSignOn"],
      "remove it: the API server cannot reach the identity provider",
    ),
    ...reject(
      (gitOps?.repositories?.length ?? 0) > 0,
      ["gitOps", "repositories"],
      "remove them: Flux cannot reach Git hosts",
    ),
    ...when(
      applications?.exposure === "internet",
      [...PATH, "exposure"],
      "cannot be internet when network.mode is isolated",
      'use "networks": there is no internet gateway',
    ),
    ...reject(
      applications?.secondGateway !== undefined,
      [...PATH, "secondGateway"],
      "remove it: one of two gateways is public, and there is no internet gateway",
    ),
    ...reject(
      applications?.hostedZoneId !== undefined,
      [...PATH, "hostedZoneId"],
      "remove it, and put a certificate into the cluster: neither Route 53 nor Let's Encrypt can be reached",
    ),
  ];
};

/**
 * Checks each GitOps repository's `allow` list against the declared destinations, and its routing against the gateways.
 */
const checkRepositories: Rule = ({ applications = {}, gitOps, network }) => {
  const declared = network !== undefined && !("destinations" in network) ? [] : network?.destinations;
  const valid = declared?.flatMap((entry) =>
    entry?.name === undefined || entry.ports === undefined
      ? []
      : { name: entry.name, ports: entry.ports.filter((port) => port !== undefined) },
  );
  const destinations = valid?.length === declared?.length ? valid : undefined;
  return (gitOps?.repositories ?? []).flatMap((repository, index) =>
    [
      ...checkAllow(repository?.allow, { namespace: repository?.namespace, destinations }),
      ...checkRouting(routingSchema.safeParse(repository).data ?? {}, listGateways(applications)),
    ].map(({ at = [], ...fault }) => ({
      ...fault,
      path: ["gitOps", "repositories", index, ...at],
    })),
  );
};

/** The validation rules for the `applications` and `gitOps` sections. */
export const APPLICATION_RULES: readonly Rule[] = [
  complete,
  ownNetworks,
  checkGateways,
  checkNames,
  knownPool,
  isolated,
  checkRepositories,
];
