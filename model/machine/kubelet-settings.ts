/** The settings that a node's kubelet ends up with: flags over its file, over Talos' defaults, over its own. */
import type { Problem } from "../../config/error";
import { isObject, partOf, readValue } from "../../config/read/schema-walk";
import { render, renderName } from "../../config/read/secret-text";
import type { PatchStep } from "../../config/talos/patch-reader";
import { resolveScalar } from "../../config/talos/scalars";
import { dereference, findType, getTalosTypes, MAIN_KIND, type TalosType } from "../../config/talos/types";
import { parseDuration } from "./go-values";
import type { ClusterPlan, MachineNodePlan } from "./plan";
import { identifyDocument } from "./strategic-merge";

export interface Setting {
  /** The field or flag, as a patch names it. */
  readonly name: string;
  /** Undefined if it isn't set and has no default that a check needs. */
  readonly value: unknown;
  /** For messages: "Talos' default", or the place in a patch. */
  readonly source: string;
  /** The position of the last step that sets it, or -1. */
  readonly step: number;
}

/** DefaultEvictionHard in Kubernetes' pkg/kubelet/eviction. */
export const DEFAULT_EVICTION: Readonly<Record<string, string>> = {
  "memory.available": "100Mi",
  "nodefs.available": "10%",
  "nodefs.inodesFree": "5%",
  "imagefs.available": "15%",
  "imagefs.inodesFree": "5%",
};

/** Those that another field is compared with. From Kubernetes' pkg/kubelet/apis/config/v1beta1/defaults.go. */
const KUBELET_DEFAULTS: Readonly<Record<string, unknown>> = {
  cgroupsPerQOS: true,
  enableSystemLogHandler: true,
  enforceNodeAllocatable: ["pods"],
  evictionHard: DEFAULT_EVICTION,
  imageGCHighThresholdPercent: 85,
  imageGCLowThresholdPercent: 80,
  imageMinimumGCAge: "2m",
};

/** From NewKubeletConfiguration in Talos' k8s controllers, which is the same in 1.13 and 1.14. */
export function getTalosDefaults(role: MachineNodePlan["role"]): Readonly<Record<string, unknown>> {
  const memory = role === "control-plane" ? "512Mi" : "384Mi";
  return {
    serializeImagePulls: false,
    shutdownGracePeriod: "30s",
    shutdownGracePeriodCriticalPods: "10s",
    systemReserved: { cpu: "50m", memory, "ephemeral-storage": "256Mi", pid: "100" },
  };
}

/** The flags of the fields that are checked. From AddKubeletConfigFlags in Kubernetes' cmd/kubelet/app/options. */
export const KUBELET_FLAGS: Readonly<Record<string, string>> = {
  cgroupsPerQOS: "cgroups-per-qos",
  containerLogMaxFiles: "container-log-max-files",
  containerLogMaxSize: "container-log-max-size",
  cpuCFSQuotaPeriod: "cpu-cfs-quota-period",
  cpuManagerPolicy: "cpu-manager-policy",
  enforceNodeAllocatable: "enforce-node-allocatable",
  eventBurst: "event-burst",
  eventRecordQPS: "event-qps",
  evictionHard: "eviction-hard",
  evictionMinimumReclaim: "eviction-minimum-reclaim",
  evictionSoft: "eviction-soft",
  evictionSoftGracePeriod: "eviction-soft-grace-period",
  hairpinMode: "hairpin-mode",
  healthzPort: "healthz-port",
  imageGCHighThresholdPercent: "image-gc-high-threshold",
  imageGCLowThresholdPercent: "image-gc-low-threshold",
  imageMinimumGCAge: "minimum-image-ttl-duration",
  kubeAPIBurst: "kube-api-burst",
  kubeAPIQPS: "kube-api-qps",
  kubeReserved: "kube-reserved",
  kubeReservedCgroup: "kube-reserved-cgroup",
  maxOpenFiles: "max-open-files",
  maxPods: "max-pods",
  memoryManagerPolicy: "memory-manager-policy",
  nodeStatusMaxImages: "node-status-max-images",
  oomScoreAdj: "oom-score-adj",
  podsPerCore: "pods-per-core",
  qosReserved: "qos-reserved",
  readOnlyPort: "read-only-port",
  registerNode: "register-node",
  registryBurst: "registry-burst",
  registryPullQPS: "registry-qps",
  reservedSystemCPUs: "reserved-cpus",
  runOnce: "runonce",
  serializeImagePulls: "serialize-image-pulls",
  systemReserved: "system-reserved",
  systemReservedCgroup: "system-reserved-cgroup",
  tlsMinVersion: "tls-min-version",
  topologyManagerPolicy: "topology-manager-policy",
  topologyManagerScope: "topology-manager-scope",
};

const PLACES = {
  "1.13": { kind: MAIN_KIND, section: ["machine", "kubelet"], name: "machine.kubelet", file: "extraConfig" },
  "1.14": { kind: "KubeletConfig", section: [], name: "KubeletConfig", file: "config" },
} as const;

export class KubeletSettings {
  /** 36 for Kubernetes 1.36. */
  readonly minor: number;
  readonly role: MachineNodePlan["role"];
  readonly #place: (typeof PLACES)[keyof typeof PLACES];
  readonly #type: TalosType;
  readonly #section: unknown;
  /** What each step for the kubelet merges into the section. */
  readonly #steps: readonly { readonly where: string; readonly section: unknown }[];

  /** `documents` are the result of the node's patches. */
  constructor(cluster: ClusterPlan, node: MachineNodePlan, documents: readonly object[]) {
    const place = PLACES[cluster.contract];
    const findSection = (document: unknown): unknown => readValue(document, place.section);
    this.minor = Number(cluster.kubernetes.split(".")[1]);
    this.role = node.role;
    this.#place = place;
    this.#type = getTalosTypes(cluster.contract).kubeletConfiguration;
    this.#section = findSection(
      documents.find((document) => identifyDocument(document) === identifyDocument({ kind: place.kind })),
    );
    this.#steps = (node.patches ?? [])
      .filter((step): step is Extract<PatchStep, { merge: unknown }> => step.kind === place.kind && "merge" in step)
      .map(({ where, merge }) => ({ where, section: findSection(merge) }))
      .filter(({ section }) => section !== undefined);
  }

  /** `rest` leads into the field, for example to a key of its map. */
  read(field: string, ...rest: readonly string[]): Setting {
    const flag = this.readFlag(KUBELET_FLAGS[field] ?? "");
    const type = findType(this.#type, [field]);
    if (flag !== undefined && type !== undefined) {
      const value = readValue(parseFlag([flag.value].flat().map(String), field, dereference(type)), rest);
      return { ...flag, name: [flag.name, ...rest].join(" "), value };
    }
    const path = [this.#place.file, field];
    const given = readValue(this.#section, path);
    // Talos keeps a 0 for the grace periods, which turns graceful shutdown off.
    const keepsZero = field.startsWith("shutdownGracePeriod") && type?.is === "scalar" && given !== undefined;
    if (keepsZero || !isUnset(given, type)) return this.#locate([...path, ...rest], readValue(given ?? "0s", rest));
    const ofTalos = getTalosDefaults(this.role)[field];
    return {
      name: [field, ...rest].join("."),
      value: readValue(ofTalos ?? KUBELET_DEFAULTS[field], rest),
      source: ofTalos === undefined ? "the kubelet's default" : "Talos' default",
      step: -1,
    };
  }

  /** The entries of a field that is a map of texts. */
  readEntries(field: string): ReadonlyMap<string, Setting & { readonly value: string }> {
    const { value } = this.read(field);
    return new Map(
      Object.entries(isObject(value) ? value : {}).map(([key, text]) => [
        key,
        { ...this.read(field, key), value: String(text ?? "") },
      ]),
    );
  }

  /** The text or texts of a flag in `extraArgs`. */
  readFlag(flag: string): Setting | undefined {
    const flags = partOf(this.#section, "extraArgs") ?? {};
    const key = Object.keys(flags).find((name) => name.replaceAll("_", "-") === flag);
    const value = key && partOf(flags, key);
    return !key || [value].flat().length === 0 ? undefined : this.#locate(["extraArgs", key], value);
  }

  /** The hard thresholds with the defaults that `mergeDefaultEvictionSettings` adds, which doesn't apply to the flag. */
  readHardThresholds(): Readonly<Record<string, string>> {
    const merges =
      this.read("mergeDefaultEvictionSettings").value === true && this.readFlag("eviction-hard") === undefined;
    const given = [...this.readEntries("evictionHard")].map(([signal, { value }]) => [signal, value]);
    return { ...(merges ? DEFAULT_EVICTION : {}), ...Object.fromEntries(given) };
  }

  #locate(path: readonly string[], value: unknown): Setting {
    const step = this.#steps.findLastIndex(({ section }) => readValue(section, path) !== undefined);
    const source = this.#steps[step]?.where ?? "Palisade's default";
    return { name: [this.#place.name, ...path].join("."), value, source, step };
  }
}

/** Go can't tell a zero value from a missing one, unless the field is a pointer. Talos omits empty maps and lists. */
function isUnset(value: unknown, type: TalosType | undefined): boolean {
  if (value === undefined || value === null) return true;
  if (type?.is === "pointer") return false;
  if (typeof value === "object") return Object.keys(value).length === 0;
  return !value || (type?.is === "scalar" && type.name.endsWith("Duration") && parseDuration(String(value)) === 0);
}

/** Undefined if the kubelet can't parse it. A repeated flag adds to a map or list, and replaces a single value. */
function parseFlag(texts: readonly string[], field: string, type: TalosType): unknown {
  const items = texts.filter((text) => text !== "").flatMap((text) => text.split(","));
  if (type.is === "list") return items;
  if (type.is === "map") {
    const pair = field === "evictionHard" || field === "evictionSoft" ? /^([^<]*)<(.*)$/ : /^([^=]*)=(.*)$/;
    const pairs = items.filter((item) => item !== "").map((item) => pair.exec(item));
    return pairs.includes(null)
      ? undefined
      : Object.fromEntries(pairs.map((match) => [match?.[1]?.trim(), match?.[2]?.trim()]));
  }
  const text = texts.at(-1) ?? "";
  const name = type.is === "scalar" ? type.name : "";
  if (name.endsWith("Duration")) return parseDuration(text) === undefined ? undefined : text;
  if (name === "bool") return /^(?:[01tfTF]|[tT]rue|TRUE|[fF]alse|FALSE)$/.test(text) ? /^[1tT]/.test(text) : undefined;
  if (!name.startsWith("int")) return text;
  // Go reads the base from the prefix, as YAML does.
  const number = /^[-+]?(?:0[xob][\da-f_]+|\d[\d_]*)$/i.test(text) ? resolveScalar({ text, isPlain: true }) : undefined;
  return typeof number === "number" ? number : undefined;
}

/** "imageGCLowThresholdPercent (80, the kubelet's default)", for the other half of a pair. */
export function describeSetting({ name, value, source }: Setting): string {
  return `${renderName(name.replace(/^.*?\.(?:extraConfig|config)\./, ""))} (${render(value)}, ${source})`;
}

export function reportSetting({ name, value, source }: Setting, wrong: string, fix: string): Problem {
  return { path: source, message: `${renderName(name)} ${wrong}`, got: render(value), fix };
}
