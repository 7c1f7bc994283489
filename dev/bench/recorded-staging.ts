/**
 * Records the sample `staging` as the policies see it, with the values of its throw-away secrets. The result is cached,
 * because a process can record a program only once.
 */

import type { PulumiStateForPolicies } from "../../cli/evaluate/evaluator";
import { recordProgramResourcesOffline } from "../../cli/evaluate/program";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { showProgressLine } from "../../cli/lib/terminal";
import { PreviewPrivateKeyGenerator } from "../../cli/offline/throw-away-keys";
import { readReleasedSample } from "../../test/support/stack/released-samples";

let recorded: PulumiStateForPolicies | undefined;

export async function recordStagingState(): Promise<PulumiStateForPolicies> {
  showProgressLine("recording staging ...");
  const stackFile = readReleasedSample("staging");
  recorded ??= (
    await recordProgramResourcesOffline(stackFile, "recorded", new PreviewPrivateKeyGenerator(), PALISADE_ROOT)
  ).withSecrets;
  return recorded;
}
