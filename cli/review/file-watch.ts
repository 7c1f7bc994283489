/**
 * Notices whether an evaluation reads certain files. A program can read the stack file of another environment, and only
 * its run shows that.
 */
import childProcess from "node:child_process";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tryOrUndefined } from "../../pki/attempt";

let isPaused = false;

/**
 * Watches the files for the rest of this process, and returns a function that tells whether one may have been read. Any
 * program that is started may read them, except for Helm, which reads only its chart and the values that it is given.
 *
 * @param files Absolute paths without symbolic links.
 */
export function watchFiles(files: readonly string[]): () => boolean {
  let mayBeRead = false;
  const watch = (owner: object, names: readonly string[], matches: (argument: unknown) => boolean): void => {
    const apply: ProxyHandler<() => unknown>["apply"] = (original, self, args) => {
      mayBeRead ||= !isPaused && matches(args[0]);
      return Reflect.apply(original, self, args);
    };
    for (const name of names) Reflect.set(owner, name, new Proxy(Reflect.get(owner, name), { apply }));
  };
  const isWatched = (path: unknown): boolean =>
    files.includes(tryOrUndefined(() => fs.realpathSync.native(path as fs.PathLike)) ?? "");
  const readers = ["open", "readFile", "copyFile", "cp"];
  watch(fs, [...readers, ...readers.map((name) => `${name}Sync`)], isWatched);
  watch(fs.promises, readers, isWatched);
  watch(childProcess, ["spawnSync", "execSync", "execFileSync"], (program) => !/\bhelm$/.test(String(program)));
  watch(childProcess.ChildProcess.prototype, ["spawn"], () => true);
  syncBuiltinESMExports();
  return () => mayBeRead;
}

/** Runs synchronous work whose reads don't count. */
export function runUnwatched<Result>(work: () => Result): Result {
  isPaused = true;
  try {
    return work();
  } finally {
    isPaused = false;
  }
}
