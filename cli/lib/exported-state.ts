/** Reads a stack's state, as `pulumi stack export` writes it. */
import { isObject } from "../../config/read/schema-walk";
import type { State } from "../evaluate/judge";
import type { PropertyMap } from "../offline/deployment";
import { ExpectedError } from "./exit";
import { inputName, inputText } from "./input-text";

/** A resource in an export. Pulumi leaves out empty fields. */
export interface StateResource {
  readonly urn: string;
  readonly type: string;
  readonly custom?: boolean;
  readonly id?: string;
  readonly inputs?: PropertyMap;
  readonly outputs?: PropertyMap;
  readonly parent?: string;
  readonly provider?: string;
  readonly dependencies?: readonly string[];
  readonly propertyDependencies?: Readonly<Record<string, readonly string[]>>;
  /** It was replaced, and still has to be deleted. */
  readonly delete?: boolean;
  /** It was deleted, and its replacement has not been created yet. */
  readonly pendingReplacement?: boolean;
}

export interface StateOperation {
  /** "creating", "updating", "deleting", "reading" or "importing". */
  readonly type: string;
  readonly resource: StateResource;
}

export interface ExportedState {
  readonly version: number;
  readonly deployment: {
    readonly resources?: readonly StateResource[];
    readonly pending_operations?: readonly StateOperation[];
  };
}

/** The fix for a file that isn't an export. */
export const EXPORT_AGAIN = "use a file that pulumi stack export --file wrote";

/** `file`: "-" for standard input. Throws ExpectedError. */
export function readExport(file: string): ExportedState {
  return parsedExport(inputText(file, EXPORT_AGAIN), inputName(file));
}

/** `file`: "-" for standard input. Throws ExpectedError. */
export function readState(file: string): State {
  return judgedState(readExport(file));
}

/** The resources that policies judge: without those that were replaced or deleted. */
export function judgedState({ deployment: { resources = [] } }: ExportedState): State {
  const present = resources.filter((one) => one.delete !== true && one.pendingReplacement !== true);
  return { deployment: { resources: present.map((one) => ({ inputs: {}, outputs: {}, ...one })) } };
}

/** Its errors never quote the text, because an export may have secrets in plain text. */
export function parsedExport(text: string, name: string): ExportedState {
  if (text.trim() === "") {
    throw new ExpectedError(`${name}: is empty, so the command that should have written it failed; ${EXPORT_AGAIN}`);
  }
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw new ExpectedError(`${name}: is not JSON; ${EXPORT_AGAIN}`);
  }
  if (!isState(value)) throw new ExpectedError(`${name}: is not an exported state; ${EXPORT_AGAIN}`);
  return value;
}

function isState(value: unknown): value is ExportedState {
  const deployment = isObject(value) ? value["deployment"] : undefined;
  if (!isObject(deployment)) return false;
  const { resources = [], pending_operations: pending = [] } = deployment;
  return (
    Array.isArray(resources) &&
    resources.every(isResource) &&
    Array.isArray(pending) &&
    pending.every((one) => isObject(one) && typeof one["type"] === "string" && isResource(one["resource"]))
  );
}

function isResource(value: unknown): value is StateResource {
  return isObject(value) && typeof value["urn"] === "string" && typeof value["type"] === "string";
}

/** Reads stack and project from a URN: "urn:pulumi:<stack>::<project>::<types>::<name>". */
export function ownerOf(urn: string): { readonly stack?: string; readonly project?: string } | undefined {
  return /^urn:pulumi:(?<stack>[^:]+)::(?<project>[^:]+)::[^:]/.exec(urn)?.groups;
}

/** "network-acls-public". Names may have "::" themselves. */
export function resourceName(urn: string): string {
  return urn.split("::").slice(3).join("::");
}

/** "aws:ec2/instance:Instance", without the types of its parents. */
export function typeOf(urn: string): string {
  return (urn.split("::")[2] ?? "").split("$").at(-1) ?? "";
}
