/**
 * Builds the AWS CLI commands that show whether an interrupted run created a resource. The templates for the commands
 * are in model/aws.
 */
import {
  type AwsResourceType,
  createArnBuilder,
  type ResourceInputReader,
  type OrphanedResourceLookup as TypeLookup,
} from "../../../model/aws/service";
import { AWS_RESOURCE_TYPES } from "../../../model/aws/services";
import type { PropertyMap, PropertyValue } from "../../../model/state";
import type { AccountAndRegion } from "../../offline/aws-resource-model";
import { PULUMI_SECRET_SIGNATURE, PULUMI_SIGNATURE_KEY } from "../../offline/deployment";

/** Describes how to find a resource of one type in AWS, given the resource's inputs in the state. */
export interface ResourceLookupCommand extends Pick<TypeLookup, "identity" | "idOf" | "note"> {
  /** Computes the ID that the command prints. It is set only for types whose ID follows from the inputs. */
  readonly id?: (inputs: PropertyMap, location: Partial<AccountAndRegion>) => string;
  /**
   * Builds the arguments for the AWS CLI, without the leading "aws". The command prints one ID on each line, or a text
   * from which `idOf` extracts the ID. If the resource doesn't exist, it prints nothing or an error.
   */
  readonly command: (inputs: PropertyMap, location: Partial<AccountAndRegion>) => readonly string[];
}

/**
 * The AWS CLI command that finds a resource of an AWS type, by Pulumi's type token. Some types need no command, because
 * an interrupted run leaves nothing of them in AWS: `tls` and `random` resources exist only in the state, and Lambda
 * invocations, components and providers aren't cloud resources.
 */
export const RESOURCE_LOOKUPS_BY_TYPE: Readonly<Record<string, ResourceLookupCommand>> = Object.fromEntries(
  Object.entries(AWS_RESOURCE_TYPES).flatMap(([type, { lookup, id }]) =>
    lookup ? [[type, bindLookup(lookup, id)]] : [],
  ),
);

function bindLookup({ command, query, ...rest }: TypeLookup, id: AwsResourceType["id"]): ResourceLookupCommand {
  return {
    ...rest,
    ...(id && { id: (inputs, location) => id(readResource(inputs, location)) }),
    command: (inputs, location) => {
      const resource = readResource(inputs, location);
      const call =
        typeof command === "string"
          ? command.split(" ").map((word) => fillPlaceholders(word, resource))
          : command(resource);
      const printed = typeof query === "string" ? query : query(resource, id?.(resource) ?? "");
      return [...call, "--region", resource.region, "--query", printed, "--output", "text"];
    },
  };
}

/** Returns the reader from which the functions in model/aws get a resource's inputs and location. */
export function readResource(inputs: PropertyMap, location: Partial<AccountAndRegion>): ResourceInputReader {
  const region = readResourceRegion(inputs, location);
  if (region === undefined) throw new MissingResourceInputError("the state doesn't record its AWS region");
  return {
    region,
    // A missing AWS account is an error only here, because lookup commands need the account only to build an ARN.
    arn: (service, resource, arnRegion, account = location.account) => {
      if (account === undefined) throw new MissingResourceInputError("the state doesn't record its AWS account ID");
      return createArnBuilder(region, account).arn(service, resource, arnRegion);
    },
    input: (path) => requireInput(inputs, path),
    name: (path = "name") => requireInput(inputs, path),
    optional: (path) => readInputText(inputs, path),
  };
}

/**
 * Replaces the `{path}` placeholders in a command's argument with the resource's inputs. An input that is only a part
 * of the argument, such as a filter's value, is quoted if necessary.
 */
function fillPlaceholders(word: string, { input }: ResourceInputReader): string {
  return word.replace(/\{([\w.]+)\}/g, (mark, path: string) =>
    mark === word ? input(path) : quoteForShorthand(input(path)),
  );
}

/** Quotes a value if the AWS CLI's shorthand syntax requires it, in which commas, quotes and brackets are special. */
function quoteForShorthand(value: string): string {
  return /[\s,"'=\\[\]{}]/.test(value) ? `"${value.replaceAll("\\", "\\\\").replaceAll('"', '\\"')}"` : value;
}

/**
 * Returns a resource's input as text. Returns undefined if the input isn't set, is a list or an object, or is a secret,
 * which must not be printed.
 */
export function readInputText(inputs: PropertyMap, path: string): string | undefined {
  const value = readInputAtPath(inputs, path);
  return value === undefined || value === null || typeof value === "object" ? undefined : String(value);
}

/**
 * Returns the input at a dotted path, such as "privateIps.0". Each part is a key of an object or an index of a list. A
 * key that follows a list without an index applies to the list's first item.
 */
export function readInputAtPath(inputs: PropertyMap, path: string): PropertyValue | undefined {
  // A tag's name is not split, because it may contain dots.
  if (path.startsWith("tags.")) return readChildValue(inputs["tags"], path.slice("tags.".length));
  return path.split(".").reduce<PropertyValue | undefined>(readChildValue, inputs);
}

function readChildValue(value: PropertyValue | undefined, key: string): PropertyValue | undefined {
  if (Array.isArray(value) && /^\d+$/.test(key)) return value[Number(key)];
  const container = Array.isArray(value) ? value[0] : value;
  return typeof container === "object" && container !== null && !isSecret(container)
    ? (container as PropertyMap)[key]
    : undefined;
}

function isSecret(value: PropertyValue): boolean {
  return (
    typeof value === "object" &&
    value !== null &&
    (value as PropertyMap)[PULUMI_SIGNATURE_KEY] === PULUMI_SECRET_SIGNATURE
  );
}

/**
 * The error for a resource input that a lookup command needs, but that is missing or secret. A missing input means that
 * another program wrote the state. A secret input can't be used, because the printed command would reveal it. The error
 * is also thrown if the command needs a region or an account that the resource's provider doesn't name.
 */
export class MissingResourceInputError extends Error {
  override readonly name = "MissingInput";
}

/** Returns an input as text, and throws `MissingResourceInputError` if the input is missing or secret. */
export function requireInput(inputs: PropertyMap, path: string): string {
  const value = readInputText(inputs, path);
  if (value === undefined)
    throw new MissingResourceInputError(`its property "${path}" is missing or secret in the state`);
  return value;
}

/** Returns the region in a resource's inputs, or otherwise the region of its provider, if that names one. */
export function readResourceRegion(inputs: PropertyMap, location: Partial<AccountAndRegion>): string | undefined {
  return readInputText(inputs, "region") ?? location.region;
}
