/** Runs a released program on the current code, as the offline preview does. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { transformSync } from "@swc/core";
import { judge } from "../../../cli/evaluate/judge";
import type { Verdict } from "../../../cli/evaluate/verdict";
import { ROOT } from "../../../cli/lib/root";
import type { Deployment } from "../../../cli/offline/deployment";
import type { StackFile } from "../../../config/read/stack-file";
import { RULES } from "../../../policy/catalogue";
import { readLevels } from "../../../policy/levels";
import { readSuppressions } from "../../../policy/suppressions";
import { KeptKeys } from "../../support/stack/kept-keys";
import type { ReleasedProject } from "./projects";

const keys = new KeptKeys();

export async function runProgram(source: string, { environment, values, secretKeys }: StackFile): Promise<Deployment> {
  jest.resetModules();
  const { record } = require("../../../cli/offline/recorder") as typeof import("../../../cli/offline/recorder");
  const { code } = transformSync(source, {
    jsc: { parser: { syntax: "typescript" }, target: "es2024" },
    module: { type: "commonjs", noInterop: true },
  });
  const load = (name: string): unknown => require(name.startsWith(".") ? join(ROOT, name) : name);
  const { judged } = await record(
    { project: "palisade", stack: environment, config: values, secretKeys, ids: "recorded", keys },
    () => {
      const program = { exports: {} };
      new Function("module", "exports", "require", code)(program, program.exports, load);
      return program.exports;
    },
  );
  return judged;
}

export function listFailures({ findings }: Verdict): readonly string[] {
  const failures = findings.filter(({ level, suppression }) => level === "mandatory" && suppression === undefined);
  return [...new Set(failures.map(({ id }) => id))].sort();
}

/** With the project's own suppressions and levels, on a day on which its suppressions hold. */
export function evaluate(project: ReleasedProject, state: Deployment): Verdict {
  const read = (name: string): string | undefined => {
    const file = join(__dirname, project, name);
    return existsSync(file) ? readFileSync(file, "utf8") : undefined;
  };
  const levels = readLevels(read("levels.json") ?? "{}", RULES);
  if ("problems" in levels) throw new Error(levels.problems.join("\n"));
  return judge(state, RULES, readSuppressions(read("suppressions.yaml") ?? "", RULES, "2027-01-01"), levels);
}
