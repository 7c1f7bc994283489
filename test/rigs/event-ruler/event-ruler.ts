/** Matches events with AWS' event-ruler. It needs a JDK and Maven, which downloads the library from Maven Central. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** An event pattern, as JSON text, and the events to try. */
export interface RuleTrial {
  readonly pattern: string;
  readonly events: readonly object[];
}

export interface RuleResult {
  /** The number of wildcard prefixes that one value can match, which EventBridge limits. */
  readonly complexity: number;
  /** Whether the pattern matches each event, in several machines that are built from it. */
  readonly matches: readonly ("always" | "sometimes" | "never")[];
}

/** Returns for each pattern, which is JSON text, whether it matches each event. */
export function matchWithEventRuler(patterns: readonly string[], events: readonly object[]): boolean[][] {
  return evaluateWithEventRuler(patterns.map((pattern) => ({ pattern, events }))).map(({ matches }, row) => {
    if (matches.includes("sometimes")) throw new Error(`the machines for ${patterns[row]} answer differently`);
    return matches.map((answer) => answer === "always");
  });
}

/** Throws if a pattern is invalid. */
export function evaluateWithEventRuler(trials: readonly RuleTrial[]): readonly RuleResult[] {
  const folder = mkdtempSync(join(tmpdir(), "palisade-event-ruler-"));
  try {
    const file = join(folder, "classpath");
    execFileSync("mvn", ["--batch-mode", "--quiet", "dependency:build-classpath", `-Dmdep.outputFile=${file}`], {
      cwd: __dirname,
    });
    const args = ["--class-path", readFileSync(file, "utf8"), join(__dirname, "Match.java")];
    return JSON.parse(execFileSync("java", args, { input: JSON.stringify(trials), encoding: "utf8" }));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
