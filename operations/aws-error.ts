/** Turns a failed AWS call into an error for the user, and handles the failures that callers expect. */
import { setTimeout as sleep } from "node:timers/promises";
import { type AwsFailure, diagnoseAwsFailure, getErrorName } from "./aws-failure";
import { ExpectedError } from "./expected-error";
import { formatErrorMessage } from "./step-error";

/**
 * The error of a failed AWS call, with the cause and advice for the user. Use this class only for calls that send no
 * secret, because it quotes AWS' message when the error's name doesn't reveal the cause.
 */
export class AwsError extends ExpectedError {
  readonly kind: AwsFailure["kind"];
  /**
   * The name that AWS gives the error, such as "AccessDenied", or a system code such as "ECONNRESET" if the network
   * failed.
   */
  override readonly code: string;
  override next: string;
  /** Whether a service control policy denied the call, in which case no IAM policy in the account can allow it. */
  readonly isDeniedByScp: boolean;
  /** The IAM action that AWS names in a denial. A call can need other actions besides its own. */
  readonly deniedAction: string | undefined;

  constructor(action: string, error: unknown) {
    const { kind, cause, next } = diagnoseAwsFailure(action, error);
    // AWS' message is cut at the first line break, or at any other character that could control a terminal.
    const detail = kind === "other" ? `: ${formatErrorMessage(error).split(/[\p{C}\p{Zl}\p{Zp}]/u)[0]}` : "";
    super(`${cause}${detail}`, { next });
    this.kind = kind;
    this.code = getErrorName(error);
    this.next = next;
    this.isDeniedByScp = String(error).includes("service control policy");
    this.deniedAction = /not authorized to perform: ([\w-]+:\w+)/.exec(String(error))?.[1];
  }

  /** Adds a sentence to the advice, and thus to the end of the message. */
  appendAdvice(sentence: string): void {
    this.next += `. ${sentence}`;
    this.message += `. ${sentence}`;
  }
}

export function isAwsErrorOfKind(error: unknown, ...kinds: readonly AwsFailure["kind"][]): error is AwsError {
  return error instanceof AwsError && kinds.includes(error.kind);
}

/**
 * A `catch` handler that returns undefined for an `AwsError` about a resource that doesn't exist, and rethrows any
 * other error. A denied call never counts as a missing resource.
 */
export function ignoreMissingResource(error: unknown): undefined {
  if (isAwsErrorOfKind(error, "missing")) return undefined;
  throw error;
}

/**
 * A `catch` handler that returns undefined if the AWS resource doesn't exist or the call was denied. It is meant for
 * resources that a participant of a shared VPC, or a role with few permissions, may be unable to read.
 */
export function ignoreMissingOrDenied(error: unknown): undefined {
  return isAwsErrorOfKind(error, "denied") ? undefined : ignoreMissingResource(error);
}

/** Converts an error to an `AwsError`, unless it already is one. Pass it as the `explain` option of `createClient`. */
export function toAwsError(action: string, error: unknown): AwsError {
  return error instanceof AwsError ? error : new AwsError(action, error);
}

/** Awaits an AWS call and converts a failure to an `AwsError`, regardless of how the call's client was configured. */
export function rethrowAsAwsError<T>(action: string, call: Promise<T>): Promise<T> {
  return call.catch((error: unknown) => Promise.reject(toAwsError(action, error)));
}

/**
 * Retries an AWS call for up to `seconds`, with growing pauses, as long as `isRetryable` accepts its error. IAM, KMS
 * and S3 bucket settings are eventually consistent, so a change may not be visible for some seconds.
 */
export async function retryUntilConsistent<T>(
  call: () => Promise<T>,
  isRetryable: (error: unknown) => boolean,
  seconds: number,
): Promise<T> {
  const end = Date.now() + seconds * 1000;
  for (let pause = 500; ; pause = Math.min(2 * pause, 5000)) {
    try {
      return await call();
    } catch (error) {
      if (!isRetryable(error) || Date.now() + pause > end) throw error;
    }
    await sleep(pause);
  }
}
