/** The operations of a simulated provider. `provider-service.ts` connects them to the engine's protocol. */
import type { PropertyMap } from "../../../model/state";

export interface ResourceAsked {
  readonly urn: string;
  readonly type: string;
  /** Secrets are in plain text, as providers of the Terraform kind get them. Unknown values are marked strings. */
  readonly inputs: PropertyMap;
}

export interface ResourceKnown extends ResourceAsked {
  readonly id: string;
  readonly outputs: PropertyMap;
}

export interface CreatedResource {
  readonly id: string;
  readonly outputs: PropertyMap;
}

export interface Difference {
  /** Paths of the changed inputs. */
  readonly changed: readonly string[];
  /** The changed inputs that need a replacement. */
  readonly replacing: readonly string[];
  /** The old resource must be deleted before the new one is created. */
  readonly deleteBeforeReplace: boolean;
}

/** Any error becomes the failure of the engine's operation, with its message. */
export interface ProviderModel {
  readonly version: string;
  configure(settings: PropertyMap): void;
  difference(before: ResourceKnown, inputs: PropertyMap): Difference;
  create(asked: ResourceAsked): Promise<CreatedResource> | CreatedResource;
  /** Undoes what the calls after the first one have set, for a creation that doesn't finish. */
  leaveHalfMade?(created: ResourceKnown): void;
  /** Outputs that are known in the preview of a creation. Ids and the like are unknown. */
  previewCreate(asked: ResourceAsked): PropertyMap;
  update(before: ResourceKnown, inputs: PropertyMap): Promise<PropertyMap> | PropertyMap;
  previewUpdate(before: ResourceKnown, inputs: PropertyMap): PropertyMap;
  /** The current resource; undefined if it doesn't exist. The ID of an import may differ from the resource's. */
  read(
    known: ResourceKnown,
  ): { readonly id?: string; readonly inputs: PropertyMap; readonly outputs: PropertyMap } | undefined;
  delete(known: ResourceKnown): Promise<void> | void;
  invoke(token: string, args: PropertyMap): Promise<PropertyMap> | PropertyMap;
}
