import { RunError } from "@pulumi/pulumi/errors";

/**
 * An error that Palisade raises in a Pulumi program. Pulumi prints it without a stack trace. Its message quotes no
 * secret, so the pull request gate puts it into its comment, unlike the program's other errors.
 */
export class PalisadeError extends RunError {
  readonly isSafeToPublish = true;
}
