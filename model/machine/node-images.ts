/** What the stack file says about the AMIs of nodes, for the policies. */
import { TALOS_IMAGE_OWNER, TALOS_IMAGE_SCHEMATIC } from "../../config/contracts";
import { isAccelerated } from "../../config/instance-type";
import type { Image, StackConfig } from "../../config/schema";

export interface NodeImages {
  /** The keys that name an official AMI by its owner. */
  readonly official: readonly string[];
  readonly hasCustomSchematic: boolean;
  readonly needsTpm: boolean;
  /** Pools with a GPU whose AMI has only the official extensions. Undefined without any. */
  readonly gpuPools?: readonly string[];
}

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
    // An AMI that is named by its ID shows its extensions only through talos.schematic.
    .filter(({ image }) => isOfficial(image ?? talos.image) || (image === undefined && !hasCustomSchematic))
    .map(({ name }) => name);
  return {
    official: images.filter(({ image }) => isOfficial(image)).map(({ key }) => key),
    hasCustomSchematic,
    needsTpm: encryption.diskKey === "tpm",
    ...(gpuPools.length === 0 ? {} : { gpuPools }),
  };
}
