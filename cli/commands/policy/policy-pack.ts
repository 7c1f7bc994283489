/**
 * The `policy` command makes sure that the Pulumi engine can load the policy pack. In a checkout of Palisade it
 * compiles the pack, while the installed package has a compiled one.
 */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { RULES } from "../../../policy/catalogue";
import { problemsIn } from "../../../policy/levels";
import { spellCommand } from "../../../policy/spelling";
import { suppressionsIn } from "../../../policy/suppressions";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { PROJECT_FOLDER, ROOT } from "../../lib/root";

const PACK = join(ROOT, "policy");
const PROJECT = join(PACK, "tsconfig.json");
const COMPILED = join(PACK, "dist");
/** The name of the file in the compiled pack that holds the digest of the sources that it was compiled from. */
const STAMP = "sources.sha256";

interface PackOptions {
  readonly silent?: boolean;
  /** Whether expired suppressions are tolerated, as they are during `up`. */
  readonly allowsExpired?: boolean;
}

/**
 * Compiles the policy pack in a checkout of Palisade, or else validates the project's pack, and returns the exit code.
 * Throws ExpectedError if a file of the pack is missing, or if its suppressions or enforcement levels are invalid.
 */
export function preparePolicyPack({ silent = false, allowsExpired = false }: PackOptions = {}): number {
  if (existsSync(PROJECT)) return compilePolicyPack({ silent });
  const folder = join(PROJECT_FOLDER, "policy");
  const missing = ["PulumiPolicy.yaml", "package.json", "index.js"].filter((name) => !existsSync(join(folder, name)));
  if (missing.length > 0) {
    throw new ExpectedError(
      `policy: ${missing.join(" and ")} ${missing.length === 1 ? "is" : "are"} missing; \`${spellCommand("init")}\` creates them in a new project, from which you can copy them`,
    );
  }
  const suppressions = suppressionsIn(PROJECT_FOLDER, RULES, new Date(), allowsExpired ? [] : undefined);
  const problems = [
    ...problemsIn(join(folder, "config"), RULES),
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
  const sources = sourcesDigest();
  const stamp = join(COMPILED, STAMP);
  if (!existsSync(stamp) || readFileSync(stamp, "utf8") !== sources) compile(sources);
  if (!silent) process.stdout.write("policy/dist is compiled: pulumi preview --policy-pack policy\n");
  return ExitCode.passed;
}

function sourcesDigest(): string {
  const hash = createHash("sha256");
  const files = readdirSync(PACK, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".ts") && !file.startsWith("dist"))
    .map((file) => join("policy", file));
  for (const file of [...files, "policy/tsconfig.json", "tsconfig.json", "package-lock.json"].sort()) {
    hash.update(`${file}\0`).update(readFileSync(join(ROOT, file)));
  }
  return hash.digest("hex");
}

/**
 * Compiles the pack into a new folder and then swaps that for the old one, because a Pulumi engine may be loading the
 * old one.
 */
function compile(sources: string): void {
  const beside = join(ROOT, ".palisade", `policy-${process.pid}`);
  const fresh = join(beside, "fresh");
  const former = join(beside, "former");
  mkdirSync(beside, { recursive: true });
  try {
    const tsc = join(ROOT, "node_modules", "typescript", "bin", "tsc");
    const { status, signal } = spawnSync(process.execPath, [tsc, "-p", PROJECT, "--outDir", fresh], {
      cwd: ROOT,
      stdio: "inherit",
    });
    if (signal !== null) throw new ExpectedError(`policy: the compiler was stopped by ${signal}; run it again`);
    if (status !== 0) throw new ExpectedError("policy: does not compile; correct what tsc reports and run it again");
    writeFileSync(join(fresh, STAMP), sources);
    if (existsSync(COMPILED)) renameSync(COMPILED, former);
    renameSync(fresh, COMPILED);
  } finally {
    rmSync(beside, { recursive: true, force: true });
  }
}
