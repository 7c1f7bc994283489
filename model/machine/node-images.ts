/** Summarizes what the stack file declares about the nodes' AMIs, for use by the policies. */
import { TALOS_IMAGE_OWNER, TALOS_IMAGE_SCHEMATIC } from "../../config/schema/contracts";
import { readContents } from "../../config/schema/image-contents";
import { isAccelerated } from "../../config/schema/instance-type";
import type { Image, StackConfig } from "../../config/schema/schema";

/** The facts about the nodes' AMIs that the policies need. */
export interface NodeImages {
  /** The stack file keys that select an official Talos AMI by its owner. */
  readonly official: readonly string[];
  readonly hasCustomSchematic: boolean;
  readonly needsTpm: boolean;
  /** The worker pools with a GPU whose AMI is known to have no GPU driver. Undefined if there is no such pool. */
  readonly gpuPools?: readonly string[];
}

/**
 * Matches a Talos extension that may be a GPU kernel driver: one of Sidero Labs' drivers, or any extension from another
 * publisher.
 */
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
      // If the AMI's contents aren't recorded, only `talos.schematic` reveals the extensions of an AMI that is selected
      // by its ID.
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
