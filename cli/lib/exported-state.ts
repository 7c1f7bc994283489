/** Reads the state that an option names. */
import type { ExportedState } from "../../model/state";
import { EXPORT_AGAIN, parsedExport } from "../../operations/state";
import type { State } from "../evaluate/judge";
import { inputName, inputText } from "./input-text";

/** `file`: "-" for standard input. Throws ExpectedError. */
export function readExport(file: string): ExportedState {
  return parsedExport(inputText(file, EXPORT_AGAIN), inputName(file));
}

/** `file`: "-" for standard input. Throws ExpectedError. */
export function readState(file: string): State {
  const state = readExport(file);
  // Only in the file that the offline preview writes.
  const reads: unknown = Reflect.get(state, "reads");
  return { ...judgedState(state), ...(Array.isArray(reads) && { reads: reads.map(String) }) };
}

/**
 * The resources that policies judge: without those that were replaced or deleted, and without those of `.get()`, which the
 * engine sends to no policy. Stack references stay, as in an offline preview.
 */
export function judgedState({ deployment: { resources = [] } }: ExportedState): State {
  const present = resources
    .filter((one) => one.delete !== true && one.pendingReplacement !== true)
    .filter((one) => one.external !== true || one.type === "pulumi:pulumi:StackReference");
  return { deployment: { resources: present.map((one) => ({ inputs: {}, outputs: {}, ...one })) } };
}
