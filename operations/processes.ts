/** What the operating system says about errors and processes. */

/** The code of a system error, such as "ENOSPC". It doesn't use `instanceof`, because Node's errors aren't instances of the Error that Jest gives to tests. */
export function codeOf(error: unknown): string | undefined {
  const code = typeof error === "object" && error !== null && "code" in error ? error.code : undefined;
  return typeof code === "string" ? code : undefined;
}

/** Whether a process with this id exists, even if it belongs to another user. */
export function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return codeOf(error) === "EPERM";
  }
}
