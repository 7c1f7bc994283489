/** The format of `pulumi stack export`, which the offline preview writes and the policies read. */

/** A property value in Pulumi's wire format: plain JSON, with marked objects for secrets and a marked string for unknown values. */
export type PropertyValue =
  | null
  | boolean
  | number
  | string
  | readonly PropertyValue[]
  | { readonly [key: string]: PropertyValue };

export type PropertyMap = { readonly [key: string]: PropertyValue };

/** One resource of a deployment (Pulumi's ResourceV3). */
export interface DeploymentResource {
  readonly urn: string;
  readonly custom: boolean;
  /** Missing for components, and if a preview doesn't know it yet. */
  readonly id?: string;
  readonly type: string;
  readonly inputs: PropertyMap;
  readonly outputs: PropertyMap;
  readonly parent?: string;
  readonly protect?: boolean;
  readonly retainOnDelete?: boolean;
  readonly dependencies: readonly string[];
  readonly propertyDependencies: Readonly<Record<string, readonly string[]>>;
  /** "<urn of the provider resource>::<its id>". */
  readonly provider?: string;
  readonly ignoreChanges?: readonly string[];
  readonly replaceOnChanges?: readonly string[];
  readonly replaceWith?: readonly string[];
  readonly additionalSecretOutputs?: readonly string[];
  readonly aliases?: readonly string[];
  readonly deletedWith?: string;
  readonly importID?: string;
  /** The place in the program that created it, if positions were asked for. */
  readonly sourcePosition?: string;
  /** If this value differs from the last run's, the resource is replaced. */
  readonly replacementTrigger?: PropertyValue;
}

export interface Deployment {
  readonly version: 3;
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
