/** Writing out the default that the configuration reference gives for a key is no change. */
import { parse } from "yaml";
import { stackConfigSchema } from "../../../config/schema/schema";
import { listDocumentedKeys } from "../../../dev/config-docs";
import { PINNED_DOWNLOADS } from "../../../model/downloads";
import {
  BASE_STACK_FILES,
  IAM_ARN_PREFIX,
  SCRAPER_SETTINGS,
  SHOP_REPOSITORY,
  ZONES,
} from "../../support/model/change/base-stack-files";
import { listEffectsOfEdits, type StackFileEdits } from "../../support/model/change/edited-configs";

const ZONE = "Z0123456789ABCDEFGHIJ";
const [CHART] = PINNED_DOWNLOADS;
const IMAGE = { id: "ami-0f1e2d3c4b5a69788", contents: { version: "v1.14.1", architecture: "amd64" } };
const NAMES = { hostedZoneId: ZONE, additionalNames: [{ name: "example.com" }] };

/** A stack file with the sections and list entries that contain keys with defaults. */
const BASE: StackFileEdits = {
  ...BASE_STACK_FILES.production,
  "talos.image": IMAGE,
  "workers.0.taints": [{ key: "dedicated", effect: "PreferNoSchedule" }],
  applications: {
    exposure: "networks",
    pool: "ingress",
    domain: "apps.example.com",
    ...NAMES,
    secondGateway: { domain: "example.org", ...NAMES, additionalNames: [{ name: "example.net" }] },
    nodeAgents: [{ namespace: "kube-system", serviceAccount: "node-exporter" }],
    scraper: SCRAPER_SETTINGS,
  },
  gitOps: {
    repositories: [
      {
        ...SHOP_REPOSITORY,
        reachable: false,
        decryption: { secretRef: { name: "sops" } },
        postBuild: { substituteFrom: [{ kind: "ConfigMap", name: "settings" }] },
      },
    ],
  },
  pins: { charts: [{ name: CHART?.name, digest: "a".repeat(64) }] },
  standby: { stage: "waiting" },
};

/** The other edits that some keys need. */
const NEEDED: Readonly<Record<string, StackFileEdits>> = {
  "network.endpointCidrs": BASE_STACK_FILES.company,
  "network.loadBalancers[].targets[].proxyProtocol": { ...BASE, "network.loadBalancers.0.targets.0.protocol": "TCP" },
  "workers[].image.contents.secureBoot": { ...BASE, "workers.0.image": IMAGE },
  "workers[].image.contents.tpm": { ...BASE, "workers.0.image": IMAGE },
  "logs.trail.signInAlarms": { "logs.trail.mode": "own" },
  "logs.alarmEmails": BASE_STACK_FILES.small,
  "applications.exposure": {},
  "registryMirrors[].cidrs": {
    registryMirrors: [{ registry: "docker.io", endpoint: "https://mirror.example.com/v2/docker.io" }],
  },
};

/** The defaults that the reference describes in words, or by another key. */
const DESCRIBED: Readonly<Record<string, unknown>> = {
  "account.deployRoleArns": [`${IAM_ARN_PREFIX}:role/palisade-prod-deploy`],
  "account.stateBucket": "palisade-state-prod-111122223333",
  "network.endpointCidrs": ["10.60.0.128/27"],
  "network.workloadEndpoints": ["events", "sns"],
  "network.databaseZones": ZONES,
  "network.workloadAccounts": ["111122223333"],
  "network.dnsZone": "prod.palisade.internal",
  "controlPlane.placement": ZONES,
  "workers[].architecture": "amd64",
  "workers[].image": IMAGE,
  "applications.additionalNames[].hostedZoneId": ZONE,
  "applications.secondGateway.additionalNames[].hostedZoneId": ZONE,
  "pins.charts[].version": CHART?.version,
  "pins.charts[].url": CHART?.url,
  "logs.namespaces[].retentionDays": 365,
  "standby.region": "eu-central-1",
};

const KEYS = listDocumentedKeys(stackConfigSchema);

/** Each key's default: the value with which its description begins, or `false` for a switch without one. */
const DEFAULTS = KEYS.flatMap(({ path, type, fallback }): [string, unknown][] => {
  if (path in DESCRIBED) return [[path, DESCRIBED[path]]];
  // Only Pulumi Cloud takes an organization, and there the key is required.
  if (path === "account.backend.organization") return [];
  const [, literal] = /^(?:as )?`([^`]+)`(?:,| from |$)/.exec(fallback) ?? [];
  if (literal === undefined) return type === "boolean" && fallback !== "required" ? [[path, false]] : [];
  return [[path, type === "string" ? String(parse(literal)) : parse(literal)]];
});

test.each(DEFAULTS)("%s: %j is no change", (key, value) => {
  const path = key.replaceAll("[]", ".0");
  expect(listEffectsOfEdits({ [path]: value }, { ...(NEEDED[key] ?? BASE), [path]: undefined })).toEqual([]);
});

// Released versions write these values into the machine configurations, so leaving them out would replace nodes too.
test.each([
  ["controlPlane.etcdQuotaGiB", 2],
  ["network.provisioningCidr", "10.20.44.0/22"],
])("%s: %j replaces nodes, as the reference says", (key, value) => {
  expect(listEffectsOfEdits({ [key]: value })).toContainEqual(expect.objectContaining({ kind: "nodes" }));
  expect(KEYS.find(({ path }) => path === key)?.doc?.meaning).toContain("also for the default");
});

describe("a value that follows another key", () => {
  const OTHER_ZONE = "Z9876543210ABCDEFGHIJ";
  const listChangedKeys = (change: StackFileEdits, base: StackFileEdits) => [
    ...new Set(listEffectsOfEdits(change, base).flatMap(({ causes }) => causes.map(({ key }) => key))),
  ];
  const NAMED = {
    ...BASE,
    "applications.additionalNames": [{ name: "example.com", hostedZoneId: ZONE }, { name: "www.example.com" }],
  };

  test("an entry of additionalNames doesn't change with the gateway's zone", () => {
    const moved = { "applications.hostedZoneId": OTHER_ZONE };
    expect(listChangedKeys(moved, NAMED)).toEqual(["applications.hostedZoneId"]);
    expect(listChangedKeys({ "applications.hostedZoneId": ZONE }, { ...NAMED, ...moved })).toEqual([
      "applications.hostedZoneId",
    ]);
  });

  test("a pool's own image doesn't change with talos.image", () => {
    const change = { "talos.image": { ...IMAGE, id: "ami-0123456789abcdef0" } };
    expect(listChangedKeys(change, { ...BASE, "workers.0.image": IMAGE })).toEqual(["talos.image"]);
  });

  test.each([
    [[{ name: "example.com", hostedZoneId: OTHER_ZONE }, { name: "www.example.com" }], /^moves the DNS record/],
    [[{ name: "www.example.com" }], /^stops serving a removed name/],
  ])("additionalNames %j is a change", (names, text) => {
    const effects = listEffectsOfEdits({ "applications.additionalNames": names }, NAMED);
    expect(effects.filter(({ kind }) => kind !== "bootstrap").map((effect) => effect.text)).toEqual([
      expect.stringMatching(text),
    ]);
  });
});
