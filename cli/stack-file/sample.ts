/** The placeholders of the sample stack files, and the check that keeps commands from using a sample in AWS. */
import type { StackConfig } from "../../config/schema/schema";
import { KEEP_OWN_FILE_ADVICE } from "../../model/sample-stack-file";
import { tryOrUndefined } from "../../pki/attempt";
import { formatCliCommand } from "../../policy/spelling";
import { ExpectedError } from "../lib/exit";

/** The end of the ARN that stands for the cluster's administrator in a sample. */
export const PLACEHOLDER_ADMINISTRATOR = ":role/your-administrator";

/**
 * Throws `ExpectedError` if the stack file is a sample that `bootstrap` can complete, which a copy of an example is not.
 * It accepts a configuration that has invalid settings.
 */
export function rejectSample(config: StackConfig): void {
  if (!tryOrUndefined(() => config.access.talos.admin.some((arn) => arn.endsWith(PLACEHOLDER_ADMINISTRATOR)))) return;
  const { environment } = config;
  throw new ExpectedError(`Pulumi.${environment}.yaml: is still a sample`, {
    next: `for a new environment, run ${formatCliCommand("bootstrap", environment)}, which names the values that it needs. If you have deployed ${environment} before, ${KEEP_OWN_FILE_ADVICE}`,
  });
}
