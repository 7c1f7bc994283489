/**
 * Returns the result of `work`, or undefined if it throws. Use it where the error has no useful detail for the caller,
 * as with a parser's errors.
 */
export function tryOrUndefined<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}
