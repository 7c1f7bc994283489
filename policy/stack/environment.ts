/** What Palisade's program says about an environment: facts of its configuration that no single resource shows. */
import { z } from "zod";
import type { Contract } from "../machine-config/machine-config";
import { type Block, blocksIn, parseBlock } from "../network/block";
import { DEFAULT_PIN, REQUIREMENTS_VERSIONS, type RequirementsVersion } from "../requirements";
import { oncePerStack, type ResourceView, type StackView } from "./stack";

/** The component that registers the facts as its outputs: a component's arguments never reach a stack policy. */
export const ENVIRONMENT = "palisade:index:Environment";

const TEXTS = z.array(z.string()).readonly();
const FLOW = z.tuple([z.string(), z.string(), z.enum(["tcp", "udp"]), z.number(), z.number()]).readonly();

/**
 * The contract between the program, which writes every fact (components/policy-facts.ts), and the policies, which read them here. An exported state may
 * be of another release, and a value may be hidden: each fact is checked for itself.
 */
const FACTS = {
  environment: z.string(),
  /** requirements.version. */
  requirements: z.enum(REQUIREMENTS_VERSIONS),
  vpcCidr: z.string(),
  /** network.vpcId and network.subnets. `provisioningCidrs` also has the subnets of spare zones. */
  existingVpc: z
    .object({
      id: z.string(),
      subnets: z.array(z.object({ id: z.string(), cidr: z.string(), zone: z.string(), tiers: TEXTS })).readonly(),
      provisioningCidrs: TEXTS,
    })
    .optional(),
  /** The default route of the stack's own VPC leads to a transit gateway. */
  hasCentralEgress: z.boolean().optional(),
  /** The network has no way to the internet. */
  isolated: z.boolean(),
  adminCidrs: TEXTS,
  /** Networks that may call the Kubernetes API from the internet. */
  apiAllowListCidrs: TEXTS,
  disposable: z.boolean(),
  /** Where images of applications may come from. */
  imageSources: TEXTS,
  deletionProtection: z.boolean(),
  /** "v1.13.0" */
  talosVersion: z.string(),
  /** "1.36.2": Helm charts are rendered for it. */
  kubernetesVersion: z.string().optional(),
  /** `official`: the keys of the stack file that name an official AMI by its owner. `gpuPools`: pools with a GPU and such an AMI. */
  nodeImages: z.object({
    official: TEXTS,
    hasCustomSchematic: z.boolean(),
    needsTpm: z.boolean(),
    gpuPools: TEXTS.optional(),
  }),
  /** Single sign-on groups that the stack file lists as administrators, as RBAC names them. */
  administratorGroups: TEXTS,
  /** Whether account.permissionsBoundaryArn is set, and account.deployPermissions as a policy document. */
  deployRole: z.object({ hasBoundary: z.boolean(), policy: z.string().optional() }),
  apiEndpoint: z.string(),
  portMatrix: z.object({
    /** A row is a list, since every state of the stack holds it: from, to, protocol, first and last port. */
    flows: z.array(FLOW).min(1).readonly(),
    /** Blocks of the networks that flows name. */
    networks: z.record(z.string(), TEXTS).readonly(),
    /** By role: the tag of the subnets that its interfaces are in, or will be. */
    segments: z.record(z.string(), z.string()).readonly(),
    /** The entries of network.destinations. `peer` is what flows call one: "internet" for hosts. */
    destinations: z
      .array(
        z.object({
          name: z.string(),
          peer: z.string(),
          protocol: z.enum(["tcp", "udp"]),
          ports: z.array(z.number()).readonly(),
        }),
      )
      .readonly()
      .optional(),
  }),
  /** The optional parts that are off, and that no other policy misses. */
  disabledParts: TEXTS.optional(),
  /** Overridden images, and the digest of an overridden etcd archive, by their keys in the stack file. */
  pins: z.record(z.string(), z.string()).optional(),
  /** applications.nodeAgents. */
  nodeAgents: z
    .array(z.object({ namespace: z.string(), serviceAccount: z.string() }))
    .readonly()
    .optional(),
  /** applications.scraper is set. */
  hasScraper: z.boolean().optional(),
  /** applications.scraper, if it has components. */
  componentScraper: z.object({ namespace: z.string(), serviceAccount: z.string(), components: TEXTS }).optional(),
  /** The copy of the backups that the stack file puts into a second account. */
  backupCopy: z.object({ id: z.string(), keyArn: z.string(), bucket: z.object({ arn: z.string() }) }).optional(),
  /** "existing": another stack has the trail, and no rule can look at it. */
  trail: z.enum(["own", "existing"]),
  /** Machine configurations that the program makes: each is shown at every preview. */
  machineConfigNames: TEXTS,
};

export type PolicyFacts = { readonly [Fact in keyof typeof FACTS]: z.infer<(typeof FACTS)[Fact]> };

/** The environment's component; undefined for a stack that Palisade did not make. */
export function environmentOf(stack: StackView): ResourceView | undefined {
  return stack.ofType(ENVIRONMENT)[0];
}

/** Facts that are known. None where a stack has two environments: nobody can say which resource is whose. */
export const policyFactsOf = oncePerStack((stack): Partial<PolicyFacts> => {
  const [environment, ...others] = stack.ofType(ENVIRONMENT);
  if (environment === undefined || others.length > 0) return {};
  return Object.fromEntries(
    Object.entries(FACTS).flatMap(([fact, schema]) => {
      const read = schema.safeParse(environment.props[fact]);
      return read.data !== undefined ? [[fact, read.data]] : [];
    }),
  );
});

/** The default for a state of an earlier release, and without an environment. A second environment cannot lower it. */
export function readPin(stack: StackView): RequirementsVersion {
  const pins = stack.ofType(ENVIRONMENT).map(({ props }) => props["requirements"]);
  return REQUIREMENTS_VERSIONS.findLast((version) => pins.includes(version)) ?? DEFAULT_PIN;
}

export interface EnvironmentFacts {
  readonly adminBlocks: readonly Block[];
  readonly apiClientBlocks: readonly Block[];
  /** The environment may be lost. Production may not, whatever its configuration says. */
  readonly disposable: boolean;
  /** The configuration lets control planes and load balancers be deleted: always, or for the run before a replacement. */
  readonly deletable: boolean;
}

/** Undefined for a stack that Palisade did not make, and where these facts are not all known. */
export const environmentFacts = oncePerStack((stack): EnvironmentFacts | undefined => {
  const { adminCidrs, apiAllowListCidrs, disposable: stated, deletionProtection } = policyFactsOf(stack);
  const [adminBlocks, apiClientBlocks] = [adminCidrs, apiAllowListCidrs].map((texts) => texts && blocksIn(texts));
  if (adminBlocks === undefined || apiClientBlocks === undefined || stated === undefined) return undefined;
  const disposable = stated && !isProduction(environmentOf(stack)?.urn ?? "");
  return { adminBlocks, apiClientBlocks, disposable, deletable: disposable || deletionProtection === false };
});

export interface ClusterFacts {
  readonly contract?: Contract;
  readonly apiName?: string;
  readonly vpcBlock?: Block | undefined;
  readonly isolated?: boolean | undefined;
  /** applications.scraper.components. */
  readonly scraped?: readonly string[] | undefined;
  readonly shown?: { readonly urn: string; readonly names: readonly string[] };
}

/** First minor version of Talos whose Kubernetes settings have documents of their own. */
const DOCUMENTS_SINCE = 14;

export const clusterFacts = oncePerStack((stack): ClusterFacts => {
  const { talosVersion = "", apiEndpoint = "", vpcCidr = "", machineConfigNames, isolated } = policyFactsOf(stack);
  const minor = /^v?1\.(\d+)\./.exec(talosVersion)?.[1];
  const environment = environmentOf(stack);
  return {
    ...(minor === undefined ? {} : { contract: Number(minor) < DOCUMENTS_SINCE ? "1.13" : "1.14" }),
    ...(URL.canParse(apiEndpoint) ? { apiName: new URL(apiEndpoint).hostname } : {}),
    vpcBlock: parseBlock(vpcCidr),
    isolated,
    scraped: policyFactsOf(stack).componentScraper?.components,
    ...(machineConfigNames === undefined || environment === undefined
      ? {}
      : { shown: { urn: environment.urn, names: machineConfigNames } }),
  };
});

export interface PortMatrix {
  readonly flows: PolicyFacts["portMatrix"]["flows"];
  readonly networks: ReadonlyMap<string, readonly Block[]>;
  readonly segments: ReadonlyMap<string, string>;
  readonly destinations?: PolicyFacts["portMatrix"]["destinations"];
}

/** Undefined where the program registers none, or not all of it is known. */
export function portMatrix(stack: StackView): PortMatrix | undefined {
  const { portMatrix: matrix } = policyFactsOf(stack);
  const networks = Object.entries(matrix?.networks ?? {}).map(([name, texts]) => [name, blocksIn(texts)] as const);
  if (matrix === undefined || networks.some(([, blocks]) => blocks === undefined)) return undefined;
  return {
    flows: matrix.flows,
    networks: new Map(networks.map(([name, blocks = []]) => [name, blocks])),
    segments: new Map(Object.entries(matrix.segments)),
    destinations: matrix.destinations,
  };
}

const PRODUCTION = /(?:^|[-_.])(?:prod|prd|production|live)(?:$|[-_.\d])/i;

/** Whether a resource belongs to a production stack: by the stack's name, which is all that is known before anything is made. */
export function isProduction(urn: string): boolean {
  return PRODUCTION.test(urn.split(":")[2] ?? "");
}
