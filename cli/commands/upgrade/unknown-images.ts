/** Decides whether `upgrade` may write a Talos release whose images Palisade doesn't know. */
import type { StackConfig } from "../../../config/schema/schema";
import { COMPARE_IMAGES_ADVICE, describeUnknownImages } from "../../../model/change/unknown-images";
import { FORCE_ACCEPT_CHANGES_ENV_VAR, readAcceptedKeys } from "../../../operations/skipped-checks";

/** What keeps an isolated environment from a release. Both lists are empty if Palisade knows its images. */
export interface UnknownImagesCheck {
  /** Why the release isn't written. */
  readonly obstacles: readonly string[];
  /** What remains to do, if the user has accepted the change. */
  readonly warnings: readonly string[];
}

export function checkUnknownImages({ network, talos }: StackConfig, release: string): UnknownImagesCheck {
  const text = describeUnknownImages(network.mode, talos.version, release);
  if (text === undefined) return { obstacles: [], warnings: [] };
  const problem = `palisade:talos.version: the change from ${talos.version} to ${release} ${text}`;
  if (readAcceptedKeys().includes("talos.version")) {
    const gate = "In a pull request, the gate needs an entry for talos.version in protection.acceptedChanges.";
    return { obstacles: [], warnings: [`${problem}; ${COMPARE_IMAGES_ADVICE}. ${gate}`] };
  }
  const accept = `run this command with ${FORCE_ACCEPT_CHANGES_ENV_VAR}=talos.version`;
  return { obstacles: [`${problem}; update Palisade, or ${COMPARE_IMAGES_ADVICE}, and ${accept}`], warnings: [] };
}
