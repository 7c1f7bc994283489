/** Defines the headings and examples of docs/reference/configuration.md. The tests in test/docs check each example. */
import { NEW_CLUSTER_VERSIONS } from "../config/schema/releases";
import type { ConfigSections } from "../config/schema/schema";

/** A group of a section's keys that has its own heading and example on the page. */
export interface ConfigPageTopic {
  readonly title: string;
  /** The topic's keys, relative to the section or to a list's entries. Each includes the keys below it. */
  readonly keys: readonly string[];
  /** The topic's example in YAML, as it is written below the section's name. */
  readonly example: string;
}

export interface ConfigSectionLayout {
  /** The YAML example for the section's keys that belong to no topic. */
  readonly example: string;
  readonly topics?: readonly ConfigPageTopic[];
}

export const CONFIG_PAGE_LAYOUT: Readonly<Record<keyof ConfigSections, ConfigSectionLayout>> = {
  account: {
    example: `
  id: "111122223333"
  region: eu-central-1
  zones: [eu-central-1a, eu-central-1b]
  backupRegions: [eu-west-1]`,
    topics: [
      {
        title: "Deploy role",
        keys: ["deployRoleArns", "deployers", "deployPermissions", "deployBoundaryArn"],
        example: `
  deployPermissions:
    - actions: ["sqs:*"]
      resources: ["arn:aws:sqs:eu-central-1:111122223333:shop-*"]`,
      },
      {
        title: "Permissions boundaries",
        keys: ["permissionsBoundaryArn", "podBoundaryArn", "podPermissions"],
        example: `
  podPermissions:
    - actions: ["s3:PutObject"]
      resources: ["arn:aws:s3:::example-uploads/*"]`,
      },
    ],
  },
  network: {
    example: `
  vpcCidr: 10.20.0.0/16
  nat: single
  dnsZone: staging.palisade.internal`,
    topics: [
      {
        title: "Existing VPC",
        keys: ["vpcId", "subnets", "endpointCidrs", "hostedZoneId"],
        example: `
  vpcId: vpc-0a1b2c3d4e5f60718
  vpcCidr: 10.60.0.0/22
  subnets:
    - { tier: control-plane, zone: eu-central-1a, id: subnet-0a1b2c1a, cidr: 10.60.0.0/28 }
    - { tier: control-plane, zone: eu-central-1b, id: subnet-0a1b2c1b, cidr: 10.60.0.16/28 }
    - { tier: provisioning, zone: eu-central-1a, id: subnet-0a1b2c2a, cidr: 10.60.0.64/28 }
    - { tier: provisioning, zone: eu-central-1b, id: subnet-0a1b2c2b, cidr: 10.60.0.80/28 }
    - { tier: management, zone: eu-central-1a, id: subnet-0a1b2c3a, cidr: 10.60.0.128/27 }
    - { tier: management, zone: eu-central-1b, id: subnet-0a1b2c3b, cidr: 10.60.0.160/27 }
    - { tier: endpoints, zone: eu-central-1a, id: subnet-0a1b2c3a, cidr: 10.60.0.128/27 }
    - { tier: endpoints, zone: eu-central-1b, id: subnet-0a1b2c3b, cidr: 10.60.0.160/27 }
    - { tier: worker, zone: eu-central-1a, id: subnet-0a1b2c4a, cidr: 10.60.1.0/24 }
    - { tier: worker, zone: eu-central-1b, id: subnet-0a1b2c4b, cidr: 10.60.2.0/24 }`,
      },
      {
        title: "DNS in an isolated environment",
        keys: ["dnsAllowList"],
        example: `
  mode: isolated
  dnsAllowList: [ldap.example.com, "*.corp.example.com"]`,
      },
      {
        title: "Egress of pods",
        keys: ["destinations", "databaseZones", "workloadBuckets", "workloadAccounts"],
        example: `
  workloadBuckets: [example-uploads]
  destinations:
    - { name: orders-db, reason: The shop's orders, subnets: database, ports: [5432] }
    - { name: mail, reason: Order confirmations, hosts: [smtp.example.com], ports: [587] }`,
      },
      {
        title: "Your own load balancers",
        keys: ["loadBalancers"],
        example: `
  loadBalancers:
    - name: shop
      subnets: public
      cidrs: [0.0.0.0/0]
      ports: [443]
      pool: general
      targets:
        - { namespace: shop, nodePort: 30050, protocol: HTTP, healthPath: /healthz }`,
      },
    ],
  },
  access: {
    example: `
  bastion:
    image: { owner: "137112412989", name: al2023-ami-2023.12.20260914.0-kernel-6.18-x86_64 }
  adminCidrs: [10.200.10.0/24]
  transitGatewayId: tgw-0a1b2c3d4e5f60718`,
    topics: [
      {
        title: "Client VPN",
        keys: ["clientVpn"],
        example: `
  clientVpn:
    clientCidr: 10.30.0.0/22
    serverCertificateArn: arn:aws:acm:eu-central-1:111122223333:certificate/0f1e2d3c-4b5a-4978-8765-43210fedcba9
    clientCaCertificateArn: arn:aws:acm:eu-central-1:111122223333:certificate/9abcdef0-1234-4567-89ab-cdef01234567
    samlProviderArn: arn:aws:iam::111122223333:saml-provider/palisade-vpn
    accessGroupId: palisade-operators`,
      },
      {
        title: "Kubernetes API",
        keys: ["api"],
        example: `
  api: { exposure: allow-list, cidrs: [203.0.113.0/24] }`,
      },
      {
        title: "Talos API",
        keys: ["talos"],
        example: `
  talos:
    admin: ["arn:aws:iam::111122223333:role/platform"]
    reader: ["arn:aws:iam::111122223333:role/developers"]`,
      },
      {
        title: "Single sign-on",
        keys: ["singleSignOn"],
        example: `
  singleSignOn:
    issuerUrl: https://login.example.com/realms/example
    clientId: palisade
    requiredClaim: { name: amr, values: [mfa] }
    groups: { administrators: [platform-team], developers: [platform-developers] }
    tunnel: ["arn:aws:iam::111122223333:role/developers"]`,
      },
    ],
  },
  talos: {
    example: `
  version: ${NEW_CLUSTER_VERSIONS.talos}
  image: { owner: "540036508848", name: talos-${NEW_CLUSTER_VERSIONS.talos}-eu-central-1-amd64 }`,
    topics: [
      {
        title: "Trusted CAs and image signatures",
        keys: ["trustedRoots", "imageVerification"],
        example: `
  imageVerification:
    - image: ghcr.io/example/*
      verify: keyless
      issuer: https://token.actions.githubusercontent.com
      subjectRegex: ^https://github\\.com/example/.*$
    - { image: "*", verify: skip }`,
      },
      {
        title: "Machine configuration patches",
        keys: ["patches", "workerPatches"],
        example: `
  workerPatches:
    - machine:
        sysctls: { vm.max_map_count: "262144" }`,
      },
    ],
  },
  kubernetes: {
    example: `
  version: "${NEW_CLUSTER_VERSIONS.kubernetes}"`,
  },
  controlPlane: {
    example: `
  count: 3
  instanceType: m7i.large
  etcdQuotaGiB: 4`,
  },
  workers: {
    example: `
  - name: general
    instanceType: m7i.large
    size: 2
    min: 2
    max: 4`,
    topics: [
      {
        title: "Special pools",
        keys: ["additionalInstanceTypes", "spot", "architecture", "image", "labels", "taints", "patches"],
        example: `
  - name: batch
    instanceType: m7i.xlarge
    additionalInstanceTypes: [m6i.xlarge, m6a.xlarge]
    spot: 100
    size: 2
    min: 0
    max: 6
    labels: { example.com/tier: batch }
    taints: [{ key: example.com/dedicated, value: batch, effect: NoSchedule }]`,
      },
    ],
  },
  applications: {
    example: `
  exposure: internet
  pool: general
  domain: apps.example.com
  hostedZoneId: Z0123456789ABCDEFGHIJ`,
    topics: [
      {
        title: "Second gateway",
        keys: ["secondGateway"],
        example: `
  exposure: internet
  pool: general
  domain: example.com
  secondGateway: { domain: corp.example.com, hostedZoneId: Z0123456789ABCDEFGHIJ }`,
      },
      {
        title: "Image sources",
        keys: ["images", "ecrCredentialProvider"],
        example: `
  images: [ghcr.io/example/]`,
      },
      {
        title: "Metrics scraper",
        keys: ["scraper"],
        example: `
  scraper: { namespace: monitoring, serviceAccount: prometheus, components: [etcd] }`,
      },
    ],
  },
  gitOps: {
    example: `
  repositories:
    - namespace: shop
      url: https://github.com/example/shop
      branch: main
      path: ./deploy`,
    topics: [
      {
        title: "Decryption and variables",
        keys: ["repositories[].decryption", "repositories[].postBuild"],
        example: `
  repositories:
    - namespace: blog
      url: https://github.com/example/blog
      decryption: { secretRef: { name: sops-age } }
      postBuild:
        substitute: { stage: staging }
        substituteFrom: [{ kind: ConfigMap, name: settings }]`,
      },
      {
        title: "A repository's namespace",
        keys: [
          "repositories[].reachable",
          "repositories[].hostnames",
          "repositories[].allow",
          "repositories[].quota",
          "repositories[].podSecurity",
          "repositories[].groups",
        ],
        example: `
  repositories:
    - namespace: wiki
      url: https://github.com/example/wiki
      quota: { memory: 32Gi }
      podSecurity: baseline
      groups: { edit: [wiki-team] }
      allow:
        api: { from: { app: web }, to: kubernetes-api }`,
      },
    ],
  },
  addOns: {
    example: `
  metrics-server: { enabled: false }
  falco:
    values:
      resources: { limits: { memory: 2Gi } }`,
  },
  pins: {
    example: `
  charts:
    - name: falco
      version: 9.1.1
      digest: ${"0123456789abcdef".repeat(4)}`,
  },
  disabledParts: {
    example: `
  - dashboard`,
  },
  registryMirrors: {
    example: `
  - registry: docker.io
    endpoint: https://mirror.example.com/v2/docker.io`,
  },
  registryLogins: {
    example: `
  - registry: docker.io
    username: example-pull`,
  },
  logs: {
    example: `
  retentionDays: 365
  alarmEmails: [platform-alarms@example.com]
  namespaces: [{ name: shop }, { name: blog, podMiBPerMinute: 1 }]
  siem: { endpoint: "tls://siem.example.com:6514", cidrs: [198.51.100.0/28] }`,
  },
  backups: {
    example: `
  # Create your own with age-keygen. Nobody can decrypt for these two.
  recipients: [age1dmxue97r7f9xukfk35gf5vtpz6gcz4e3dtuwnf0e7gerlc9f4cnsh4uzd9]
  secretsRecipients: [age1dht37y0q2r56k40epa3y2q6qnvduxl6zgptdfvvtgdesdlyp9upqcq9maf]
  keepDays: 60`,
  },
  standby: {
    example: `
  of: prod
  region: eu-west-1`,
  },
  encryption: {
    example: `
  wireGuard: true`,
  },
  protection: {
    example: `
  deletionProtection: false`,
  },
  keys: {
    example: `
  rotation: 1-drop`,
  },
  requirements: {
    example: `
  version: "0.10.0"
  advice: [secret-variables, short-log-retention]`,
  },
  tags: {
    example: `
  owner: platform
  data-class: internal
  cost-center: "4711"`,
  },
};
