import { execFileSync } from "node:child_process";
import { realpathSync } from "node:fs";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";

/** Each case has a process of its own, because a watch never ends. */
it.each([
  ['fs.readFileSync("Pulumi.yaml", "utf8")', true],
  ['fs.promises.readFile("cli/../Pulumi.yaml")', true],
  ['fs.createReadStream("Pulumi.yaml").toArray()', true],
  ['(await import("node:fs")).readFileSync(url.pathToFileURL("Pulumi.yaml"))', true],
  ['child_process.execSync("true")', true],
  ['util.promisify(child_process.execFile)("true")', true],
  ['fs.readFileSync("package.json")', false],
  ['child_process.spawnSync("/missing/helm")', false],
  ['runUnwatched(() => fs.readFileSync("Pulumi.yaml"))', false],
])("%s may read the watched file: %s", (expression, expected) => {
  const script = `const { runUnwatched, watchFiles } = require("./cli/review/file-watch.ts");
    const mayBeRead = watchFiles([${JSON.stringify(realpathSync(join(PALISADE_ROOT, "Pulumi.yaml")))}]);
    (async () => ${expression})().then(() => process.stdout.write(String(mayBeRead())));`;
  const args = ["--require", "./cli/loader.cjs", "--eval", script];
  expect(execFileSync(process.execPath, args, { cwd: PALISADE_ROOT, encoding: "utf8" })).toBe(String(expected));
});
