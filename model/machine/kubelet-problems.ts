/**
 * Finds the settings that make the kubelet exit: those that Kubernetes' ValidateKubeletConfiguration rejects, and those
 * that the kubelet fails to parse later in its startup. test/e2e/talos/kubelet.talos.ts compares the result with
 * Kubernetes' code. docs/guides/nodes.md lists what isn't covered.
 */
import type { Problem } from "../../config/error";
import { partOf } from "../../config/read/schema-walk";
import { findHighestCpu, parseDuration, parsePercentage, parseQuantity } from "./go-values";
import {
  DEFAULT_EVICTION,
  describeSetting,
  KUBELET_FLAGS,
  type KubeletSettings,
  reportSetting,
  type Setting,
} from "./kubelet-settings";

/**
 * Checks a value. Returns undefined if the value is valid, and otherwise a phrase for what it must be: "at least 2".
 */
type Check = (value: unknown) => string | undefined;

const must =
  (holds: (text: string) => boolean, what: string): Check =>
  (value) =>
    holds(String(value)) ? undefined : what;
const atLeast = (least: number): Check => must((text) => Number(text) >= least, `at least ${least}`);
const between = (least: number, most: number): Check =>
  must((text) => Number(text) >= least && Number(text) <= most, `from ${least} to ${most}`);
const oneOf = (...names: readonly string[]): Check =>
  must((text) => names.includes(text), `one of ${names.filter((name) => name !== "").join(", ")}`);
const duration = (holds: (seconds: number) => boolean, what: string): Check =>
  must((text) => {
    const seconds = parseDuration(text);
    return seconds !== undefined && holds(seconds);
  }, what);

/** Returns a quantity's value. An invalid quantity gives NaN, which fails every comparison. */
const toAmount = (text: unknown): number => parseQuantity(String(text))?.value ?? Number.NaN;
const NOT_NEGATIVE = duration((seconds) => seconds >= 0, 'a duration that is not negative, such as "90s"');
const GRACE_PERIOD = duration((seconds) => seconds === 0 || seconds >= 1, "0s, or at least 1s");

/** The check for each KubeletConfiguration field that has a single value, by the field's path. */
const VALUES: Readonly<Record<string, Check>> = {
  containerLogMaxFiles: atLeast(2),
  containerLogMaxSize: must((text) => parseQuantity(text)?.isInt64 === true, 'a whole quantity, such as "50Mi"'),
  containerLogMaxWorkers: atLeast(1),
  containerLogMonitorInterval: duration((seconds) => seconds >= 3, "at least 3s"),
  cpuCFSQuotaPeriod: duration((seconds) => seconds >= 0.001 && seconds <= 1, "from 1ms to 1s"),
  cpuManagerPolicy: oneOf("none", "static"),
  "crashLoopBackOff.maxContainerRestartPeriod": duration(
    (seconds) => seconds >= 1 && seconds < 300.001,
    "from 1s to 300s",
  ),
  eventBurst: atLeast(0),
  eventRecordQPS: atLeast(0),
  hairpinMode: oneOf("promiscuous-bridge", "hairpin-veth", "none"),
  healthzPort: between(0, 65_535),
  imageGCHighThresholdPercent: between(0, 100),
  imageGCLowThresholdPercent: between(0, 100),
  imageMaximumGCAge: NOT_NEGATIVE,
  imageMinimumGCAge: NOT_NEGATIVE,
  kubeAPIBurst: atLeast(0),
  kubeAPIQPS: atLeast(0),
  maxOpenFiles: atLeast(0),
  maxParallelImagePulls: atLeast(1),
  maxPods: atLeast(0),
  memoryManagerPolicy: oneOf("None", "Static"),
  "memorySwap.swapBehavior": oneOf("", "NoSwap", "LimitedSwap"),
  memoryThrottlingFactor: must((text) => Number(text) > 0 && Number(text) <= 1, "above 0, and at most 1"),
  nodeLeaseDurationSeconds: atLeast(1),
  nodeStatusMaxImages: atLeast(-1),
  oomScoreAdj: between(-1000, 1000),
  // A relative `podLogsDir` needn't be normalized, because the kubelet's loader resolves it, which normalizes it.
  podLogsDir: must(
    (text) => /^[ -~]*$/.test(text) && !(text.startsWith("/") && /\/\/|\/\.\.?(?:\/|$)|.\/$/.test(text)),
    "a normalized path in ASCII",
  ),
  podsPerCore: atLeast(0),
  readOnlyPort: between(0, 65_535),
  registryBurst: atLeast(0),
  registryPullQPS: atLeast(0),
  reservedSystemCPUs: must((text) => text === "" || findHighestCpu(text) !== undefined, 'a list such as "0-1,4"'),
  runOnce: oneOf("false"),
  shutdownGracePeriod: GRACE_PERIOD,
  shutdownGracePeriodCriticalPods: GRACE_PERIOD,
  tlsMinVersion: oneOf("", "VersionTLS10", "VersionTLS11", "VersionTLS12", "VersionTLS13"),
  topologyManagerPolicy: oneOf("none", "best-effort", "restricted", "single-numa-node"),
  topologyManagerScope: oneOf("container", "pod"),
  "userNamespaces.idsPerPod": must(
    (text) => Number(text) > 0 && Number(text) < 2 ** 32 && Number(text) % 65_536 === 0,
    "a positive multiple of 65536, below 2^32",
  ),
};

/**
 * The oldest Kubernetes minor version whose kubelet is known to check each field. Older kubelets may accept or ignore
 * an invalid value.
 */
const CHECKED_SINCE: Readonly<Record<string, number>> = {
  "crashLoopBackOff.maxContainerRestartPeriod": 34,
  imageMinimumGCAge: 36,
  runOnce: 34,
  "userNamespaces.idsPerPod": 34,
};

const SIGNAL = oneOf(
  ...Object.keys(DEFAULT_EVICTION),
  "allocatableMemory.available",
  "containerfs.available",
  "containerfs.inodesFree",
  "pid.available",
);
const THRESHOLD = must((text) => {
  const share = parsePercentage(text);
  return share === undefined ? toAmount(text) > 0 : share >= 0 && share <= 1;
}, 'a positive quantity such as "500Mi", or a percentage');
const RECLAIM = must(
  (text) => (parsePercentage(text) ?? 0) > 0 || toAmount(text) >= 0,
  'a quantity such as "500Mi", or a positive percentage',
);
const RESOURCE = oneOf("cpu", "memory", "ephemeral-storage", "pid");
const AMOUNT = must((text) => toAmount(text) >= 0, 'a quantity that is not negative, such as "500m" or "1Gi"');

/** The checks for the keys and the values of each KubeletConfiguration field that is a map. */
const MAPS: Readonly<Record<string, readonly [key: Check, value: Check]>> = {
  evictionHard: [SIGNAL, THRESHOLD],
  evictionMinimumReclaim: [SIGNAL, RECLAIM],
  evictionSoft: [SIGNAL, THRESHOLD],
  evictionSoftGracePeriod: [SIGNAL, NOT_NEGATIVE],
  kubeReserved: [RESOURCE, AMOUNT],
  qosReserved: [
    oneOf("memory"),
    must((text) => /^[-+]?\d+%+$/.test(text) && !between(0, 1)(parsePercentage(text)), "a whole percentage"),
  ],
  systemReserved: [RESOURCE, AMOUNT],
};

/** The KubeletConfiguration fields whose values are checked individually, without comparing them with other fields. */
export const CHECKED_FIELDS: readonly string[] = [...Object.keys(VALUES), ...Object.keys(MAPS)];

const EXITS = "the kubelet does not start";
const CORRECT = `correct it: ${EXITS}`;

/** Returns a problem for each setting, or combination of settings, with which the kubelet would not start. */
export function findKubeletProblems(settings: KubeletSettings): readonly Problem[] {
  return [
    checkFlags,
    checkValues,
    checkMaps,
    checkOrders,
    checkExclusions,
    checkEnforcement,
    checkGracePeriods,
    checkStaticCpus,
    checkStaticMemory,
  ].flatMap((check) => check(settings));
}

function checkFlags(settings: KubeletSettings): readonly Problem[] {
  return Object.entries(KUBELET_FLAGS).flatMap(([field, name]) => {
    const flag = settings.readFlag(name);
    return flag === undefined || settings.read(field).value !== undefined
      ? []
      : reportSetting(flag, "cannot be parsed", `correct it, or set the field ${field} instead: ${EXITS}`);
  });
}

function checkValues(settings: KubeletSettings): readonly Problem[] {
  return Object.entries(VALUES).flatMap(([path, check]) => {
    const [field = "", ...rest] = path.split(".");
    const setting = settings.read(field, ...rest);
    if (setting.value === undefined || setting.value === null) return [];
    if (settings.minor < (CHECKED_SINCE[path] ?? 0)) return [];
    const wanted = check(setting.value);
    return wanted === undefined ? [] : reportSetting(setting, `must be ${wanted}`, CORRECT);
  });
}

function checkMaps(settings: KubeletSettings): readonly Problem[] {
  return Object.entries(MAPS).flatMap(([field, [checkKey, checkValue]]) =>
    [...settings.readEntries(field)].flatMap(([key, entry]) => {
      const keys = checkKey(key);
      if (keys !== undefined) return reportSetting(entry, "is not known to the kubelet", `use ${keys}: ${EXITS}`);
      // The reserved `cpu` amount isn't checked if `reservedSystemCPUs` is set, because the kubelet then replaces the
      // amount with the number of reserved CPUs before it parses it.
      const wanted = key === "cpu" && settings.read("reservedSystemCPUs").value ? undefined : checkValue(entry.value);
      return wanted === undefined ? [] : reportSetting(entry, `must be ${wanted}`, CORRECT);
    }),
  );
}

/**
 * Reports a conflict between two settings at the one that was patched last. `complaints` has the phrase for reporting
 * at the first setting, and the phrase for reporting at the second.
 */
function reportPair(first: Setting, second: Setting, wrong: readonly [string, string]): Problem {
  const fix = `change one of the two: ${EXITS}`;
  if (first.step >= second.step) return reportSetting(first, `${wrong[0]} ${describeSetting(second)}`, fix);
  return reportSetting(second, `${wrong[1]} ${describeSetting(first)}`, fix);
}

/** Checks the pairs of settings in which one is a lower bound of the other. */
function checkOrders(settings: KubeletSettings): readonly Problem[] {
  // A missing or invalid duration becomes NaN, which fails every comparison, so its pair isn't reported.
  const toSeconds = ({ value }: Setting): number => parseDuration(String(value)) ?? Number.NaN;
  const low = settings.read("imageGCLowThresholdPercent");
  const high = settings.read("imageGCHighThresholdPercent");
  const youngest = settings.read("imageMinimumGCAge");
  const oldest = settings.read("imageMaximumGCAge");
  const critical = settings.read("shutdownGracePeriodCriticalPods");
  const total = settings.read("shutdownGracePeriod");
  const less = ["must be less than", "must be greater than"] as const;
  return [
    Number(low.value) >= Number(high.value) && reportPair(low, high, less),
    toSeconds(oldest) > 0 && toSeconds(youngest) >= toSeconds(oldest) && reportPair(youngest, oldest, less),
    toSeconds(critical) > toSeconds(total) && reportPair(critical, total, ["must be at most", "must be at least"]),
  ].filter((problem) => problem !== false);
}

type Condition = readonly [field: string, holds: (value: unknown) => boolean];

const isPositiveDuration = (value: unknown): boolean => (parseDuration(String(value)) ?? 0) > 0;

/** The pairs of conditions that the kubelet rejects if both are true. */
const EXCLUSIONS: readonly (readonly [Condition, Condition])[] = [
  [
    ["maxParallelImagePulls", (count) => Number(count) > 1],
    ["serializeImagePulls", Boolean],
  ],
  ...["shutdownGracePeriod", "shutdownGracePeriodCriticalPods"].map((field): readonly [Condition, Condition] => [
    ["shutdownGracePeriodByPodPriority", Boolean],
    [field, isPositiveDuration],
  ]),
  ...["systemReservedCgroup", "kubeReservedCgroup"].map((field): readonly [Condition, Condition] => [
    ["reservedSystemCPUs", Boolean],
    [field, Boolean],
  ]),
  [
    ["enableSystemLogQuery", Boolean],
    ["enableSystemLogHandler", (isOn) => isOn === false],
  ],
  [
    ["cgroupsPerQOS", (isOn) => isOn === false],
    ["enforceNodeAllocatable", (names) => [names].flat().some((name) => name !== "none")],
  ],
];

function checkExclusions(settings: KubeletSettings): readonly Problem[] {
  const wrong = "cannot be combined with";
  return EXCLUSIONS.filter((pair) => pair.every(([field, holds]) => holds(settings.read(field).value))).map(
    ([[first], [second]]) => reportPair(settings.read(first), settings.read(second), [wrong, wrong]),
  );
}

const ENFORCEMENT = oneOf(
  "pods",
  "none",
  "system-reserved",
  "system-reserved-compressible",
  "kube-reserved",
  "kube-reserved-compressible",
);

function checkEnforcement(settings: KubeletSettings): readonly Problem[] {
  const setting = settings.read("enforceNodeAllocatable");
  const names = [setting.value].flat().map(String);
  const targets = names.map((name) => name.replace(/-compressible$/, ""));
  const known = names.map(ENFORCEMENT).find((wanted) => wanted !== undefined);
  return [
    known !== undefined && `must have only entries that are ${known}`,
    new Set(targets).size < targets.length && "must name each reservation once",
    names.includes("none") && names.length > 1 && "cannot combine none with other entries",
    ...["system", "kube"].map(
      (owner) =>
        targets.includes(`${owner}-reserved`) &&
        !settings.read(`${owner}ReservedCgroup`).value &&
        `needs ${owner}ReservedCgroup`,
    ),
  ].flatMap((wrong) => (wrong === false ? [] : reportSetting(setting, wrong, CORRECT)));
}

/** Returns whether an eviction threshold is turned off. The kubelet ignores exactly the texts "0%" and "100%". */
export function isThresholdOff(text: string): boolean {
  return text === "0%" || text === "100%";
}

function checkGracePeriods(settings: KubeletSettings): readonly Problem[] {
  const periods = settings.readEntries("evictionSoftGracePeriod");
  return [...settings.readEntries("evictionSoft")]
    .filter(([signal, { value }]) => SIGNAL(signal) === undefined && !isThresholdOff(value) && !periods.has(signal))
    .map(([signal, entry]) =>
      reportSetting(entry, "has no grace period", `add ${signal} to evictionSoftGracePeriod: ${EXITS}`),
    );
}

/**
 * Returns the sum of a resource's amounts in `systemReserved` and `kubeReserved`, in CPUs or bytes. The result is NaN
 * if an amount isn't a valid quantity.
 */
export function addUpReserved(settings: KubeletSettings, resource: "cpu" | "memory"): number {
  const read = (field: string): number => toAmount(settings.readEntries(field).get(resource)?.value ?? "0");
  return read("systemReserved") + read("kubeReserved");
}

function checkStaticCpus(settings: KubeletSettings): readonly Problem[] {
  const policy = settings.read("cpuManagerPolicy");
  if (policy.value !== "static" || settings.read("reservedSystemCPUs").value || addUpReserved(settings, "cpu") !== 0)
    return [];
  const wrong = `needs reserved CPU, and there is none in ${describeSetting(settings.read("systemReserved"))}`;
  return [reportSetting(policy, wrong, `add cpu there, or set reservedSystemCPUs: ${EXITS}`)];
}

function checkStaticMemory(settings: KubeletSettings): readonly Problem[] {
  const policy = settings.read("memoryManagerPolicy");
  if (policy.value !== "Static" || settings.readFlag("reserved-memory") !== undefined) return [];
  const threshold = settings.readHardThresholds()["memory.available"] ?? "0";
  // The required amount is NaN if the eviction threshold is a percentage, because the amount then depends on the node.
  const wanted = addUpReserved(settings, "memory") + (isThresholdOff(threshold) ? 0 : toAmount(threshold));
  const given = [settings.read("reservedMemory").value ?? []]
    .flat()
    .reduce<number>((sum, node) => sum + toAmount(partOf(partOf(node, "limits"), "memory") ?? "0"), 0);
  const differenceBytes = Math.abs(given - wanted);
  const mayBeEqual = Number.isNaN(differenceBytes) || differenceBytes < 1;
  if (given !== 0 && mayBeEqual) return [];
  const amount = wanted > 0 ? `${wanted / 2 ** 20}Mi` : "more than 0";
  return [
    reportSetting(
      policy,
      `needs ${amount} in reservedMemory, which has ${given / 2 ** 20}Mi`,
      `reserve the sum of systemReserved, kubeReserved and evictionHard there: ${EXITS}`,
    ),
  ];
}
