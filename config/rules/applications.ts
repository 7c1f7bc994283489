/** Checks that what lets people reach applications is complete, and fits the network and the pools. */
import { checkAllow } from "../schema/allow";
import { rejectUnservedHostnames } from "../schema/hostnames";
import { type Rule, when } from "./rule";
import { lacksPrivateRoutes } from "./vpc";

const PATH = ["applications"];

/** Without exposure, the other keys have no effect: somebody who sets them expects to be reachable. */
const complete: Rule = ({ applications }) => {
  const exposure = applications?.exposure;
  if (applications === undefined || exposure === undefined) return [];
  const isOpen = exposure !== "none";
  return (["pool", "domain", "hostedZoneId"] as const).flatMap((name) => {
    const path = [...PATH, name];
    const given = name in applications;
    if (!isOpen) return when(given, path, "has no effect without exposure", 'set exposure to "networks" or "internet"');
    return when(
      !given && name !== "hostedZoneId",
      path,
      `is missing, with exposure ${exposure}`,
      name === "pool"
        ? "name the worker pool that takes the traffic"
        : 'name the domain of your applications, for example "apps.example.com"',
    );
  });
};

const ownNetworks: Rule = (sections) => {
  const { exposure, cidrs } = sections.applications ?? {};
  if (exposure === undefined || cidrs === undefined || cidrs.length === 0) return [];
  return [
    ...when(
      exposure !== "networks",
      [...PATH, "cidrs"],
      `have no effect with exposure ${exposure}`,
      'set exposure to "networks", or remove them',
    ),
    ...when(
      exposure === "networks" && lacksPrivateRoutes(sections),
      [...PATH, "cidrs"],
      "need a transit gateway",
      "set access.transitGatewayId, or remove them",
    ),
  ];
};

const knownPool: Rule = ({ applications, workers }) => {
  const pool = applications?.pool;
  const names = workers?.map((worker) => worker?.name);
  if (pool === undefined || names === undefined || names.includes(undefined)) return [];
  return when(!names.includes(pool), [...PATH, "pool"], "is not a worker pool", `use one of ${names.join(", ")}`);
};

const isolated: Rule = ({ access, applications, gitOps, network }) =>
  network?.mode !== "isolated"
    ? []
    : [
        ...when(
          access?.singleSignOn !== undefined,
          ["access", "singleSignOn"],
          "cannot be used when network.mode is isolated",
          "remove it: the API server cannot reach the identity provider",
        ),
        ...when(
          (gitOps?.repositories?.length ?? 0) > 0,
          ["gitOps", "repositories"],
          "cannot be used when network.mode is isolated",
          "remove them: Flux cannot reach Git hosts",
        ),
        ...when(
          applications?.exposure === "internet",
          [...PATH, "exposure"],
          "cannot be internet when network.mode is isolated",
          'use "networks": there is no internet gateway',
        ),
        ...when(
          applications?.hostedZoneId !== undefined,
          [...PATH, "hostedZoneId"],
          "cannot be used when network.mode is isolated",
          "remove it, and put a certificate into the cluster: neither Route 53 nor Let's Encrypt can be reached",
        ),
      ];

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
      ...rejectUnservedHostnames(repository?.hostnames ?? [], applications),
    ].map(({ at = [], ...fault }) => ({
      ...fault,
      path: ["gitOps", "repositories", index, ...at],
    })),
  );
};

export const APPLICATION_RULES: readonly Rule[] = [complete, ownNetworks, knownPool, isolated, checkRepositories];
