/** Palisade's checks of kubelet settings against the kubelet's own loader, defaults, flags, validation and parsers. */
import fc from "fast-check";
import { isObject } from "../../../config/read/schema-walk";
import { buildMachineConfigDocuments } from "../../../model/machine/documents";
import { VALIDATED_KUBELET_FIELDS } from "../../../model/machine/kubelet-problems";
import {
  DEFAULT_EVICTION_THRESHOLDS,
  KUBELET_FLAG_BY_FIELD,
  KubeletSettings,
} from "../../../model/machine/kubelet-settings";
import { listDisabledEvictionSignals } from "../../../model/machine/kubelet-warnings";
import { PLACEHOLDER_SECRETS_BUNDLE } from "../../../model/machine/redaction";
import { createKubeletPatch } from "../../support/model/machine/kubelet-cases";
import { planPatchedMachines } from "../../support/model/machine/patched-plans";
import { askKubelet, CONTRACTS, type Contract, RUNS } from "./validator";

const GENERATED = 400 * RUNS;

type Values = readonly unknown[];

const words = (text: string): readonly string[] => ["", ...text.split(" ")];
const COUNTS = [-2, -1, 0, 1, 2, 110, 500];
const PERCENTS = [-1, 0, 1, 70, 79, 80, 81, 84, 85, 86, 100, 101];
const PORTS = [-1, 0, 1, 10_248, 65_535, 65_536];
const FLAGS = [true, false];
const DURATIONS = "-1s 0s 999us 1ms 0.5s 1s 1001ms 2.9s 3s 9s 10s 30s 31s 2m 121s 5m 5m1s 1h30m".split(" ");
const QUANTITIES = words("0 1 -1 +2 100m 0.5 .5 1. 1e0 1E-3 1u 250n 1K 1ki 1GB 1mi 1,5 1e 10% a");
const SIZES = [...QUANTITIES, ..."500Mi 1Gi 1.5Gi 1.5G 1.2345k 1.0 1000m 1e3 -5Mi 100M Mi".split(" "), "1 Gi"];
const THRESHOLDS = [...SIZES, ..."0% 0.0% 5% 7.5% 100% 100.0% 101% -1% % 5%% 1e1% ten%".split(" ")];
const SIGNALS = [
  ...Object.keys(DEFAULT_EVICTION_THRESHOLDS),
  ..."pid.available containerfs.available containerfs.inodesFree allocatableMemory.available memory".split(" "),
];
const ENFORCED = "pods none system-reserved kube-reserved system-reserved-compressible kube-reserved-compressible all";

const combine = (keys: readonly string[], values: Values): Values =>
  keys.flatMap((key) => values.map((value) => ({ [key]: value })));
const RESERVED = [
  {},
  ...combine(["cpu"], QUANTITIES),
  ...combine(["memory", "ephemeral-storage", "pid", "pods"], SIZES),
  { cpu: "1", memory: "1Gi" },
];
const EVICTION = [{}, DEFAULT_EVICTION_THRESHOLDS, ...combine(SIGNALS, THRESHOLDS), { "memory.available": null }];

/** Values at and beside the limits, for each field that is covered. */
const VALUES: Readonly<Record<string, Values>> = {
  cgroupsPerQOS: FLAGS,
  containerLogMaxFiles: COUNTS,
  containerLogMaxSize: SIZES,
  containerLogMaxWorkers: COUNTS,
  containerLogMonitorInterval: DURATIONS,
  cpuCFSQuotaPeriod: DURATIONS,
  cpuManagerPolicy: words("none static Static"),
  crashLoopBackOff: [{}, ...combine(["maxContainerRestartPeriod"], DURATIONS)],
  enableSystemLogHandler: FLAGS,
  enableSystemLogQuery: FLAGS,
  enforceNodeAllocatable: [
    [],
    ...ENFORCED.split(" ").flatMap((first) => [[first], ...ENFORCED.split(" ").map((second) => [first, second])]),
  ],
  eventBurst: COUNTS,
  eventRecordQPS: COUNTS,
  evictionHard: EVICTION,
  evictionMinimumReclaim: EVICTION,
  evictionSoft: EVICTION,
  evictionSoftGracePeriod: [
    Object.fromEntries(SIGNALS.slice(0, -1).map((signal) => [signal, "1m"])),
    ...combine(["memory.available", "memory"], [...DURATIONS, ...words("0 90 1d 1µs +1s .s")]),
  ],
  hairpinMode: words("none hairpin-veth promiscuous-bridge veth"),
  healthzPort: PORTS,
  imageGCHighThresholdPercent: PERCENTS,
  imageGCLowThresholdPercent: PERCENTS,
  imageMaximumGCAge: DURATIONS,
  imageMinimumGCAge: DURATIONS,
  kubeAPIBurst: COUNTS,
  kubeAPIQPS: COUNTS,
  kubeReserved: RESERVED,
  kubeReservedCgroup: words("/podruntime"),
  maxOpenFiles: COUNTS,
  maxParallelImagePulls: COUNTS,
  maxPods: COUNTS,
  memoryManagerPolicy: words("None Static static BestEffort"),
  memorySwap: combine(["swapBehavior"], words("NoSwap LimitedSwap UnlimitedSwap")),
  memoryThrottlingFactor: [-0.5, 0, 0.5, 1, 1.1],
  mergeDefaultEvictionSettings: FLAGS,
  nodeLeaseDurationSeconds: COUNTS,
  nodeStatusMaxImages: COUNTS,
  oomScoreAdj: [-1001, -1000, 0, 1000, 1001],
  podLogsDir: words("/ /var/log/pods var/log var//log/ /var/log/ /var//log /var/./log /var/../log /var/.log /var/lög"),
  podsPerCore: COUNTS,
  qosReserved: combine(["memory", "cpu"], words("0% 50% 100% 101% -1% 5.5% 50 1Gi")),
  readOnlyPort: PORTS,
  registerNode: FLAGS,
  registryBurst: COUNTS,
  registryPullQPS: COUNTS,
  reservedSystemCPUs: [...words("0 0-1 0,2-3 1-1 2-1 0, -1 a 0-1-2"), "0, 1"],
  runOnce: FLAGS,
  serializeImagePulls: FLAGS,
  shutdownGracePeriod: [...DURATIONS, null],
  shutdownGracePeriodByPodPriority: [[], [{ priority: 0, shutdownGracePeriodSeconds: 30 }]],
  shutdownGracePeriodCriticalPods: [...DURATIONS, null],
  systemReserved: RESERVED,
  systemReservedCgroup: words("/system"),
  tlsMinVersion: words("VersionTLS10 VersionTLS12 VersionTLS13 1.3 VersionTLS14"),
  topologyManagerPolicy: words("none best-effort restricted single-numa-node None"),
  topologyManagerScope: words("container pod node"),
  userNamespaces: combine(["idsPerPod"], [0, 1000, 65_536, 65_537, 131_072, 2 ** 32 - 65_536, 2 ** 32]),
};

/** Fields that the kubelet compares with each other. */
const GROUPS: readonly (readonly string[])[] = [
  "imageGCHighThresholdPercent imageGCLowThresholdPercent",
  "imageMaximumGCAge imageMinimumGCAge",
  "shutdownGracePeriod shutdownGracePeriodCriticalPods shutdownGracePeriodByPodPriority",
  "maxParallelImagePulls serializeImagePulls",
  "enableSystemLogHandler enableSystemLogQuery",
  "enforceNodeAllocatable cgroupsPerQOS systemReservedCgroup kubeReservedCgroup reservedSystemCPUs",
  "evictionSoft evictionSoftGracePeriod",
  "evictionHard mergeDefaultEvictionSettings",
  "cpuManagerPolicy systemReserved kubeReserved reservedSystemCPUs",
].map((fields) => fields.split(" "));

interface Case {
  readonly config: Readonly<Record<string, unknown>>;
  readonly flags: Readonly<Record<string, string | readonly string[]>>;
}

function writeFlag(field: string, value: unknown): Case["flags"] {
  const separator = /^eviction(?:Hard|Soft)$/.test(field) ? "<" : "=";
  const text = isObject(value) ? Object.entries(value).map((pair) => pair.join(separator)) : value;
  return { [KUBELET_FLAG_BY_FIELD[field] ?? ""]: String(text) };
}

const EACH_VALUE: readonly Case[] = Object.entries(VALUES).flatMap(([field, values]) =>
  values.flatMap((value) => [
    { config: { [field]: value }, flags: {} },
    ...(field in KUBELET_FLAG_BY_FIELD ? [{ config: {}, flags: writeFlag(field, value) }] : []),
  ]),
);

const FLAG_VARIANTS: readonly Case[] = [
  ...words("many 1.5 1e2 0x10 010 1_0 +5").map((text) => ({ "max-pods": text })),
  ...words("yes 1 T True off").map((text) => ({ "serialize-image-pulls": text })),
  ...words("0 90 1d").map((text) => ({ "minimum-image-ttl-duration": text })),
  ...["memory.available=1Gi", "memory.available < 1Gi,", "memory.available"].map((text) => ({ "eviction-hard": text })),
  { image_gc_high_threshold: "70" },
  { "image-gc-high-threshold": ["70", "90"] },
  { "system-reserved": ["memory=1GB", "cpu=1"] },
  { "system-reserved": ["memory=1GB", "memory=1G"] },
].map((flags) => ({ config: {}, flags }));

const STATIC_MEMORY: readonly Case[] = ["384Mi", "484Mi", "884Mi", "1Gi", "1124Mi", "1508Mi"].flatMap((memory) =>
  [
    {},
    { kubeReserved: { memory: "1Gi" } },
    { systemReserved: { memory: "1Gi" } },
    { evictionHard: { "memory.available": "500Mi" } },
    { evictionHard: { "nodefs.available": "5%" } },
    { evictionHard: { "nodefs.available": "5%" }, mergeDefaultEvictionSettings: true },
  ].map((more) => ({
    config: { memoryManagerPolicy: "Static", reservedMemory: [{ numaNode: 0, limits: { memory } }], ...more },
    flags: {},
  })),
);

function createCases(): fc.Arbitrary<Case> {
  const drawFields = (fields: readonly string[]): fc.Arbitrary<Readonly<Record<string, unknown>>> =>
    fc.record(Object.fromEntries(fields.map((field) => [field, fc.constantFrom(...(VALUES[field] ?? []))])), {
      requiredKeys: [],
    });
  return fc
    .oneof(fc.constantFrom(...GROUPS), fc.subarray(Object.keys(VALUES), { minLength: 2, maxLength: 4 }))
    .chain((fields) => {
      const flags = drawFields(fields.filter((field) => field in KUBELET_FLAG_BY_FIELD));
      return fc.tuple(drawFields(fields), fc.oneof(fc.constant({}), flags));
    })
    .map(([config, flags]) => ({
      config,
      flags: Object.assign({}, ...Object.entries(flags).map(([field, value]) => writeFlag(field, value))),
    }));
}

/** Returns the cases on which the two disagree, and the number that the kubelet rejects. */
function compare(contract: Contract, cases: readonly Case[]): { differences: readonly object[]; rejected: number } {
  const answers = askKubelet(
    cases.map(({ config, flags }) => ({
      config,
      args: Object.entries(flags).flatMap(([name, texts]) => [texts].flat().map((text) => `--${name}=${text}`)),
    })),
  );
  const differences = cases.flatMap((given, index): readonly object[] => {
    const { error = "no answer", signals } = answers[index] ?? {};
    const { machines, problems } = planPatchedMachines(contract, {
      pool: [createKubeletPatch(contract, given.config, given.flags)],
    });
    if (problems.length > 0 !== (error !== "")) return [{ ...given, error, problems }];
    if (error !== "") return [];
    const { cluster, workers } = machines;
    const lost = workers.flatMap((node) =>
      listDisabledEvictionSignals(
        new KubeletSettings(cluster, node, buildMachineConfigDocuments(cluster, node, PLACEHOLDER_SECRETS_BUNDLE)),
      ),
    );
    const wanted = Object.keys(DEFAULT_EVICTION_THRESHOLDS).filter((signal) => !signals?.includes(signal));
    return lost.join() === wanted.join() ? [] : [{ ...given, lost, wanted }];
  });
  return { differences, rejected: answers.filter(({ error }) => error !== "").length };
}

it("has values for every field and flag that Palisade checks", () => {
  const fields = [...VALIDATED_KUBELET_FIELDS, ...Object.keys(KUBELET_FLAG_BY_FIELD)].map((path) =>
    path.replace(/\..*/, ""),
  );
  expect(fields.filter((field) => !(field in VALUES))).toEqual([]);
});

describe.each(CONTRACTS)("in a patch for Talos %s", (contract) => {
  const seed = (fc.readConfigureGlobal().seed ?? 0) + CONTRACTS.indexOf(contract);

  it.each([
    ["each value alone, as a field and as a flag", EACH_VALUE],
    ["the spellings of flags", FLAG_VARIANTS],
    ["the memory manager's reservations", STATIC_MEMORY],
    [`${GENERATED} generated combinations`, fc.sample(createCases(), { numRuns: GENERATED, seed })],
  ])(
    "agrees with the kubelet on %s",
    (_, cases) => {
      const { differences, rejected } = compare(contract, cases);
      expect(differences.slice(0, 20)).toEqual([]);
      expect(rejected).toBeGreaterThan(cases.length / 10);
      expect(cases.length - rejected).toBeGreaterThan(cases.length / 10);
    },
    600_000,
  );
});
