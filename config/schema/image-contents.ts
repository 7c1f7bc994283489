/** What the stack file records of a custom AMI. */
import type { z } from "zod";
import type { Image, StackConfig } from "./schema";
import type { imageContentsSchema } from "./text-schema";

export type ImageContents = z.infer<typeof imageContentsSchema>;

export const ECR_EXTENSION = "siderolabs/ecr-credential-provider";

export function readContents(image: Image | undefined): ImageContents | undefined {
  return image !== undefined && "id" in image ? image.contents : undefined;
}

export function findSchematic({ talos }: StackConfig): string {
  return readContents(talos.image)?.schematic ?? talos.schematic;
}
