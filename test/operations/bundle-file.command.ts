import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../../cli/lib/root";
import { functionsBundle } from "../../operations/bundle";
import { functionsBundleFile } from "../../operations/bundle-file";

it("contains the bundle, is built again if it's missing, and has the same name for the same code", () => {
  const first = functionsBundleFile();
  expect(first).toMatch(/^node_modules\/\.cache\/palisade-functions\/reconcile-[0-9a-f]{32}\.js$/);
  rmSync(join(ROOT, first));
  expect(functionsBundleFile()).toBe(first);
  expect(readFileSync(join(ROOT, first), "utf8") === functionsBundle()).toBe(true);
});
