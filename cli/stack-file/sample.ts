/** Keeps commands from using a sample stack file in AWS. */
import type { StackConfig } from "../../config/schema/schema";
import {
  formatSampleBootstrapCommand,
  hasPlaceholderAdministrator,
  KEEP_OWN_FILE_ADVICE,
} from "../../model/sample-stack-file";
import { tryOrUndefined } from "../../pki/attempt";
import { ExpectedError } from "../lib/exit";

/**
 * Throws `ExpectedError` if the stack file is a sample that `bootstrap` can complete, which a copy of an example is not.
 * It accepts a configuration that has invalid settings.
 */
export function rejectSample(config: StackConfig): void {
  if (!tryOrUndefined(() => hasPlaceholderAdministrator(config))) return;
  const { environment } = config;
  throw new ExpectedError(`Pulumi.${environment}.yaml: is still a sample`, {
    next: `for a new environment, run ${formatSampleBootstrapCommand(config)}. If you have deployed ${environment} before, ${KEEP_OWN_FILE_ADVICE}`,
  });
}
