/** Reads what the stack file records about the contents of a custom AMI. */
import type { z } from "zod";
import type { Image, StackConfig } from "./schema";
import type { imageContentsSchema } from "./text-schema";

export type ImageContents = z.infer<typeof imageContentsSchema>;

export const ECR_EXTENSION = "siderolabs/ecr-credential-provider";

/** Returns the recorded contents of an AMI. Only an image that is selected by its ID can have them. */
export function readContents(image: Image | undefined): ImageContents | undefined {
  return image !== undefined && "id" in image ? image.contents : undefined;
}

/**
 * Returns the Image Factory schematic of `talos.image`: the schematic in its recorded contents, or else
 * `talos.schematic`.
 */
export function findSchematic({ talos }: StackConfig): string {
  return readContents(talos.image)?.schematic ?? talos.schematic;
}
