/** Runs a released program on the current code, as the offline preview does. */
import { join } from "node:path";
import { transformSync } from "@swc/core";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import type { StackExport } from "../../../cli/offline/deployment";
import type { StackFile } from "../../../config/read/stack-file";
import { CachedThrowAwayKeys } from "../../support/stack/cached-keys";

const keys = new CachedThrowAwayKeys();

export async function runProgram(source: string, { environment, values, secretKeys }: StackFile): Promise<StackExport> {
  jest.resetModules();
  const { recordResources } =
    require("../../../cli/offline/recorder") as typeof import("../../../cli/offline/recorder");
  const { code } = transformSync(source, {
    jsc: { parser: { syntax: "typescript" }, target: "es2024" },
    module: { type: "commonjs", noInterop: true },
  });
  const load = (name: string): unknown => require(name.startsWith(".") ? join(PALISADE_ROOT, name) : name);
  const { withSecrets: judged } = await recordResources(
    { project: "palisade", stack: environment, config: values, secretKeys, ids: "recorded", keys },
    () => {
      const program = { exports: {} };
      new Function("module", "exports", "require", code)(program, program.exports, load);
      return program.exports;
    },
  );
  return judged;
}
