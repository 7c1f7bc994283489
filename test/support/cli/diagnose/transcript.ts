import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../../../cli/lib/root";

/**
 * Saves the output of `diagnose` for a planted fault in .palisade/diagnoses/, and returns its first problem on one
 * line.
 */
export function recordDiagnosis(fault: string, output: string): string {
  const folder = join(PALISADE_ROOT, ".palisade", "diagnoses");
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, `${fault}.txt`), output);
  const [, problem = `none in: ${output.slice(-3000)}`] = output.split("First problem: ");
  return problem.replaceAll(/\n {2}\| {3}|\s+/g, " ");
}
