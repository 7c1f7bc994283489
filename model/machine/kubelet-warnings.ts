/** Warns about kubelet settings with which the kubelet starts, but loses a protection or can't behave as configured. */
import type { Problem } from "../../config/error";
import { parseQuantity } from "./go-values";
import { isThresholdOff } from "./kubelet-problems";
import { DEFAULT_EVICTION, getTalosDefaults, type KubeletSettings, reportSetting } from "./kubelet-settings";

/** The number of pod addresses in a node's /24, without the network and broadcast addresses. */
const POD_ADDRESSES = 254;

const VALUES: readonly (readonly [field: string, holds: (value: unknown) => boolean, wrong: string, fix: string])[] = [
  [
    "maxPods",
    (count) => Number(count) > POD_ADDRESSES,
    `exceeds the ${POD_ADDRESSES} addresses of a node's /24, so further pods are scheduled and never start`,
    "use at most 250, and more nodes",
  ],
  [
    "imageGCHighThresholdPercent",
    (percent) => percent === 100,
    "turns off the removal of unused images from a full disk",
    "use a lower value, such as the default of 85",
  ],
  [
    "containerLogMaxSize",
    (size) => (parseQuantity(String(size))?.value ?? 0) < 0,
    "turns off log rotation, so one container can fill the disk",
    'use a size such as "50Mi"',
  ],
  [
    "enforceNodeAllocatable",
    (names) => ![names].flat().includes("pods"),
    "lets pods use the memory that is reserved for the system",
    "keep pods in the list",
  ],
  ["registerNode", (isOn) => isOn === false, "keeps the node from joining the cluster", "remove it"],
];

/** Returns warnings about kubelet settings that turn off a protection or can't work as intended. */
export function warnOfKubelet(settings: KubeletSettings): readonly Problem[] {
  return [
    ...VALUES.flatMap(([field, holds, wrong, fix]) => {
      const setting = settings.read(field);
      return holds(setting.value) ? reportSetting(setting, wrong, fix) : [];
    }),
    ...warnOfEviction(settings),
    ...warnOfReservations(settings),
  ];
}

/** Returns the eviction signals that have a hard threshold by default, but have none with these kubelet settings. */
export function listLostThresholds(settings: KubeletSettings): readonly string[] {
  const thresholds = settings.readHardThresholds();
  return Object.keys(DEFAULT_EVICTION).filter((signal) => isThresholdOff(thresholds[signal] ?? "0%"));
}

function warnOfEviction(settings: KubeletSettings): readonly Problem[] {
  const lost = listLostThresholds(settings);
  if (lost.length === 0) return [];
  const defaults = lost.map((signal) => `${signal}: ${DEFAULT_EVICTION[signal]}`).join(", ");
  return [
    reportSetting(
      settings.read("evictionHard"),
      `turns off eviction for ${lost.join(", ")}`,
      `set them too (by default ${defaults})`,
    ),
  ];
}

function warnOfReservations(settings: KubeletSettings): readonly Problem[] {
  const reserved = [...settings.readEntries("systemReserved").keys(), ...settings.readEntries("kubeReserved").keys()];
  if (settings.read("reservedSystemCPUs").value) reserved.push("cpu");
  const lost = Object.entries(getTalosDefaults(settings.role)["systemReserved"] ?? {}).filter(
    ([resource]) => !reserved.includes(resource),
  );
  if (lost.length === 0) return [];
  return [
    reportSetting(
      settings.read("systemReserved"),
      `drops Talos' reservation of ${lost.map(([resource]) => resource).join(", ")}`,
      `set them too (by default ${lost.map(([resource, amount]) => `${resource}: "${amount}"`).join(", ")})`,
    ),
  ];
}
