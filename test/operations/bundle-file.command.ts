import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { buildLambdaBundle } from "../../operations/bundle";
import { getLambdaBundlePath } from "../../operations/bundle-file";

it("contains the bundle, is built again if it's missing, and has the same name for the same code", () => {
  const first = getLambdaBundlePath();
  expect(first).toMatch(/^node_modules\/\.cache\/palisade-functions\/reconcile-[0-9a-f]{32}\.js$/);
  rmSync(join(PALISADE_ROOT, first));
  expect(getLambdaBundlePath()).toBe(first);
  expect(readFileSync(join(PALISADE_ROOT, first), "utf8") === buildLambdaBundle()).toBe(true);
});
