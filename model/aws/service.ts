/** What a module of this folder says about an AWS service and its resource types. */
import { isObject } from "../../config/read/schema-walk";
import { arnPartition } from "../../config/schema/regions";
import type { StackConfig } from "../../config/schema/schema";
import type { Grant } from "../deploy-role/grant";
import type { Fee, RegionalPrices } from "./prices";

export interface AwsService {
  /** The prefix of its IAM actions. */
  readonly prefix: string;
  readonly types: AwsTypes;
  /** The deploy role's statements. An environment's role gets only the actions that its own types call. */
  readonly grants: (config: StackConfig) => readonly Grant[];
}

/** By Pulumi type token, including data sources. */
export type AwsTypes = Readonly<Record<string, AwsType>>;

export interface AwsType {
  readonly calls: Calls;
  /** The ID for `pulumi import`, if it follows from the inputs. From the "Import" sections of @pulumi/aws 7.48. */
  readonly id?: (one: Resource) => string;
  /** The form of the ID for `pulumi import`, if AWS assigns it. */
  readonly form?: IdForm;
  /** The ID in the offline preview, unless it is `id`. The provider stores `rtb-1_0.0.0.0/0` as `r-rtb-11080289494`. */
  readonly mockId?: (one: Mock) => string;
  /** The offline preview's outputs: only those that the program reads. The others stay unknown. */
  readonly outputs?: (one: Mock, id: string) => Outputs;
  /** For a data source: its result in the offline preview. */
  readonly answer?: (args: Inputs) => Outputs;
  /** Without one, `recover` tells the user to look for the resource by hand. */
  readonly lookup?: Lookup;
  /** Its hourly or monthly fees, if it has any. `templates`: the inputs of the stack's launch templates, by ID. */
  readonly price?: (inputs: Inputs, prices: RegionalPrices, templates: ReadonlyMap<string, Inputs>) => readonly Fee[];
}

/**
 * What the AWS provider calls, and what AWS requires of the caller besides, as IAM actions. They are separated by spaces,
 * and those of another service have its prefix. `npm run test:providers` evaluates the provider's real requests. The
 * actions in test/golden/unrecorded-actions.txt come only from its source and AWS' documentation.
 */
export type Calls = Readonly<Partial<Record<"create" | "read" | "update" | "delete", string>>>;

export type Inputs = Readonly<Record<string, unknown>>;
export type Outputs = Readonly<Record<string, string | number>>;

/** A resource of the offline preview, or one that `recover` looks for. */
export interface Resource {
  readonly region: string;
  /** An ARN in the resource's partition. Region and account default to its own. */
  readonly arn: (service: string, resource: string, region?: string, account?: string) => string;
  /** An input as text. If it is missing or secret, the preview takes `mock`, and `recover` prints no command. */
  readonly input: (path: string, mock?: string) => string;
  /** The same for an input that Pulumi generates if the program doesn't set it. The preview's begins with `stem`. */
  readonly name: (path?: string, stem?: string) => string;
  readonly optional: (path: string) => string | undefined;
}

export interface Mock extends Resource {
  /** A digest of the URN. */
  readonly hex: string;
}

export interface IdForm {
  readonly form: RegExp;
  /** An example, as AWS' documentation has them. */
  readonly example: string;
}

/** How `recover` finds what an interrupted creation left behind. */
export interface Lookup {
  /** Inputs that identify the resource among those of its type in the account and region. A dot leads into an object. */
  readonly identity: readonly string[];
  /** A call of the AWS CLI, without "aws". `{path}` stands for an input. */
  readonly command: string | ((one: Resource) => readonly string[]);
  /** JMESPath that prints one ID a line, or nothing if the resource doesn't exist. It gets the type's `id`, if any. */
  readonly query: string | ((one: Resource, id: string) => string);
  /** Takes the ID from a printed line, if the CLI can't print the ID itself. */
  readonly idOf?: (line: string) => string;
  /** A note for the person who runs the command. */
  readonly note?: string;
}

export function locateResource(ownRegion: string, ownAccount: string): Pick<Resource, "region" | "arn"> {
  return {
    region: ownRegion,
    arn: (service, resource, region = ownRegion, account = ownAccount) =>
      `arn:${arnPartition(ownRegion)}:${service}:${region}:${account}:${resource}`,
  };
}

/** The types' calls to their own service, as words for a statement. `except`: those that other statements allow. */
export function listCalls(types: AwsTypes | readonly AwsType[], except = ""): string {
  const words = Object.values(types).flatMap(({ calls }) => Object.values(calls).flatMap((one) => one.split(" ")));
  return [...new Set(words)].filter((word) => !word.includes(":") && !except.split(" ").includes(word)).join(" ");
}

/** For services that can't limit these calls to a resource. */
export function listDescribeCalls(types: AwsTypes): string {
  return (listCalls(types).match(/\bDescribe\w+/g) ?? []).join(" ");
}

/** The inputs of a nested block. Empty if it isn't set. */
export function readBlock(inputs: Inputs, ...path: readonly string[]): Inputs {
  return path.reduce((block, name) => (isObject(block[name]) ? block[name] : {}), inputs);
}

export function countItems(value: unknown): number {
  return Array.isArray(value) ? value.length : 0;
}
