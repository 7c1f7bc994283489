import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";

const SCRIPTS = {
  command: "test:commands",
  engine: "test:engine",
  environment: "test:environments",
  talos: "test:talos",
  lab: "test:lab",
  package: "test:package",
  providers: "test:providers",
  review: "test:charts",
};
const ci = ["run", "long"].map((name) => readFileSync(join(PALISADE_ROOT, ".ci", name), "utf8")).join("\n");

it.each(Object.entries(SCRIPTS))("runs every *.%s.ts in .ci/run or .ci/long", (suffix, script) => {
  const calls = [...ci.matchAll(new RegExp(`npm run ${script} --silent(?: -- ([\\w ./-]*\\w))?`, "g"))];
  const patterns = calls.flatMap(([, words = ""]) => (words.startsWith("--testPathIgnore") ? [] : words.split(" ")));
  const files = globSync(`test/**/*.${suffix}.ts`, { cwd: PALISADE_ROOT });
  expect(files).not.toEqual([]);
  expect(files.filter((file) => !patterns.some((pattern) => file.includes(pattern)))).toEqual([]);
});
