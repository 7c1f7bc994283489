/** EC2 instance type names such as "m7gd.2xlarge": their form, the known families, and what a name says about architecture and size. */

const FORM =
  /^[a-z][a-z0-9-]*\.(?:nano|micro|small|medium|large|(?:[1-9]\d{0,2})?xlarge|metal(?:-(?:\d+xl|\d+x?large))?)$/;

/**
 * Every Nitro family that Talos can run on, as of September 2026. Add new families here. Only the form of a size is checked, because the sizes of a family
 * differ by region. If one doesn't exist, AWS refuses to create the node.
 */
const FAMILIES: ReadonlySet<string> = new Set(
  [
    // General purpose.
    "a1 m5 m5a m5ad m5d m5dn m5n m5zn m6a m6g m6gd m6i m6id m6idn m6in m7a m7g m7gd m7i m7i-flex",
    "m8a m8azn m8g m8gb m8gd m8gn m8i m8i-flex m8ib m8id m8idb m8idn m8in m8ine m9g m9gd t3 t3a t4g",
    // Compute.
    "c5 c5a c5ad c5d c5n c6a c6g c6gd c6gn c6i c6id c6in c7a c7g c7gd c7gn c7i c7i-flex",
    "c8a c8g c8gb c8gd c8gn c8i c8i-flex c8ib c8id c8in c8ine c9g c9gd hpc6a hpc6id hpc7a hpc7g hpc8a",
    // Memory.
    "r5 r5a r5ad r5b r5d r5dn r5n r6a r6g r6gd r6i r6id r6idn r6in r7a r7g r7gd r7i r7iz",
    "r8a r8g r8gb r8gd r8gn r8i r8i-flex r8ib r8id r8idb r8idn r8in x2gd x2idn x2iedn x2iezn x8aedz x8g x8i z1d",
    "u-3tb1 u-6tb1 u-9tb1 u-12tb1 u-18tb1 u-24tb1 u7i-6tb u7i-8tb u7i-12tb u7ib-12tb u7in-16tb u7in-24tb u7in-32tb u7inh-32tb",
    // Storage.
    "d3 d3en i3en i4g i4i i7i i7ie i8g i8ge im4gn is4gen",
    // Accelerated.
    "dl1 dl2q f2 g4ad g4dn g5 g5g g6 g6e g6f g7 g7e gr6 gr6f inf1 inf2 p3dn p4d p4de p5 p5e p5en p6-b200 p6-b300 p6e-gb200",
    "trn1 trn1n trn2 trn2u vt1",
  ].flatMap((line) => line.split(" ")),
);

export const KNOWN_FAMILIES: readonly string[] = [...FAMILIES];

export function isInstanceType(text: string): boolean {
  return FORM.test(text);
}

export function isKnownFamily(instanceType: string): boolean {
  return FAMILIES.has(familyOf(instanceType));
}

/**
 * Families without the Nitro system. GetConsoleOutput returns their console output late or never, but Palisade needs it to verify the first connection to a
 * node.
 */
const BEFORE_NITRO =
  /^(?:t1|t2|m1|m2|m3|m4|c1|c3|c4|cc1|cc2|cg1|cr1|r3|r4|x1|x1e|i2|i3|hi1|d2|h1|hs1|g2|g3|g3s|p2|p3|f1)$/;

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
const ARM_BY_NAME: ReadonlySet<string> = new Set(["a1", "p6e-gb200"]);

/** A "g" after the generation number means Graviton (t4g, c7gn, im4gn, is4gen). g4dn is a GPU family on x86. */
export function architectureOf(instanceType: string): "amd64" | "arm64" {
  const family = familyOf(instanceType);
  if (ARM_BY_NAME.has(family)) return "arm64";
  const attributes = /^[a-z]+\d+([a-z]*)/.exec(family)?.[1] ?? "";
  return attributes.includes("g") ? "arm64" : "amd64";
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
  /** False if the name gives only a lower bound. */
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
  const burstable = isBurstable(instanceType) ? T_SIZES[size] : undefined;
  if (burstable !== undefined) return { vCpus: burstable[0], memoryMiB: burstable[1] * 1024, isExact: true };
  const named = { medium: 1, large: 2, xlarge: 4, "2xlarge": 8, "4xlarge": 16, "8xlarge": 32 }[size];
  const vCpus = named ?? (size === "3xlarge" ? 12 : 16);
  const gib = GIB_PER_VCPU.find(([family]) => family.test(instanceType))?.[1];
  return { vCpus, memoryMiB: vCpus * (gib ?? 2) * 1024, isExact: named !== undefined && gib !== undefined };
}
