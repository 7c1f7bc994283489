/** Reads what the stack file records about the contents of a custom AMI. */
import type { z } from "zod";
import type { AmiSelector, StackConfig } from "./schema";
import type { customAmiContentsSchema } from "./value-schema";

export type CustomAmiContents = z.infer<typeof customAmiContentsSchema>;

export const ECR_CREDENTIAL_EXTENSION_NAME = "siderolabs/ecr-credential-provider";

/** Returns the recorded contents of an AMI. Only an image that is selected by its ID can have them. */
export function getCustomAmiContents(image: AmiSelector | undefined): CustomAmiContents | undefined {
  return image !== undefined && "id" in image ? image.contents : undefined;
}

/**
 * Returns the Image Factory schematic of `talos.image`: the schematic in its recorded contents, or else
 * `talos.schematic`.
 */
export function getTalosSchematicId({ talos }: StackConfig): string {
  return getCustomAmiContents(talos.image)?.schematic ?? talos.schematic;
}
