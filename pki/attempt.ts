/** Undefined if `work` throws. For errors that tell the caller nothing more, such as those of parsers. */
export function attempt<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}
