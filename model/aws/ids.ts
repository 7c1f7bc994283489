/** Builds the IDs and ARNs of resource types, and the formats of the IDs that AWS assigns. */
import type {
  AwsResourceType,
  ImportIdFormat,
  MockAwsResource,
  MockResourceOutputs,
  ResourceInputReader,
} from "./service";

export const UUID_PATTERN = "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}";
export const EXAMPLE_UUID = "01234567-89ab-cdef-0123-456789abcdef";

/** Derives a stable UUID from the digest of a resource's URN, for the offline preview. */
export function deriveMockUuid({ hex }: MockAwsResource): string {
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4000-8000-${hex.slice(12, 24)}`;
}

export function readResourceNameInput({ name }: ResourceInputReader): string {
  return name();
}

/**
 * Returns a function that joins the inputs at `paths` into an ID, as the provider does. In the offline preview, an
 * input that isn't set is left out together with its separator.
 */
export function createIdBuilderFromInputs(
  separator: string,
  ...paths: readonly string[]
): (resource: ResourceInputReader) => string {
  return ({ input }) => paths.flatMap((path) => input(path) || []).join(separator);
}

/** Returns the format of an import ID that is an ARN. `rest` is a regular expression for the part after the account. */
export function buildArnImportIdFormat(service: string, rest: string, example: string): ImportIdFormat {
  return {
    form: new RegExp(`^arn:aws[a-z-]*:${service}:[a-z0-9-]+:\\d{12}:${rest}$`),
    example: `arn:aws:${service}:REGION:ACCOUNT:${example}`,
  };
}

/** Returns an `outputs` function for a resource type whose ARN ends with `prefix` and the resource's ID. */
export function createMockArnOutputBuilder(service: string, prefix: string): NonNullable<AwsResourceType["outputs"]> {
  return ({ arn }, id) => ({ arn: arn(service, `${prefix}${id}`) });
}

/** Returns the mock outputs of a resource type whose ID is its ARN. */
export function buildMockOutputsWithIdAsArn(_: MockAwsResource, id: string): MockResourceOutputs {
  return { arn: id };
}
