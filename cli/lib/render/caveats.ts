/** Groups the exceptions and assumptions of a policy for the terminal and the reports. */
import { groupByKey } from "../../../model/grouping";
import { getResourceNameFromUrn } from "../../../model/state";
import type { ResourceCaveat } from "../../../policy/caveats";

/** Groups exceptions or assumptions by their reason. Each subject is a resource's name, with the part that is meant. */
export function groupCaveatsByReason(
  caveats: readonly ResourceCaveat[] = [],
): readonly { readonly reason: string; readonly subjects: readonly string[] }[] {
  return [...groupByKey(caveats, ({ reason }) => reason)].map(([reason, group]) => ({
    reason,
    subjects: group.map(({ urn, part }) => `${getResourceNameFromUrn(urn)}${part === undefined ? "" : ` (${part})`}`),
  }));
}
