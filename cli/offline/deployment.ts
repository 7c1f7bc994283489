/** The format of `pulumi stack export`, which the offline preview writes and the policies read. */

import type { PropertyMap, StateResource } from "../../model/state";

/** The recorder also writes the fields that are empty. */
export type DeploymentResource = StateResource &
  Required<Pick<StateResource, "custom" | "inputs" | "outputs" | "dependencies" | "propertyDependencies">>;

export interface Deployment {
  readonly version: 3;
  /** Not in Pulumi's format: what the program reads from outside its stack. */
  readonly reads?: readonly string[];
  readonly deployment: {
    readonly manifest: { readonly time: string; readonly magic: string; readonly version: string };
    readonly resources: readonly DeploymentResource[];
  };
}

/** The keys and values by which Pulumi marks special values on the wire and in the state. */
export const SIGNATURE_KEY = "4dabf18193072939515e22adb298388d";
export const SECRET_SIGNATURE = "1b47061264138c4ac30d75fd1eb44270";

/** Marks a value that isn't known yet. */
export const UNKNOWN = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

/**
 * Takes the place of a secret in the recorded state: the mark that `pulumi stack export --show-secrets` uses, with a placeholder as value. A ciphertext would
 * need a secrets provider beside it, without which the CLI refuses the file.
 */
export const REDACTED_SECRET: PropertyMap = {
  [SIGNATURE_KEY]: SECRET_SIGNATURE,
  plaintext: JSON.stringify("[secret]"),
};
