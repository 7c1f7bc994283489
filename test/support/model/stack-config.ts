/** Builds simple configurations for tests of the model, and generates every setting that affects the network. */
import fc from "fast-check";
import type { z } from "zod";
import { applicationsSchema } from "../../../config/schema/applications-schema";
import { gitOpsSchema } from "../../../config/schema/git-ops-schema";
import { siemSchema } from "../../../config/schema/logs-schema";
import { workerPoolSchema } from "../../../config/schema/node-schema";
import { registryMirrorSchema } from "../../../config/schema/registry-schema";
import { type StackConfig, stackConfigSchema } from "../../../config/schema/schema";

export const ADMIN_CIDR_CHOICES = ["10.200.0.0/16", "10.201.0.0/16", "172.20.0.0/14", "192.168.8.0/24"];
export const API_CLIENT_CIDR_CHOICES = ["198.51.100.0/24", "203.0.113.0/25", "192.0.2.7/32", "203.0.113.128/28"];
const APPLICATION_CIDR_CHOICES = ["10.202.0.0/16", "192.168.16.0/20"];
/**
 * CIDRs for a SIEM collector: behind the transit gateway, on the internet, and in the VPC of `DEFAULT_NETWORK_OPTIONS`.
 */
export const SIEM_CIDR_CHOICES = ["10.220.4.0/24", "192.0.2.128/26", "10.40.112.0/24"];
export const MIRROR_CIDR_CHOICES = ["10.230.0.0/24", "192.0.2.64/28"];

/** The settings that affect the network, in a short form from which `createStackConfig` builds a configuration. */
export interface NetworkOptions {
  readonly mode: "public-egress" | "isolated";
  readonly nat: "per-zone" | "single";
  readonly endpoints?: "all" | "s3";
  readonly vpcCidr: string;
  readonly letters: readonly string[];
  readonly adminCidrs: readonly string[];
  /** The allowlist of the Kubernetes API. Without a list, the API is private. */
  readonly clients: readonly string[] | undefined;
  /** The SIEM collector, if there is one. */
  readonly siem: { readonly cidrs: readonly string[]; readonly port: number } | undefined;
  readonly mirrors?: readonly { readonly cidrs: readonly string[]; readonly port: number }[];
  /** How applications are exposed. Without this option, nobody reaches them. */
  readonly applications?: { readonly exposure: "networks" | "internet"; readonly cidrs: readonly string[] };
  readonly kubeSpan: boolean;
  readonly wireGuard: boolean;
  readonly dnsZone?: string;
}

export const DEFAULT_NETWORK_OPTIONS: NetworkOptions = {
  mode: "public-egress",
  nat: "per-zone",
  vpcCidr: "10.40.0.0/16",
  letters: ["a", "b", "c"],
  adminCidrs: [],
  clients: undefined,
  siem: undefined,
  kubeSpan: false,
  wireGuard: false,
};

const POOL = { name: "web", instanceType: "m7i.large", size: 3, min: 3, max: 9 };

/**
 * Returns a configuration with the given sections and the schema's defaults. The result has no pool, although a stack
 * file needs one.
 */
export function parseTestConfig(
  environment: string,
  sections: Partial<z.input<typeof stackConfigSchema>> = {},
): StackConfig {
  const parsed = stackConfigSchema.parse({
    account: { id: "111122223333", region: "eu-central-1", zones: ["eu-central-1a", "eu-central-1b"] },
    network: { vpcCidr: DEFAULT_NETWORK_OPTIONS.vpcCidr },
    access: { bastion: { image: { id: "ami-0123456789abcdef0" } } },
    talos: { version: "v1.14.1", image: { id: "ami-0fedcba9876543210" }, schematic: "0".repeat(64) },
    kubernetes: { version: "1.36.2" },
    controlPlane: { instanceType: "m7i.large" },
    workers: [POOL],
    requirements: { version: "0.10.0" },
    ...sections,
  });
  return { environment, ...parsed, workers: [] };
}

/**
 * Returns a configuration with the given network options. Most options are not validated, so that tests can give the
 * model what the schema rejects.
 */
export function createStackConfig(change: Partial<NetworkOptions> = {}): StackConfig {
  const options = { ...DEFAULT_NETWORK_OPTIONS, ...change };
  const base = parseTestConfig("test");
  const routedCount =
    options.adminCidrs.length +
    (options.siem?.cidrs.length ?? 0) +
    (options.mirrors?.length ?? 0) +
    (options.applications?.cidrs.length ?? 0);
  return {
    ...base,
    account: { ...base.account, zones: options.letters.map((letter) => `eu-central-1${letter}`) },
    network: {
      ...base.network,
      vpcCidr: options.vpcCidr,
      mode: options.mode,
      nat: options.nat,
      endpoints: options.endpoints ?? "all",
      ...(options.dnsZone === undefined ? {} : { dnsZone: options.dnsZone }),
    },
    access: {
      ...base.access,
      adminCidrs: [...options.adminCidrs],
      ...(routedCount > 0 ? { transitGatewayId: "tgw-0123456789abcdef0" } : {}),
      api:
        options.clients === undefined
          ? { exposure: "private" }
          : { exposure: "allow-list", cidrs: [...options.clients] },
    },
    applications: {
      ...base.applications,
      ...(options.applications && {
        exposure: options.applications.exposure,
        cidrs: [...options.applications.cidrs],
        pool: "ingress",
        domain: "apps.example.com",
      }),
    },
    registryMirrors: (options.mirrors ?? []).map(({ cidrs, port }, index) =>
      registryMirrorSchema.parse({
        registry: `registry-${index}.example.com`,
        endpoint: `https://mirror.example.com:${port}/v2`,
        cidrs,
      }),
    ),
    logs: {
      ...base.logs,
      ...(options.siem && {
        siem: siemSchema.parse({
          endpoint: `tls://collector.example.com:${options.siem.port}`,
          cidrs: options.siem.cidrs,
        }),
      }),
    },
    encryption: { ...base.encryption, kubeSpan: options.kubeSpan, wireGuard: options.wireGuard },
  };
}

/** Returns a copy of the configuration with every add-on enabled. */
export function enableAllAddOns(config: StackConfig): StackConfig {
  return {
    ...config,
    applications: {
      ...applicationsSchema.parse({ exposure: "internet", pool: "web", domain: "apps.example.com" }),
      hostedZoneId: "Z1",
    },
    gitOps: gitOpsSchema.parse({
      helmController: true,
      repositories: [{ namespace: "shop", url: "https://git.example.com/shop", branch: "main", reachable: true }],
    }),
    workers: [workerPoolSchema.parse(POOL)],
  };
}

/**
 * Generates network options. They stay within the quota of network ACLs, with at most 4 admin networks and 4 allowlist
 * entries.
 */
export const networkOptionsArbitrary: fc.Arbitrary<NetworkOptions> = fc
  .record({
    mode: fc.constantFrom("public-egress", "isolated"),
    nat: fc.constantFrom("per-zone", "single"),
    endpoints: fc.constantFrom("all", "s3"),
    vpcCidr: fc.constantFrom("10.40.0.0/16", "10.64.0.0/20", "172.16.64.0/18"),
    letters: fc.subarray(["a", "b", "c", "d", "f", "h"], { minLength: 1, maxLength: 4 }),
    adminCidrs: fc.subarray(ADMIN_CIDR_CHOICES),
    clients: fc.option(fc.subarray(API_CLIENT_CIDR_CHOICES, { minLength: 1 }), { nil: undefined }),
    siem: fc.option(
      fc.record({
        cidrs: fc.subarray(SIEM_CIDR_CHOICES, { minLength: 1 }),
        port: fc.constantFrom(443, 514, 6514, 50000),
      }),
      { nil: undefined },
    ),
    mirrors: fc.constantFrom(
      [],
      [{ cidrs: MIRROR_CIDR_CHOICES, port: 443 }],
      [
        { cidrs: MIRROR_CIDR_CHOICES.slice(0, 1), port: 8443 },
        { cidrs: MIRROR_CIDR_CHOICES.slice(0, 1), port: 443 },
      ],
    ),
    applications: fc.oneof(
      fc.constant(undefined),
      fc.constant({ exposure: "internet" as const, cidrs: [] }),
      fc.subarray(APPLICATION_CIDR_CHOICES).map((cidrs) => ({ exposure: "networks" as const, cidrs })),
    ),
    kubeSpan: fc.boolean(),
    wireGuard: fc.boolean(),
  } as const)
  .map(({ applications, ...options }): NetworkOptions => {
    const web = applications === undefined ? {} : { applications };
    if (options.mode !== "isolated") return { ...options, ...web };
    return { ...options, clients: undefined, endpoints: "all", ...(applications?.exposure === "networks" ? web : {}) };
  });
