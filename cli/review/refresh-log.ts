/**
 * Reads the event log of `pulumi refresh --preview-only`. The refresh is only previewed, because a saved one would hide
 * the drift from the next refresh.
 */
import { z } from "zod";
import { parseJsonWithSchema } from "../../operations/backup/store";
import { RULE_DRIFT_READERS_BY_RESOURCE_TYPE } from "../../policy/stack/additions";
import type { PulumiStateForPolicies } from "../evaluate/evaluator";
import { ExpectedError } from "../lib/exit";
import { formatFileNameOrStdin, readFileOrStandardInput } from "../lib/input-text";

const REFRESH_LOG_ADVICE = "name the --event-log of a complete pulumi refresh of this stack";
const refreshStepSchema = z.object({
  urn: z.string(),
  new: z.object({ outputs: z.record(z.string(), z.unknown()) }).nullish(),
});
const refreshEventSchema = z.object({ resOutputsEvent: z.object({ metadata: refreshStepSchema }) });

/**
 * The types whose copies in a route table, network ACL or role are recognized only by destination, number or name.
 * Policies don't evaluate those copies, so a change by hand has to show in the resource's own outputs.
 */
const CHANGEABLE_ENTRY_TYPES = [
  "aws:ec2/route:Route",
  "aws:ec2/networkAclRule:NetworkAclRule",
  "aws:iam/rolePolicy:RolePolicy",
];

/**
 * Returns the state with refreshed outputs for the resources that are checked for additions made outside Pulumi, such
 * as security groups with extra rules, and for `CHANGEABLE_ENTRY_TYPES`. Other resources keep their outputs, because
 * the event log masks secrets. Throws ExpectedError if the log has no result for a resource that is checked.
 */
export function applyPulumiRefreshLogToState(
  { deployment }: PulumiStateForPolicies,
  file: string,
): PulumiStateForPolicies {
  const lines = readFileOrStandardInput(file, REFRESH_LOG_ADVICE).split("\n");
  const steps = lines.flatMap((line) => parseJsonWithSchema(refreshEventSchema, line)?.resOutputsEvent.metadata ?? []);
  const resources = deployment.resources.map((resource) => {
    const { type } = resource;
    if (!Object.hasOwn(RULE_DRIFT_READERS_BY_RESOURCE_TYPE, type) && !CHANGEABLE_ENTRY_TYPES.includes(type))
      return resource;
    const read = steps.findLast(({ urn }) => urn === resource.urn);
    if (read === undefined)
      throw new ExpectedError(
        `${formatFileNameOrStdin(file)}: has no refresh result for ${resource.urn}, so that resource cannot be checked for changes made outside Pulumi`,
        {
          next: REFRESH_LOG_ADVICE,
        },
      );
    return { ...resource, ...read.new };
  });
  return { deployment: { resources } };
}
