/** EC2 instance type names such as "m7gd.2xlarge": their form, the known families, and what a name says about architecture and size. */
import { nearest } from "../read/suggestion";
import { KNOWN_FAMILIES } from "./instance-families";

/** A family has a series and a generation: "m7i", "u-6tb1". */
const FORM =
  /^[a-z]+-?\d[a-z0-9-]{0,15}\.(?:nano|micro|small|medium|large|(?:[1-9]\d{0,2})?xlarge|metal(?:-(?:\d+xl|\d+x?large))?)$/;

const FAMILIES: ReadonlySet<string> = new Set(KNOWN_FAMILIES);

/** Only the form of a size is checked, because the sizes of a family differ by region. */
export function isInstanceType(text: string): boolean {
  return FORM.test(text);
}

export function isKnownFamily(instanceType: string): boolean {
  return FAMILIES.has(familyOf(instanceType));
}

/** The same size in the known family with the most similar name. */
export function suggestInstanceType(instanceType: string): string | undefined {
  const near = nearest(familyOf(instanceType), KNOWN_FAMILIES);
  return near === undefined ? undefined : `${near}.${sizeOf(instanceType)}`;
}

/**
 * Families without the Nitro system. GetConsoleOutput returns their console output late or never, but Palisade needs it to verify the first connection to a
 * node.
 */
const BEFORE_NITRO = /^(?:t[12][a-z]*|[cmr][1-4][a-z]*|cc1|cc2|cg1|cr1|x1|x1e|i2|i3|hi1|d2|h1|hs1|g2|g3|g3s|p2|p3|f1)$/;

export function isNitro(instanceType: string): boolean {
  return !BEFORE_NITRO.test(familyOf(instanceType));
}

export function isMac(instanceType: string): boolean {
  return /^mac[\d-]/.test(instanceType);
}

/** "m7gd.large" → "m7gd". */
export function familyOf(instanceType: string): string {
  return instanceType.split(".")[0] ?? instanceType;
}

/** "m7gd.large" → "large". */
export function sizeOf(instanceType: string): string {
  return instanceType.slice(familyOf(instanceType).length + 1);
}

/** Arm families without a "g" in the right place: the first Graviton, and Grace. */
const ARM_BY_NAME = /^a1$|-gb\d/;

/** A "g" after the generation number means Graviton (t4g, c7gn, im4gn, is4gen). g4dn is a GPU family on x86. */
export function architectureOf(instanceType: string): "amd64" | "arm64" {
  const family = familyOf(instanceType);
  if (ARM_BY_NAME.test(family)) return "arm64";
  const attributes = /^[a-z]+\d+([a-z]*)/.exec(family)?.[1] ?? "";
  return attributes.includes("g") ? "arm64" : "amd64";
}

/** False for an unknown family whose name has no letter for its processor: "a" for AMD, "g" for Graviton, "i" for Intel. */
export function showsArchitecture(instanceType: string): boolean {
  const family = familyOf(instanceType);
  return FAMILIES.has(family) || ARM_BY_NAME.test(family) || /^[a-z]+\d+[agi]/.test(family);
}

/** T families earn CPU credits, and are throttled when they have none left. */
export function isBurstable(instanceType: string): boolean {
  return /^t\d/.test(familyOf(instanceType));
}

/** These sizes have at most 1 GiB of memory. */
export function isTiny(instanceType: string): boolean {
  return ["nano", "micro"].includes(sizeOf(instanceType));
}

/** Families with a GPU, or with an accelerator for machine learning. */
export function isAccelerated(instanceType: string): boolean {
  return /^(?:gr?|p|dl|inf|trn)\d/.test(instanceType);
}

/** In the general families, a "d" after the generation number means local disks. The others often have them unnamed. */
export function mayHaveInstanceStore(instanceType: string): boolean {
  const [, attributes] = /^(?:[acmrt]|hpc)\d+([a-z]*)/.exec(familyOf(instanceType)) ?? [];
  return attributes === undefined || attributes.includes("d");
}

export interface InstanceSize {
  readonly vCpus: number;
  readonly memoryMiB: number;
  /** False if the name gives only a lower bound, or if the family is unknown. */
  readonly isExact: boolean;
}

const T_SIZES: Readonly<Record<string, readonly [vCpus: number, gib: number]>> = {
  nano: [2, 0.5],
  micro: [2, 1],
  small: [2, 2],
  medium: [2, 4],
};
/** Families whose sizes up to 8xlarge all have this much memory for each vCPU. c5n has a little more. */
const GIB_PER_VCPU: readonly (readonly [family: RegExp, gib: number])[] = [
  [/^(?:a1|c(?!5n)\d)/, 2],
  [/^[mt]\d/, 4],
  [/^r\d/, 8],
];

/** What the name says. Any other family has at least 2 GiB for each vCPU, and any larger size at least 16 vCPUs. */
export function estimateSize(instanceType: string): InstanceSize {
  const size = sizeOf(instanceType);
  const isKnown = isKnownFamily(instanceType);
  const burstable = isBurstable(instanceType) ? T_SIZES[size] : undefined;
  if (burstable !== undefined) return { vCpus: burstable[0], memoryMiB: burstable[1] * 1024, isExact: isKnown };
  const named = { medium: 1, large: 2, xlarge: 4, "2xlarge": 8, "4xlarge": 16, "8xlarge": 32 }[size];
  const vCpus = named ?? (size === "3xlarge" ? 12 : 16);
  const gib = GIB_PER_VCPU.find(([family]) => family.test(instanceType))?.[1];
  return { vCpus, memoryMiB: vCpus * (gib ?? 2) * 1024, isExact: isKnown && named !== undefined && gib !== undefined };
}
