/** Declares the format of `pulumi stack export`, which the offline preview writes and the policies read. */

import type { PropertyMap, StateResource } from "../../model/state";

/**
 * A resource as the offline preview records it. Unlike in an exported state, its `custom` flag, inputs, outputs and
 * dependencies are always present, even if they are empty.
 */
export type RecordedResource = StateResource &
  Required<Pick<StateResource, "custom" | "inputs" | "outputs" | "dependencies" | "propertyDependencies">>;

/** The resources of a stack, in the format of `pulumi stack export`. */
export interface StackExport {
  readonly version: 3;
  /**
   * The names of the provider functions, stack references and existing resources that the program reads, which an
   * offline preview can only mock or leave unknown. This field isn't part of Pulumi's format.
   */
  readonly reads?: readonly string[];
  /** The values that the preview made up without a digest, with their sources. It isn't part of that format either. */
  readonly madeUp?: Readonly<Record<string, string>>;
  readonly deployment: {
    readonly manifest: { readonly time: string; readonly magic: string; readonly version: string };
    readonly resources: readonly RecordedResource[];
  };
}

/** The key by which Pulumi marks an object as a special value, such as a secret, on the wire and in the state. */
export const PULUMI_SIGNATURE_KEY = "4dabf18193072939515e22adb298388d";
/** The value of `PULUMI_SIGNATURE_KEY` that marks an object as a secret. */
export const PULUMI_SECRET_SIGNATURE = "1b47061264138c4ac30d75fd1eb44270";

/** The string by which Pulumi marks a value that isn't known yet. */
export const UNKNOWN_VALUE_MARKER = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

/**
 * The value that replaces a secret in the state that the offline preview records. It has the format of `pulumi stack
 * export --show-secrets`, with "[secret]" as its plaintext. The encrypted format isn't used, because the Pulumi CLI
 * rejects a state file that has ciphertext but names no secrets provider.
 */
export const REDACTED_SECRET: PropertyMap = {
  [PULUMI_SIGNATURE_KEY]: PULUMI_SECRET_SIGNATURE,
  plaintext: JSON.stringify("[secret]"),
};
