/** Reads the output of `pulumi stack export` from the file that a command-line option names. */
import type { ExportedState } from "../../model/state";
import { EXPORT_AGAIN, parsedExport } from "../../operations/state";
import type { State } from "../evaluate/judge";
import { inputName, inputText } from "./input-text";

/**
 * Reads an exported Pulumi state from a file, or from standard input if `file` is "-". Throws `ExpectedError` if the
 * input can't be read or parsed.
 */
export function readExport(file: string): ExportedState {
  return parsedExport(inputText(file, EXPORT_AGAIN), inputName(file));
}

/**
 * Reads an exported Pulumi state from a file, or from standard input if `file` is "-", and keeps only the resources
 * that policies evaluate. Throws `ExpectedError` if the input can't be read or parsed.
 */
export function readState(file: string): State {
  const state = readExport(file);
  // Only a state file that the offline preview wrote has the field `reads`.
  const reads: unknown = Reflect.get(state, "reads");
  return { ...judgedState(state), ...(Array.isArray(reads) && { reads: reads.map(String) }) };
}

/**
 * Returns the state with only the resources that policies evaluate. It omits resources that were replaced or deleted,
 * and resources that were read with `.get()`, which Pulumi's engine sends to no policy. Stack references are kept, as
 * in an offline preview.
 */
export function judgedState({ deployment: { resources = [] } }: ExportedState): State {
  const present = resources
    .filter((one) => one.delete !== true && one.pendingReplacement !== true)
    .filter((one) => one.external !== true || one.type === "pulumi:pulumi:StackReference");
  return { deployment: { resources: present.map((one) => ({ inputs: {}, outputs: {}, ...one })) } };
}
