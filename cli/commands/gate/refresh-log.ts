/**
 * Reads the event log of `pulumi refresh --preview-only`. The refresh is only previewed, because a saved one would hide
 * the drift from the next refresh.
 */
import { z } from "zod";
import { parseJson } from "../../../operations/backup/store";
import { CONTAINERS } from "../../../policy/stack/additions";
import type { State } from "../../evaluate/judge";
import { ExpectedError } from "../../lib/exit";
import { inputName, inputText } from "../../lib/input-text";

const FIX = "name the --event-log of a complete pulumi refresh of this stack";
const step = z.object({ urn: z.string(), new: z.object({ outputs: z.record(z.string(), z.unknown()) }).nullish() });
const event = z.object({ resOutputsEvent: z.object({ metadata: step }) });

/**
 * Returns the state with refreshed outputs for the resource types that are checked for additions, such as security
 * groups. Other resources keep their outputs, because the log masks secrets. Throws ExpectedError if the log lacks a
 * result.
 */
export function applyRefreshLog({ deployment }: State, file: string): State {
  const lines = inputText(file, FIX).split("\n");
  const steps = lines.flatMap((line) => parseJson(event, line)?.resOutputsEvent.metadata ?? []);
  const resources = deployment.resources.map((resource) => {
    if (!Object.hasOwn(CONTAINERS, resource.type)) return resource;
    const read = steps.findLast(({ urn }) => urn === resource.urn);
    if (read === undefined) throw new ExpectedError(`${inputName(file)}: has no result for ${resource.urn}; ${FIX}`);
    return { ...resource, ...read.new };
  });
  return { deployment: { resources } };
}
