/**
 * The `policy` command makes sure that the Pulumi engine can load the policy pack. In a Git checkout of Palisade, it
 * compiles the pack. With the installed npm package, which is already compiled, it validates the project's `policy`
 * folder.
 */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { POLICIES } from "../../policy/catalog";
import { findLevelsFileProblems } from "../../policy/levels";
import { formatCliCommand } from "../../policy/spelling";
import { readProjectSuppressions } from "../../policy/suppressions";
import { ExitCode, ExpectedError } from "./exit";
import { PALISADE_ROOT, PROJECT_FOLDER } from "./root";

const PACK_FOLDER = join(PALISADE_ROOT, "policy");
const PACK_TSCONFIG = join(PACK_FOLDER, "tsconfig.json");
const COMPILED_PACK_FOLDER = join(PACK_FOLDER, "dist");
/** The name of the file in the compiled pack that holds the digest of the sources that it was compiled from. */
const DIGEST_FILE_NAME = "sources.sha256";

interface PackOptions {
  readonly silent?: boolean;
  /** Whether the validation accepts expired entries in policy/suppressions.yaml. The `up` command sets this. */
  readonly allowsExpired?: boolean;
}

/**
 * Compiles the policy pack in a Git checkout of Palisade, or else validates the project's pack, and returns the exit
 * code. The validation throws ExpectedError if a file of the pack is missing, or if its suppressions or enforcement
 * levels are invalid.
 */
export function preparePolicyPack({ silent = false, allowsExpired = false }: PackOptions = {}): number {
  if (existsSync(PACK_TSCONFIG)) return compilePolicyPack({ silent });
  const folder = join(PROJECT_FOLDER, "policy");
  const missing = ["PulumiPolicy.yaml", "package.json", "index.js"].filter((name) => !existsSync(join(folder, name)));
  if (missing.length > 0) {
    throw new ExpectedError(
      `policy: ${missing.join(" and ")} ${missing.length === 1 ? "is" : "are"} missing from the policy pack's folder`,
      {
        next: `run \`${formatCliCommand("init")}\` in an empty folder, and copy what is missing from its policy/ folder`,
      },
    );
  }
  const suppressions = readProjectSuppressions(PROJECT_FOLDER, POLICIES, new Date(), allowsExpired ? [] : undefined);
  const problems = [
    ...findLevelsFileProblems(join(folder, "config"), POLICIES),
    ...suppressions.problems.map(({ line, message }) => `policy/suppressions.yaml:${line}: ${message}`),
  ];
  if (problems.length > 0) throw new ExpectedError(problems.join("\n"));
  if (!silent) process.stdout.write("policy/ is ready: pulumi preview --policy-pack policy\n");
  return ExitCode.passed;
}

/**
 * Compiles the policy pack if its sources have changed, and returns the exit code. With `silent`, it prints nothing on
 * success. Throws ExpectedError if compiling fails, in which case tsc has printed why and the last compiled pack is
 * still there.
 */
export function compilePolicyPack({ silent = false }: { readonly silent?: boolean } = {}): number {
  const sources = digestPackSources();
  const stamp = join(COMPILED_PACK_FOLDER, DIGEST_FILE_NAME);
  if (!existsSync(stamp) || readFileSync(stamp, "utf8") !== sources) compile(sources);
  if (!silent) process.stdout.write("policy/dist is compiled: pulumi preview --policy-pack policy\n");
  return ExitCode.passed;
}

function digestPackSources(): string {
  const hash = createHash("sha256");
  const files = readdirSync(PACK_FOLDER, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".ts") && !file.startsWith("dist"))
    .map((file) => join("policy", file));
  for (const file of [...files, "policy/tsconfig.json", "tsconfig.json", "package-lock.json"].sort()) {
    hash.update(`${file}\0`).update(readFileSync(join(PALISADE_ROOT, file)));
  }
  return hash.digest("hex");
}

/**
 * Compiles the pack into a new folder, which then replaces the old folder. The pack isn't compiled in place, because a
 * Pulumi engine may be loading it.
 */
function compile(sources: string): void {
  const workFolder = join(PALISADE_ROOT, ".palisade", `policy-${process.pid}`);
  const fresh = join(workFolder, "fresh");
  const former = join(workFolder, "former");
  mkdirSync(workFolder, { recursive: true });
  try {
    const tsc = join(PALISADE_ROOT, "node_modules", "typescript", "bin", "tsc");
    const { status, signal } = spawnSync(process.execPath, [tsc, "-p", PACK_TSCONFIG, "--outDir", fresh], {
      cwd: PALISADE_ROOT,
      stdio: "inherit",
    });
    if (signal !== null)
      throw new ExpectedError(`tsc was stopped by ${signal} while it compiled the policy pack in policy/`, {
        next: "run it again",
      });
    if (status !== 0)
      throw new ExpectedError("the policy pack in policy/ does not compile", {
        next: "correct what tsc reports and run it again",
      });
    writeFileSync(join(fresh, DIGEST_FILE_NAME), sources);
    if (existsSync(COMPILED_PACK_FOLDER)) renameSync(COMPILED_PACK_FOLDER, former);
    renameSync(fresh, COMPILED_PACK_FOLDER);
  } finally {
    rmSync(workFolder, { recursive: true, force: true });
  }
}
