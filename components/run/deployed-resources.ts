/**
 * Waits for the resources that a later step of a run needs. With `--continue-on-error`, a resource that fails gets its
 * URN and unknown outputs instead of an error, and a resource that depends on it gets no ID.
 */
import * as pulumi from "@pulumi/pulumi";
import { formatResourceLabel, UNDEPLOYED_RESOURCE_TEXT } from "../../model/change/accidents";
import { readAcceptedKeys } from "../../operations/skipped-checks";
import { createPulumiRunError } from "../nodes/imported-secrets";
import { isKnown } from "../when-resolved";

/** Resolves when the Pulumi engine has finished with the resource, whatever the outcome. */
export function waitForRegistration({ urn }: pulumi.Resource): Promise<string> {
  return new Promise((resolve) => {
    urn.apply(resolve);
  });
}

/**
 * Resolves when the Pulumi engine has deployed the resources. Rejects as soon as one has failed or was skipped. That
 * error fails the program, so the engine deletes none of the resources that the program has yet to register. Don't call
 * this function in a preview, in which new resources have unknown outputs too.
 */
export async function waitUntilDeployed(resources: readonly pulumi.Resource[]): Promise<void> {
  await Promise.all(
    resources.map(async (resource) => {
      if (await isKnown(pulumi.all(Object.values(resource).filter(pulumi.Output.isInstance)))) return;
      const label = formatResourceLabel(await waitForRegistration(resource));
      // `pulumi destroy --run-program` skips all that depends on a resource which the state lacks, although it exists.
      if (readAcceptedKeys().includes("skipped-resources")) return;
      throw createPulumiRunError(`${label} ${UNDEPLOYED_RESOURCE_TEXT}`, {
        next: "fix the error of that resource or of one that it needs, or add it to --target",
      });
    }),
  );
}

/**
 * Returns the options of a component with a transformation that adds the component's resources to `list`. Components
 * are left out, so that an error names the resource that has failed.
 */
export function collectResources(
  list: pulumi.Resource[],
  opts: pulumi.ComponentResourceOptions,
): pulumi.ComponentResourceOptions {
  const collect: pulumi.ResourceTransformation = ({ resource }) => {
    if (!(resource instanceof pulumi.ComponentResource)) list.push(resource);
    return undefined;
  };
  return pulumi.mergeOptions(opts, { transformations: [collect] });
}
