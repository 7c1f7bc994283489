/** The copy of the program that a rehearsal runs and edits. */
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { validateAndPlanEnvironment } from "../../../../cli/lib/environment";
import { PALISADE_ROOT } from "../../../../cli/lib/root";
import { readReleasedSample } from "../../../support/stack/released-samples";
import { copyProgram, editSource } from "../../engine/project";
import { EDITS } from "../../lifecycle/edits";
import { ownFolder } from "../mock-cloud/cloud-folder";

const folder = ownFolder();
const copy = () => join(folder(), "project");

/** The program's error when it runs without an engine, and so without a configuration. */
function loaded(): string {
  const load = 'require("./index.ts")().catch((error) => console.log(error.message))';
  const { stdout, stderr } = spawnSync(process.execPath, ["--require", "./cli/loader.cjs", "--eval", load], {
    cwd: copy(),
    encoding: "utf8",
  });
  return `${stdout}${stderr}`;
}

it("has everything that the program needs", () => {
  copyProgram(copy());
  const said = loaded();
  expect(said).not.toMatch(/Cannot find module|MODULE_NOT_FOUND/);
  expect(said).toContain("has no Palisade settings");
});

it("does not share files with the original", () => {
  copyProgram(copy());
  const file = "model/network/ports.ts";
  const before = readFileSync(join(PALISADE_ROOT, file), "utf8");
  const [find = ""] = /^export .*$/m.exec(before) ?? [];
  editSource(copy(), { file, find, replace: `// $& $1\n${find}` });
  expect(readFileSync(join(PALISADE_ROOT, file), "utf8")).toBe(before);
  expect(readFileSync(join(copy(), file), "utf8")).toBe(before.replace(find, () => `// $& $1\n${find}`));
});

it.each([
  ["not at all", "a b", 0],
  ["twice", "x a x", 2],
])("rejects an edit whose text occurs %s", (_, text, times) => {
  writeFileSync(join(folder(), "a.ts"), text);
  expect(() => editSource(folder(), { file: "a.ts", find: "x", replace: "y" })).toThrow(
    `a.ts: contains "x" ${times} times, must contain it once; adapt the rehearsal's edit`,
  );
  expect(readFileSync(join(folder(), "a.ts"), "utf8")).toBe(text);
});

it("accepts every edit of a lifecycle test, one after the other", () => {
  copyProgram(copy());
  const stackFile = readReleasedSample("prod");
  const loadedProd = validateAndPlanEnvironment(stackFile);
  const sources = EDITS.flatMap((edit) => {
    const prepared = edit.prepare({ ...loadedProd, first: loadedProd });
    return "source" in prepared && prepared.source !== undefined ? [prepared.source] : [];
  });
  expect(sources.map(({ file }) => file)).toEqual([
    "model/network/ports.ts",
    "model/machine/host.ts",
    "model/network/ports.ts",
  ]);
  for (const source of sources) {
    editSource(copy(), source);
    expect(readFileSync(join(copy(), source.file), "utf8")).toContain(source.replace);
  }
  expect(loaded()).not.toMatch(/SyntaxError|Transform failed|Cannot find module/);
});
