/** Whether Palisade or the team's own code created a resource. */
import { ENVIRONMENT, environmentOf } from "./environment";
import type { ResourceView, StackView } from "./stack";

/** Created by `deploy()`: only the stack file changes it. */
export function isFromStackFile(urn: string): boolean {
  return (urn.split("::")[2]?.split("$") ?? []).includes(ENVIRONMENT);
}

/** Added beside a Palisade cluster. In any other stack, a resource may be a part of the cluster. */
export function isAddedByTeam(stack: StackView, { urn }: Pick<ResourceView, "urn">): boolean {
  return environmentOf(stack) !== undefined && !isFromStackFile(urn);
}
