/**
 * Talos minor versions that Palisade renders machine configuration for ("contracts"), each with the Kubernetes minors it runs. The ranges follow the
 * support matrix that Talos publishes with every release: six Kubernetes minors, moving up by one with each Talos minor.
 */
export interface Contract {
  /** Talos minor, e.g. "1.14". */
  readonly talos: string;
  /** Lowest and highest Kubernetes minor, both included: 31 stands for 1.31. */
  readonly kubernetes: { readonly lowest: number; readonly highest: number };
}

export const CONTRACTS: readonly Contract[] = [
  { talos: "1.13", kubernetes: { lowest: 31, highest: 36 } },
  { talos: "1.14", kubernetes: { lowest: 32, highest: 37 } },
];

/** Account that publishes the official Talos images, in the commercial partition. */
export const TALOS_IMAGE_OWNER = "540036508848";

/** Schematic of the official AMIs (Talos' hack/cloud-image-uploader/options.go): only `ecr-credential-provider`. */
export const TALOS_IMAGE_SCHEMATIC = "10e276a06c1f86b182757a962258ac00655d3425e5957f617bdc82f06894e39b";

/** Account that publishes Amazon Linux in the regions that are enabled by default. Opt-in regions have their own. */
export const AMAZON_LINUX_OWNER = "137112412989";

/** The contract for a release such as "v1.14.1". Undefined if Palisade doesn't support it. */
export function contractOf(talosVersion: string): Contract | undefined {
  const minor = /^v(\d+\.\d+)\.\d+$/.exec(talosVersion)?.[1];
  return CONTRACTS.find((contract) => contract.talos === minor);
}
