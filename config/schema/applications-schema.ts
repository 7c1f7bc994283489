/**
 * Defines the `applications` section of the stack file: who may reach applications in the cluster, by which DNS names,
 * and where their images may come from.
 */
import { z } from "zod";
import { blockList, sharedBlocks } from "./access-schema";
import {
  becomes,
  type Condition,
  FIRST,
  isEmpty,
  KEPT,
  OFF,
  REMOVED,
  restrict,
  SET,
  type Setting,
  type SettingChange,
  SHORTER,
  toList,
  WAS_SET,
} from "./change";
import {
  access,
  BOOTSTRAP,
  CONTROL_PLANE,
  capacity,
  data,
  type KeyEffect,
  LOAD_BALANCER,
  maybe,
  NODES,
  protection,
  WORKERS,
} from "./effects";
import { checked, key, repeated } from "./key";
import { type CidrLimits, cidr, cidrLimits, DNS_LABEL, DNS_NAME, hostedZoneId, text } from "./text-schema";

const OWN_NETWORK: CidrLimits = {
  widest: 8,
  addresses: "private",
  reason: "no private block is wider",
};
const MOST_NETWORKS = 4;

const MOST_SOURCES = 50;

/**
 * A prefix of the image references that applications may use. The prefix must end with a slash, so that
 * "ghcr.io/example" doesn't also admit "ghcr.io/example-of-others".
 */
const imageSource = text(
  /^[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?(?::\d{1,5})?\/(?:[a-z0-9]+(?:[._-]+[a-z0-9]+)*\/)*$/,
  "must be a registry, and a path if you like, with a slash at the end",
  'write for example "ghcr.io/example/", or "docker.io/library/" for official images of Docker Hub',
);

const imageSources = checked(z.array(imageSource), (sources) =>
  sources.length > MOST_SOURCES
    ? { wrong: `must name at most ${MOST_SOURCES} sources`, fix: "name a registry instead of its single paths" }
    : repeated(sources),
);

const label = text(DNS_LABEL, "must be a DNS label", "use up to 63 lower-case letters, digits and dashes");

/** The cluster components whose metrics `applications.scraper` can be allowed to read. */
export const SCRAPED_COMPONENTS = ["etcd", "kube-controller-manager", "kube-scheduler", "cilium", "envoy"] as const;
export type ScrapedComponent = (typeof SCRAPED_COMPONENTS)[number];

/** Creates the `namespace` and `serviceAccount` keys that identify the pods of `owner`, such as "the scraper". */
function describeAccount(
  owner: string,
  namespace: string,
  serviceAccount: string,
  onChange?: readonly KeyEffect[],
): Record<"namespace" | "serviceAccount", typeof label> {
  return {
    namespace: key(label, {
      meaning: `Namespace of ${owner}'s pods.`,
      limits: "DNS label, 1 to 63 characters",
      example: namespace,
      onChange,
    }),
    serviceAccount: key(
      checked(label, (name) =>
        name === "default"
          ? { wrong: "is the account of every pod that names none", fix: `give ${owner} a service account of its own` }
          : undefined,
      ),
      {
        meaning: `Service account of ${owner}'s pods.`,
        limits: "DNS label, 1 to 63 characters; not `default`",
        example: serviceAccount,
        onChange,
      },
    ),
  };
}

const nodeAgentSchema = z.strictObject(describeAccount("the agent", "kube-system", "node-exporter"));

const scraperSchema = z.strictObject({
  ...describeAccount("the scraper", "monitoring", "prometheus", [
    access("changes which pods read kubelets and metrics"),
  ]),
  components: key(checked(z.array(z.enum(SCRAPED_COMPONENTS)), repeated).optional(), {
    meaning:
      "Cluster components whose metrics the scraper may read too. They then listen on their nodes' addresses. Changing the list replaces the nodes that run the component. `envoy` is the gateway's proxy on the workers.",
    limits: SCRAPED_COMPONENTS.map((name) => `\`${name}\``).join(", "),
    absent: "none",
    example: [...SCRAPED_COMPONENTS],
    onChange: [access("changes whose metrics the scraper reads"), maybe(CONTROL_PLANE), maybe(WORKERS)],
  }),
});

/** Restricts a condition to environments that expose applications after the change. */
const whileServing = (condition: Condition): Condition =>
  restrict(condition, (after) => after["applications.exposure"] !== "none");

/**
 * Returns whether a change of `applications.images` stops admitting a source that was listed before. An empty new list
 * removes no source, because it admits every image.
 */
function isNarrowed({ before, after }: SettingChange): boolean {
  const isCovered = (source: Setting): boolean => toList(after).some((one) => String(source).startsWith(String(one)));
  return !isEmpty(after) && !toList(before).every(isCovered);
}

/**
 * The most entries in a gateway's `additionalNames`. With this many names of maximum length, the DNS records of two
 * gateways still fit into the deploy role's IAM policies.
 */
export const MOST_NAMES = 10;

const additionalName = z.strictObject({
  name: key(
    checked(z.string(), (name) =>
      DNS_NAME.test(name.replace(/^\*\./, ""))
        ? undefined
        : { wrong: "must be a DNS name in lower case", fix: 'write for example "example.com" or "*.example.org"' },
    ),
    {
      meaning: "A host name, such as a domain's apex, or a wildcard for the names directly below a domain.",
      limits: "DNS name in lower case, which may start with `*.`",
      example: "example.com",
    },
  ),
  hostedZoneId: key(hostedZoneId.optional(), {
    meaning: "Public Route 53 zone of the name, in the same account.",
    limits: "id of a hosted zone; needs the gateway's `hostedZoneId`",
    absent: "the gateway's zone",
    example: "Z0123456789ABCDEFGHIJ",
  }),
});

const additionalNames = checked(z.array(additionalName), ({ length }) =>
  length > MOST_NAMES ? { wrong: `must have at most ${MOST_NAMES} names`, fix: "use wildcards" } : undefined,
);

/** The keys that configure a gateway. The first gateway and `secondGateway` both have them. */
const gatewayKeys = {
  domain: key(
    text(
      DNS_NAME,
      "must be a DNS name in lower case",
      'write at least two labels, the last of them not a number, for example "apps.example.com"',
    ).optional(),
    {
      meaning: "Applications have names directly below this domain, such as `shop.apps.example.com`.",
      limits:
        "DNS name, 3 to 200 characters, lower case, no dot at the end; not in `network.dnsZone`; needed unless `exposure` is `none`",
      absent: "no names",
      example: "apps.example.com",
      onChange: [capacity("stops serving the names of the old domain", whileServing(KEPT)), BOOTSTRAP],
    },
  ),
  hostedZoneId: key(hostedZoneId.optional(), {
    meaning:
      "Public Route 53 zone with `domain`, in the same account. The stack writes the record that leads to the load balancer, and cert-manager gets certificates from Let's Encrypt through it.",
    limits: "id of a hosted zone; not when isolated, because neither Route 53 nor Let's Encrypt can be reached",
    absent: "you create the record, and [put a certificate into the cluster](../guides/applications.md#ingress)",
    example: "Z0123456789ABCDEFGHIJ",
    onChange: [
      access("lets cert-manager change records of the zone", whileServing(SET)),
      capacity("deletes the DNS record in the old zone, and its renewal of certificates", whileServing(WAS_SET)),
      BOOTSTRAP,
    ],
  }),
  additionalNames: key(additionalNames.optional(), {
    meaning: "More names for the gateway's certificate and DNS records.",
    limits: `at most ${MOST_NAMES}`,
    absent: "only the names below `domain`",
    onChange: [capacity("stops serving a removed name", whileServing(SHORTER)), BOOTSTRAP],
  }),
  dnsRecord: key(z.enum(["owned", "shared", "none"]).optional(), {
    meaning:
      "The records that the stack writes for the gateway's names. `owned`: simple records. `shared`: weighted ones, beside those of another cluster while [a domain moves](../runbooks/new-cluster.md#8-switch-over). `none`: no record, but still a certificate.",
    limits: "`owned`, `shared`, `none`; needs `hostedZoneId`",
    absent: "as `owned`",
    example: "shared",
    onChange: [capacity("deletes the gateway's DNS records", becomes("none"))],
  }),
  redirectHttp: key(z.boolean().optional(), {
    meaning: "Opens port 80, which redirects every request to HTTPS. Teams' routes can't use it.",
    absent: "port 80 is closed",
    example: true,
    onChange: [
      access("opens port 80", becomes(true)),
      capacity("restarts the gateway's listener on all nodes, which closes its connections", whileServing(KEPT)),
    ],
  }),
};

const PUBLIC_CLIENT: CidrLimits = {
  widest: 8,
  addresses: "public",
  alternative: "applications.cidrs",
  reason: "a wider block is no single network",
};
/**
 * The most CIDR blocks in the public gateway's allowlist. A security group has 60 ingress rules, and each block needs
 * one rule for each of the two ports. The remaining rules are kept free for changes.
 */
const MOST_CLIENTS = 25;

const publicClients = checked(z.array(cidr(PUBLIC_CLIENT)), (blocks) =>
  blocks.length === 0 || blocks.length > MOST_CLIENTS
    ? { wrong: `must name 1 to ${MOST_CLIENTS} CIDR blocks`, fix: "list the networks to allow, or use prefixListId" }
    : sharedBlocks(blocks),
);
const prefixListId = text(
  /^pl-(?:[0-9a-f]{8}|[0-9a-f]{17})$/,
  "must be the id of a managed prefix list",
  "write the PrefixListId that aws ec2 describe-managed-prefix-lists prints",
);

const allowListSchema = checked(
  z.strictObject({
    cidrs: key(publicClients.optional(), {
      meaning: "Networks on the internet. Pods reach the gateway only if the list has their NAT addresses.",
      limits: `1 to ${MOST_CLIENTS}; each ${cidrLimits(PUBLIC_CLIENT)}`,
      absent: "`prefixListId` decides",
      example: ["203.0.113.0/24"],
    }),
    prefixListId: key(prefixListId.optional(), {
      meaning:
        "An IPv4 managed prefix list, such as CloudFront's. The policies and `reach` can't read it, and assume the whole internet.",
      limits: "its maximum size counts against the security group's 60 rules, twice with `redirectHttp`",
      absent: "`cidrs` decides",
      example: "pl-0123456789abcdef0",
    }),
  }),
  (list) =>
    (list.cidrs === undefined) === (list.prefixListId === undefined)
      ? { wrong: "must have either cidrs or prefixListId", fix: "set one of them" }
      : undefined,
);

export const applicationsSchema = z.strictObject({
  exposure: key(z.enum(["none", "networks", "internet"]).default("none"), {
    meaning:
      "Who may reach applications, by HTTPS on port 443. `none`: nobody outside the cluster. `networks`: clients inside the VPC and the networks in `cidrs`. `internet`: everybody, or the networks of `allowList`.",
    limits: "`none`, `networks`, `internet`; not `internet` when isolated",
    example: "internet",
    onChange: [
      access("changes who reaches applications"),
      data("deletes the gateway's namespace, with its TLS Secrets", becomes("none")),
      maybe(WORKERS),
      LOAD_BALANCER,
    ],
  }),
  cidrs: key(blockList(OWN_NETWORK, 0, MOST_NETWORKS).default([]), {
    meaning: "Your own private networks behind the transit gateway that may reach applications.",
    limits: `at most ${MOST_NETWORKS}; each ${cidrLimits(OWN_NETWORK)}; may contain the cluster's networks, but not be a part of one; only with an internal gateway; needs \`access.transitGatewayId\` or \`network.vpcId\``,
    example: ["10.220.0.0/16"],
    onChange: [access("changes who reaches applications")],
  }),
  images: key(imageSources.default([]), {
    meaning:
      "Where images of applications may come from. Kubernetes rejects every other source, except in kube-system. Without a list it only warns.",
    limits: `at most ${MOST_SOURCES}; registry and path, with a slash at the end`,
    example: ["ghcr.io/example/"],
    onChange: [
      access("changes where images may come from", SET),
      protection("admits images from every registry", REMOVED),
      capacity("rejects new pods with images from a removed source", { ...SHORTER, holds: isNarrowed }),
      capacity("rejects new pods with images from other sources", FIRST),
      maybe(WORKERS),
      BOOTSTRAP,
    ],
  }),
  ecrCredentialProvider: key(z.boolean().optional(), {
    meaning:
      "Whether workers sign in to the ECR registries in `images` with their IAM role, for which a custom AMI needs an extension. With `false`, pods need `imagePullSecrets`.",
    absent: "as `true`, with a warning for a custom AMI",
    example: true,
    onChange: [maybe(WORKERS), capacity("stops pulls from ECR without a pull secret", OFF), BOOTSTRAP],
  }),
  pool: key(z.string().optional(), {
    meaning:
      "Worker pool that takes the traffic. Its nodes are the load balancer's targets, and no other node listens for requests. Changing it replaces the nodes of both pools.",
    limits: "the name of a pool in `workers`; needed unless `exposure` is `none`",
    absent: "no pool",
    example: "ingress",
    onChange: [
      maybe(WORKERS),
      capacity("fails every request until a new node of the pool has joined", whileServing(KEPT)),
    ],
  }),
  ...gatewayKeys,
  allowList: key(allowListSchema.optional(), {
    meaning: "Who may reach the public gateway.",
    limits: "either `cidrs` or `prefixListId`; needs a public gateway",
    absent: "everybody",
    onChange: [
      access("closes the public gateway to everybody else", FIRST),
      access("changes who reaches the public gateway", KEPT),
      access("opens the public gateway to everybody", REMOVED),
    ],
  }),
  secondGateway: key(z.strictObject(gatewayKeys).optional(), {
    meaning:
      "A gateway with the other exposure and a load balancer of its own, on the same pool: public beside `networks`, internal beside `internet`.",
    limits: "not when isolated",
    absent: "one gateway",
    onChange: [
      access("changes who reaches applications"),
      capacity("stops serving the second gateway's names", REMOVED),
      WORKERS,
      LOAD_BALANCER,
      BOOTSTRAP,
    ],
  }),
  nodeAgents: key(z.array(nodeAgentSchema).optional(), {
    meaning:
      "Service accounts whose pods may [run on control plane nodes](../guides/applications.md#placement), set `nodeName` and have a system priority class. Whoever may create pods in the namespace can use the account.",
    absent: "only the add-ons",
    onChange: [access("changes whose pods may run on control plane nodes")],
  }),
  scraper: key(scraperSchema.optional(), {
    meaning:
      "The one metrics scraper, such as Prometheus, that may reach kubelets (10250) and node exporters (9100) on every node, and container ports named `metrics` or `http-metrics` in all namespaces. It gets the ClusterRole `palisade:monitoring`.",
    absent: "only metrics-server reaches kubelets",
    onChange: [access("changes which pods read kubelets and metrics"), ...NODES],
  }),
});
