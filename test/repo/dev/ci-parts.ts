import { execFileSync } from "node:child_process";
import { PALISADE_ROOT } from "../../../cli/lib/root";

/** Returns the commands of a script's parts. A process reads the table, because Jest can't load an ES module. */
export function listCiCommands(script: "run" | "long"): readonly string[] {
  const source = `import { PARTS } from "./.ci/parts.mjs"; console.log(JSON.stringify(PARTS.${script}));`;
  const text = execFileSync(process.execPath, ["--input-type=module", "--eval", source], { cwd: PALISADE_ROOT });
  return Object.values<{ readonly commands: readonly string[] }>(JSON.parse(String(text))).flatMap(
    ({ commands }) => commands,
  );
}
