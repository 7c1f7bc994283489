/** Returns whether something that began at `since`, in milliseconds since the epoch, has lasted for `minutes`. */
export function hasLasted(since: number | undefined, minutes: number): boolean {
  return since !== undefined && Date.now() - since >= minutes * 60_000;
}
