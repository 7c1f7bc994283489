import { RunError } from "@pulumi/pulumi/errors";

/**
 * An error that Palisade raises in a program. Pulumi prints it without a stack trace. Its message quotes no secret, so
 * the gate puts it into the pull request's comment, unlike the program's other errors.
 */
export class PalisadeError extends RunError {
  readonly isSafeToPublish = true;
}
