/** Defines the types with which each module of this folder describes an AWS service and its resource types. */
import { isObject } from "../../config/read/schema-walk";
import { getArnPartition } from "../../config/schema/regions";
import type { StackConfig } from "../../config/schema/schema";
import type { DeployRoleGrant } from "../deploy-role/grant";
import type { MonthlyFee, RegionalPrices } from "./prices";

/** An AWS service that Palisade uses: its resource types, and the deploy role's permissions for them. */
export interface AwsService {
  /** The prefix of the service's IAM actions, such as "ec2". */
  readonly prefix: string;
  readonly types: AwsResourceTypes;
  /**
   * Builds the deploy role's statements for the service. `buildDeployRolePolicies` later removes the allowed actions
   * that none of the environment's resource types calls.
   */
  readonly grants: (config: StackConfig) => readonly DeployRoleGrant[];
}

/** The descriptions of resource types and data sources, keyed by Pulumi type token. */
export type AwsResourceTypes = Readonly<Record<string, AwsResourceType>>;

/** Describes a resource type or data source: its IAM actions, import ID, mocks, recovery lookup and price. */
export interface AwsResourceType {
  readonly calls: IamActionsByOperation;
  /**
   * Returns the ID by which `recover` knows the resource, if it follows from the inputs. The forms are those of the
   * "Import" sections of @pulumi/aws 7.48.
   */
  readonly id?: (resource: ResourceInputReader) => string;
  /**
   * Returns the ID in the state, where the provider derives another one than `id` from the inputs. For example, it
   * stores the route `rtb-1_0.0.0.0/0` as `r-rtb-11080289494`.
   */
  readonly storedId?: (resource: ResourceInputReader) => string;
  /** What the provider records at a creation besides the inputs, and a refresh needs but doesn't restore. */
  readonly storedOutputs?: Readonly<Record<string, string>>;
  /** The format of the ID in the state, if AWS assigns the ID. */
  readonly form?: ImportIdFormat;
  /** Returns the resource's ID in the offline preview, if the real one doesn't follow from the inputs. */
  readonly mockId?: (resource: MockAwsResource) => string;
  /** Returns the outputs that the program reads, for the offline preview. The other outputs stay unknown. */
  readonly outputs?: (resource: MockAwsResource, id: string) => MockResourceOutputs;
  /** Returns the result of a data source in the offline preview. */
  readonly answer?: (args: ResourceInputs) => MockResourceOutputs;
  /**
   * The AWS CLI call with which `recover` finds the resource. If a type has no lookup, `recover` asks the user to
   * search for the resource by hand.
   */
  readonly lookup?: OrphanedResourceLookup;
  /** Returns the resource's monthly fees. `templates` holds the inputs of the stack's launch templates, keyed by ID. */
  readonly price?: (
    inputs: ResourceInputs,
    prices: RegionalPrices,
    templates: ReadonlyMap<string, ResourceInputs>,
  ) => readonly MonthlyFee[];
}

/**
 * The IAM actions that each operation on a resource needs: those that the AWS provider calls, and those that AWS also
 * requires of the caller. Only actions of another service have a prefix, such as "iam:PassRole".
 *
 * `npm run test:providers` checks the actions against the provider's real requests. Those listed in
 * test/golden/unrecorded-actions.txt aren't checked that way, and come from the provider's source and AWS'
 * documentation.
 */
export type IamActionsByOperation = Readonly<
  Partial<Record<"create" | "read" | "update" | "delete", readonly string[]>>
>;

export type ResourceInputs = Readonly<Record<string, unknown>>;
export type MockResourceOutputs = Readonly<Record<string, string | number>>;

/** Reads the inputs and location of a resource, either in the offline preview or when `recover` searches for it. */
export interface ResourceInputReader {
  readonly region: string;
  /** Builds an ARN in the resource's partition. The region and the account default to those of the resource. */
  readonly arn: (service: string, resource: string, region?: string, account?: string) => string;
  /**
   * Returns the resource's input at `path` as text. In the offline preview, `mock` is the fallback for a missing input.
   * In the `recover` command, a missing or secret input throws, so that no AWS CLI command is printed for the resource.
   */
  readonly input: (path: string, mock?: string) => string;
  /**
   * Returns the input that holds the resource's name, which is `name` unless `path` is given. If the program leaves the
   * name to Pulumi's auto-naming, the offline preview makes one up that begins with `stem`.
   */
  readonly name: (path?: string, stem?: string) => string;
  /** Returns an input as text, or undefined if it isn't set. In the `recover` command, a secret is undefined too. */
  readonly optional: (path: string) => string | undefined;
}

/** A resource in the offline preview, from which mock IDs and outputs are derived. */
export interface MockAwsResource extends ResourceInputReader {
  /** The SHA-256 digest of the resource's URN, in hexadecimal. */
  readonly hex: string;
}

/** The format of an import ID that AWS assigns. */
export interface ImportIdFormat {
  readonly form: RegExp;
  /** An example ID in the style of AWS' documentation. */
  readonly example: string;
}

/** The AWS CLI call with which `recover` finds a resource that an interrupted creation left behind. */
export interface OrphanedResourceLookup {
  /**
   * The inputs that identify the resource among those of its type in the account and region. A path with a dot, such as
   * "tags.Name", names a nested input.
   */
  readonly identity: readonly string[];
  /** The AWS CLI command, without the leading "aws". `{path}` is a placeholder for the input at that path. */
  readonly command: string | ((resource: ResourceInputReader) => readonly string[]);
  /**
   * The JMESPath query that prints one ID on each line, or nothing if the resource doesn't exist. If it is a function,
   * its second argument is the ID that `AwsResourceType.id` returns, if the type defines `id`.
   */
  readonly query: string | ((resource: ResourceInputReader, id: string) => string);
  /** Extracts the ID from a printed line, for types whose ID the AWS CLI can't print by itself. */
  readonly idOf?: (line: string) => string;
  /** A note for the user who runs the command. */
  readonly note?: string;
}

/** Returns the region of a resource, and a function that builds ARNs in its partition, region and account. */
export function createArnBuilder(ownRegion: string, ownAccount: string): Pick<ResourceInputReader, "region" | "arn"> {
  return {
    region: ownRegion,
    arn: (service, resource, region = ownRegion, account = ownAccount) =>
      `arn:${getArnPartition(ownRegion)}:${service}:${region}:${account}:${resource}`,
  };
}

/**
 * Lists the IAM actions that the resource types need from their own AWS service, without duplicates. For example,
 * "iam:PassRole" is left out for an EC2 type. `except` names further actions to leave out.
 */
export function listSameServiceIamActionsForTypes(
  types: AwsResourceTypes | readonly AwsResourceType[],
  except: readonly string[] = [],
): readonly string[] {
  const actions = Object.values(types).flatMap(({ calls }) => Object.values(calls).flat());
  return [...new Set(actions)].filter((action) => !action.includes(":") && !except.includes(action));
}

/** Lists the `Describe...` actions of the resource types, for services that can't limit those actions to a resource. */
export function listDescribeActions(types: AwsResourceTypes): readonly string[] {
  return listSameServiceIamActionsForTypes(types).filter((action) => action.startsWith("Describe"));
}

/** Returns the inputs of the nested block at `path`, or an empty object if the block isn't set. */
export function readNestedInputs(inputs: ResourceInputs, ...path: readonly string[]): ResourceInputs {
  return path.reduce((block, name) => (isObject(block[name]) ? block[name] : {}), inputs);
}

/** Returns the length of an array, or 0 for any other value. */
export function countArrayItems(value: unknown): number {
  return Array.isArray(value) ? value.length : 0;
}
