/** A failed call to AWS as a message for the user, and the failures that a caller expects. */
import { setTimeout as sleep } from "node:timers/promises";
import { type AwsFailure, diagnose, nameOf } from "./aws-failure";
import { ExpectedError } from "./expected-error";
import { messageOf } from "./step-error";

/** Only for calls that send no secret: it quotes AWS' message where the error's name doesn't tell the cause. */
export class AwsError extends ExpectedError {
  readonly kind: AwsFailure["kind"];
  /** AWS' name of the error. */
  readonly code: string;
  /** No policy of the account can allow the call. */
  readonly isDeniedByScp: boolean;

  constructor(action: string, error: unknown) {
    const { kind, cause, next } = diagnose(action, error);
    // Ends at the first line break, or at any other character that could control a terminal.
    const detail = kind === "other" ? `: ${messageOf(error).split(/[\p{C}\p{Zl}\p{Zp}]/u)[0]}` : "";
    super(`${cause}${detail}; ${next}`);
    this.kind = kind;
    this.code = nameOf(error);
    this.isDeniedByScp = String(error).includes("service control policy");
  }
}

export function isFailure(error: unknown, ...kinds: readonly AwsFailure["kind"][]): error is AwsError {
  return error instanceof AwsError && kinds.includes(error.kind);
}

/** For `catch`: undefined if the resource doesn't exist. A denied call never counts as that. */
export function ignoreMissing(error: unknown): undefined {
  if (isFailure(error, "missing")) return undefined;
  throw error;
}

/** For `catch`: what a participant of a shared VPC, or a narrow role, may be unable to read. */
export function ignoreHidden(error: unknown): undefined {
  return isFailure(error, "denied") ? undefined : ignoreMissing(error);
}

/** For the option of `createClient`. */
export function explain(action: string, error: unknown): AwsError {
  return error instanceof AwsError ? error : new AwsError(action, error);
}

/** Rejects with AwsError, whichever client has made the call. */
export function callAws<T>(action: string, call: Promise<T>): Promise<T> {
  return call.catch((error: unknown) => Promise.reject(explain(action, error)));
}

/** IAM, KMS and bucket settings are eventually consistent: for some seconds they may not know of a change. */
export async function retryUntilVisible<T>(
  call: () => Promise<T>,
  isEarly: (error: unknown) => boolean,
  seconds: number,
): Promise<T> {
  const end = Date.now() + seconds * 1000;
  for (let pause = 500; ; pause = Math.min(2 * pause, 5000)) {
    try {
      return await call();
    } catch (error) {
      if (!isEarly(error) || Date.now() + pause > end) throw error;
    }
    await sleep(pause);
  }
}
