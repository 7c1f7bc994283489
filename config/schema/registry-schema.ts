/** Defines `registryMirrors`, from which nodes pull images instead of the public registries, and `registryLogins`. */
import { z } from "zod";
import { blockList, SHARED_ENTRIES } from "./access-schema";
import { mirrorEndpoint, registryHost } from "./host-schema";
import { checked, key, repeated } from "./key";
import { type CidrLimits, cidrLimits, text } from "./text-schema";

const MIRROR: CidrLimits = {
  widest: 16,
  addresses: "any",
  reason: "the port should be open only to the mirror",
};

/** The registries of Talos, Kubernetes and the add-ons. An isolated environment needs a mirror for each of them. */
export const REQUIRED_MIRRORS = ["docker.io", "ghcr.io", "registry.k8s.io", "factory.talos.dev", "quay.io"] as const;

export const mirrorSchema = z.strictObject({
  registry: key(registryHost, {
    meaning: "The registry, as in image references.",
    limits: "host with an optional port, each once",
    example: "docker.io",
  }),
  endpoint: key(mirrorEndpoint, {
    meaning: "URL of the mirror.",
    limits:
      "https URL without user, query or fragment; the host is a complete DNS name, or an IPv4 address, which must be in `cidrs` if these are set",
    example: "https://mirror.example.com/v2/docker.io",
  }),
  cidrs: key(blockList(MIRROR, 0, 4).default([]), {
    meaning:
      "Networks of the mirror. Its port is opened only to them. Without them nodes reach the mirror like any address on the internet: on port 443.",
    limits: `at most 4; each ${cidrLimits(MIRROR)}; private ones in the VPC or behind \`access.transitGatewayId\`; needed when isolated, and for a port other than 443; ${SHARED_ENTRIES}`,
    example: ["10.210.8.0/24"],
  }),
});

export const mirrorsSchema = checked(z.array(mirrorSchema), (mirrors) =>
  mirrors.length > 50
    ? { wrong: "must name at most 50 mirrors", fix: "remove some" }
    : repeated(
        mirrors.map((mirror) => mirror.registry),
        (index) => [index, "registry"],
      ),
);

const loginSchema = z.strictObject({
  registry: key(registryHost, {
    meaning: "The registry, or the host of a mirror's `endpoint`.",
    limits: "host with an optional port, each once; not ECR",
    example: "docker.io",
  }),
  username: key(text(/^[!-9;-~]{1,256}$/, "must be a user name", "write it in ASCII, without spaces or a colon"), {
    meaning: "User name. The password is an entry of the secret `registryPasswords`.",
    example: "example-pull",
  }),
  revision: key(
    checked(z.number(), (value) =>
      Number.isSafeInteger(value) && value >= 1
        ? undefined
        : { wrong: "must be a whole number from 1", fix: "count up by one" },
    ).default(1),
    {
      meaning:
        "Raise it with each new password. That replaces the control plane nodes, which otherwise keep the old one.",
      example: 2,
    },
  ),
});

export const loginsSchema = checked(z.array(loginSchema), (logins) =>
  logins.length > 10
    ? { wrong: "must name at most 10 registries", fix: "give the others' pods imagePullSecrets" }
    : repeated(
        logins.map(({ registry }) => getLoginHost(registry)),
        (index) => [index, "registry"],
      ),
);

/**
 * Returns the host under which a registry's login is stored in the machine configuration. Docker Hub is stored as
 * "registry-1.docker.io": Talos passes a login for "docker.io" to containerd under that name, but does not find it for
 * its own requests.
 */
export function getLoginHost(registry: string): string {
  return registry === "docker.io" ? "registry-1.docker.io" : registry;
}
