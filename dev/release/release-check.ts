/**
 * The `release-check` command reports everything that keeps this commit from being a release. It tags and publishes
 * nothing.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { ExitCode } from "../../cli/lib/exit";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { generateDocs } from "../docs";
import { findReleaseProblems } from "./problems";
import { findTarballProblems } from "./tarball";
import { findTypeCompatibilityProblems } from "./types";

export interface ReleaseCheckOptions {
  readonly tag?: string;
  readonly suites?: true;
}

const SUITES = [".ci/run", ".ci/long"];

export function checkRelease({ tag, suites }: ReleaseCheckOptions): number {
  const fails = (suite: string): boolean =>
    spawnSync(join(PALISADE_ROOT, suite), ["--resume"], { stdio: "inherit" }).status !== 0;
  const problems = [
    ...findReleaseProblems({ root: PALISADE_ROOT, now: new Date(), tag }),
    ...(generateDocs({ check: true }) === ExitCode.passed
      ? []
      : ["docs: generated pages are outdated; run npm run docs"]),
    ...findTypeCompatibilityProblems(PALISADE_ROOT),
    ...findTarballProblems(PALISADE_ROOT),
    ...(suites ? SUITES.filter(fails).map((suite) => `${suite}: failed; see its output above`) : []),
  ];
  const lines = [
    ...problems,
    problems.length === 0 ? "PASSED" : `FAILED: ${problems.length} to fix`,
    ...(suites ? [] : [`${SUITES.join(" and ")} must pass on this commit too. --suites runs them.`]),
  ];
  process.stdout.write(`${lines.join("\n")}\n`);
  return problems.length === 0 ? ExitCode.passed : ExitCode.failed;
}
