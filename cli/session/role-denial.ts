/** Explains why STS has denied a role. */
import { isAwsErrorOfKind } from "../../operations/aws-error";
import type { CallerIdentity } from "../../operations/aws-identity";
import { ExpectedError } from "../lib/exit";

/** Checks whether STS has denied a role for the caller's transitive session tags, which no listing cures. */
export function isDeniedForSessionTags(error: unknown): boolean {
  return getDeniedAction(error) === "sts:TagSession";
}

/** Checks whether STS has denied a role for what the caller's session passes on: its tags or its source identity. */
export function isDeniedForSession(error: unknown): boolean {
  return isDeniedForSessionTags(error) || getDeniedAction(error) === "sts:SetSourceIdentity";
}

/** Creates the error for a role that STS has denied with `denial`. `advice` says how to be trusted by the role. */
export function createRoleDenialError(
  caller: CallerIdentity,
  role: string,
  denial: unknown,
  advice: string,
): ExpectedError {
  const problem = `${caller.arn} may not assume ${role}`;
  if (!isDeniedForSession(denial)) return new ExpectedError(problem, { next: advice });
  const reason = `${problem}: AWS denied ${getDeniedAction(denial)}, because your session has`;
  if (isDeniedForSessionTags(denial)) {
    return new ExpectedError(`${reason} transitive tags, which Palisade's roles don't accept`, {
      next: "sign in without transitive session tags: ask whoever manages your sign-in to remove its TransitiveTagKeys. Tags that aren't transitive can stay",
    });
  }
  // The advice stays, because a role that doesn't trust the caller at all denies this action too.
  return new ExpectedError(`${reason} a source identity`, {
    next: `your own IAM policies must allow sts:SetSourceIdentity on the role. If they do, ${advice}`,
  });
}

function getDeniedAction(error: unknown): string | undefined {
  return isAwsErrorOfKind(error, "denied") ? error.deniedAction : undefined;
}
