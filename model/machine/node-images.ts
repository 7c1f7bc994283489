/** What the stack file says about the AMIs of nodes, for the policies. */
import { TALOS_IMAGE_OWNER, TALOS_IMAGE_SCHEMATIC } from "../../config/schema/contracts";
import { readContents } from "../../config/schema/image-contents";
import { isAccelerated } from "../../config/schema/instance-type";
import type { Image, StackConfig } from "../../config/schema/schema";

export interface NodeImages {
  /** The keys that name an official AMI by its owner. */
  readonly official: readonly string[];
  readonly hasCustomSchematic: boolean;
  readonly needsTpm: boolean;
  /** Pools with a GPU whose AMI is known to have no driver. Undefined without any. */
  readonly gpuPools?: readonly string[];
}

/** Kernel drivers among Sidero Labs' extensions. An extension of another publisher may be one too. */
const DRIVER = /^(?!siderolabs\/)|nvidia-open-gpu|nonfree-kmod-nvidia|amdgpu/;

function isOfficial(image: Image | undefined): boolean {
  return image !== undefined && "owner" in image && image.owner === TALOS_IMAGE_OWNER;
}

export function describeNodeImages({ talos, workers, encryption }: StackConfig): NodeImages {
  const images = [
    { key: "talos.image", image: talos.image },
    ...workers.map(({ image }, index) => ({ key: `workers[${index}].image`, image })),
  ];
  const hasCustomSchematic = talos.schematic !== TALOS_IMAGE_SCHEMATIC;
  const gpuPools = workers
    .filter(({ instanceType, additionalInstanceTypes = [] }) =>
      [instanceType, ...additionalInstanceTypes].some(isAccelerated),
    )
    .filter(({ image }) => {
      const contents = readContents(image ?? talos.image);
      if (contents !== undefined) return contents.extensions?.some((name) => DRIVER.test(name)) === false;
      // Without a record, an AMI that is named by its ID shows its extensions only through talos.schematic.
      return isOfficial(image ?? talos.image) || (image === undefined && !hasCustomSchematic);
    })
    .map(({ name }) => name);
  return {
    official: images.filter(({ image }) => isOfficial(image)).map(({ key }) => key),
    hasCustomSchematic,
    needsTpm: encryption.diskKey === "tpm",
    ...(gpuPools.length === 0 ? {} : { gpuPools }),
  };
}
