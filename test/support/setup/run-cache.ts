/** Shares what is slow to create and never changes between all test files and workers of one Jest run. */
import { createHash, randomUUID } from "node:crypto";
import { existsSync, linkSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** The folder that jest.config.js creates for a run. Only the user can read it, because recordings contain keys. */
export const RUN_FOLDER = process.env["JEST_RUN_FOLDER"] as string;

/**
 * Returns a copy of the value that is cached under `name`, and creates it on the first call. The value must be plain
 * data.
 */
export async function cachePerJestRun<Value>(name: string, create: () => Promise<Value>): Promise<Value> {
  const file = join(RUN_FOLDER, createHash("sha256").update(name).digest("hex"));
  if (!existsSync(file)) {
    const own = `${file}.${randomUUID()}`;
    writeFileSync(own, JSON.stringify(await create()));
    try {
      // Unlike a rename, a link keeps the value of a worker that was faster, so all files get the same keys.
      linkSync(own, file);
    } catch (error) {
      if (!existsSync(file)) throw error;
    }
  }
  return JSON.parse(readFileSync(file, "utf8")) as Value;
}
