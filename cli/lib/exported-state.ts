/** Reads the output of `pulumi stack export` from the file that a command-line option names. */
import type { ExportedState } from "../../model/state";
import { INVALID_STATE_FILE_ADVICE, parseExportedState } from "../../operations/state";
import type { PulumiStateForPolicies } from "../evaluate/evaluator";
import { formatFileNameOrStdin, readFileOrStandardInput } from "./input-text";

/**
 * Reads an exported Pulumi state from a file, or from standard input if `file` is "-". Throws `ExpectedError` if the
 * input can't be read or parsed.
 */
export function readExportedStateFile(file: string): ExportedState {
  return parseExportedState(readFileOrStandardInput(file, INVALID_STATE_FILE_ADVICE), formatFileNameOrStdin(file));
}

/**
 * Reads an exported Pulumi state from a file, or from standard input if `file` is "-", and keeps only the resources
 * that policies evaluate. Throws `ExpectedError` if the input can't be read or parsed.
 */
export function readStateForPolicies(file: string): PulumiStateForPolicies {
  const state = readExportedStateFile(file);
  // The field `reads` lists what the program read from outside its stack. Only a state file from the offline preview
  // has it, and a real Pulumi export doesn't.
  const reads: unknown = Reflect.get(state, "reads");
  return { ...selectResourcesForPolicies(state), ...(Array.isArray(reads) && { reads: reads.map(String) }) };
}

/**
 * Returns the state with only the resources that policies evaluate. It omits resources that were replaced or deleted,
 * and resources that were read with `.get()`, which Pulumi's engine sends to no policy. Stack references are kept, as
 * in an offline preview.
 */
export function selectResourcesForPolicies({ deployment: { resources = [] } }: ExportedState): PulumiStateForPolicies {
  const present = resources
    .filter((resource) => resource.delete !== true && resource.pendingReplacement !== true)
    .filter((resource) => resource.external !== true || resource.type === "pulumi:pulumi:StackReference");
  return { deployment: { resources: present.map((resource) => ({ inputs: {}, outputs: {}, ...resource })) } };
}
