/**
 * Builds the AWS CLI commands that show whether an interrupted run created a resource. The templates for the commands
 * are in model/aws.
 */
import { type AwsType, locateResource, type Resource, type Lookup as TypeLookup } from "../../../model/aws/service";
import { AWS_TYPES } from "../../../model/aws/services";
import type { PropertyMap, PropertyValue } from "../../../model/state";
import type { Place } from "../../offline/aws-resource-model";
import { SECRET_SIGNATURE, SIGNATURE_KEY } from "../../offline/deployment";

/** Describes how to find a resource of one type in AWS, given the resource's inputs in the state. */
export interface Lookup extends Pick<TypeLookup, "identity" | "idOf" | "note"> {
  /** Computes the ID for `pulumi import`. It is set only for types whose ID follows from the inputs. */
  readonly id?: (inputs: PropertyMap, place: Place) => string;
  /**
   * Builds the arguments for the AWS CLI, without the leading "aws". The command prints one ID on each line, or nothing
   * if the resource doesn't exist.
   */
  readonly command: (inputs: PropertyMap, place: Place) => readonly string[];
}

/**
 * The lookup for each AWS resource type, by Pulumi's type token. Types that leave nothing behind need no lookup: tls
 * and random values exist only in the state, and components and providers aren't real resources.
 */
export const LOOKUPS: Readonly<Record<string, Lookup>> = Object.fromEntries(
  Object.entries(AWS_TYPES).flatMap(([type, { lookup, id }]) => (lookup ? [[type, bindLookup(lookup, id)]] : [])),
);

function bindLookup({ command, query, ...rest }: TypeLookup, id: AwsType["id"]): Lookup {
  return {
    ...rest,
    ...(id && { id: (inputs, place) => id(readResource(inputs, place)) }),
    command: (inputs, place) => {
      const one = readResource(inputs, place);
      const call = typeof command === "string" ? command.split(" ").map((word) => fillIn(word, one)) : command(one);
      const printed = typeof query === "string" ? query : query(one, id?.(one) ?? "");
      return [...call, "--region", one.region, "--query", printed, "--output", "text"];
    },
  };
}

function readResource(inputs: PropertyMap, place: Place): Resource {
  return {
    ...locateResource(regionOf(inputs, place), place.account),
    input: (path) => needed(inputs, path),
    name: (path = "name") => needed(inputs, path),
    optional: (path) => text(inputs, path),
  };
}

/**
 * Replaces the `{path}` placeholders in a command's argument with the resource's inputs. An input that is only a part
 * of the argument, such as a filter's value, is quoted if necessary.
 */
function fillIn(word: string, { input }: Resource): string {
  return word.replace(/\{([\w.]+)\}/g, (mark, path: string) => (mark === word ? input(path) : shorthand(input(path))));
}

/** Quotes a value if the AWS CLI's shorthand syntax requires it, in which commas, quotes and brackets are special. */
function shorthand(value: string): string {
  return /[\s,"'=\\[\]{}]/.test(value) ? `"${value.replaceAll("\\", "\\\\").replaceAll('"', '\\"')}"` : value;
}

/**
 * Returns an input as text. Returns undefined if the input isn't set, or if it is a secret, which must not be printed.
 */
function text(inputs: PropertyMap, path: string): string | undefined {
  const value = valueAt(inputs, path);
  return value === undefined || value === null || typeof value === "object" ? undefined : String(value);
}

/**
 * Returns the input at a dotted path, such as "privateIps.0". Each part is a key of an object or an index of a list. A
 * key that follows a list without an index applies to the list's first item.
 */
export function valueAt(inputs: PropertyMap, path: string): PropertyValue | undefined {
  // A tag's name is not split, because it may contain dots.
  if (path.startsWith("tags.")) return valueIn(inputs["tags"], path.slice("tags.".length));
  return path.split(".").reduce<PropertyValue | undefined>(valueIn, inputs);
}

function valueIn(value: PropertyValue | undefined, key: string): PropertyValue | undefined {
  if (Array.isArray(value) && /^\d+$/.test(key)) return value[Number(key)];
  const whole = Array.isArray(value) ? value[0] : value;
  return typeof whole === "object" && whole !== null && !isSecret(whole) ? (whole as PropertyMap)[key] : undefined;
}

function isSecret(value: PropertyValue): boolean {
  return typeof value === "object" && value !== null && (value as PropertyMap)[SIGNATURE_KEY] === SECRET_SIGNATURE;
}

/**
 * The error for an input that a lookup needs, but that is missing or secret. Either another program wrote the state, or
 * the lookup command can't be printed without revealing a secret.
 */
export class MissingInput extends Error {
  override readonly name = "MissingInput";
}

/** Returns an input as text, and throws `MissingInputError` if the input is missing or secret. */
function needed(inputs: PropertyMap, path: string): string {
  const value = text(inputs, path);
  if (value === undefined) throw new MissingInput(`${path} is missing or secret`);
  return value;
}

/** Returns the region in a resource's inputs, or otherwise the region of its provider. */
export function regionOf(inputs: PropertyMap, place: Place): string {
  return text(inputs, "region") ?? place.region;
}
