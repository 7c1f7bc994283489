import { RunError } from "@pulumi/pulumi/errors";

/**
 * An error that Palisade raises in a Pulumi program. Pulumi prints it without a stack trace. Its message must quote no
 * secret, because the `gate` command publishes the message in a pull request comment, which it doesn't do for
 * unexpected errors.
 */
export class PalisadeError extends RunError {
  readonly isSafeToPublish = true;
}
