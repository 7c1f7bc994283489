/**
 * Checks that programs written for 0.9.0 or later still compile. Pulumi checks types, so a program that doesn't
 * compile cannot be deployed.
 */
import { execFileSync } from "node:child_process";
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import ts from "typescript";
import { listExportTypeDifferences } from "./type-differences";

/** The commits of the releases whose programs must keep working. */
const RELEASES = { "0.9.0": "df46ffb8" };
const ENTRY_POINTS = { palisade: "program/deploy.ts", "palisade/components": "program/components.ts" };
/**
 * The file of accepted type differences. Each line is a difference that a released version has introduced, or whose fix
 * the changelog describes.
 */
const ACCEPTED_DIFFERENCES_FILE = "dev/release/accepted-type-differences.txt";

/** Lists the compile errors of earlier releases' programs, and the incompatible changes of exported types. */
export function findTypeCompatibilityProblems(root: string): readonly string[] {
  const folder = mkdtempSync(join(tmpdir(), "palisade-releases-"));
  try {
    symlinkSync(join(root, "node_modules"), join(folder, "node_modules"), "junction");
    const missing = Object.values(RELEASES).filter((commit) => !extractCommit(root, commit, join(folder, commit)));
    if (missing.length > 0) return [`Git: lacks the released commits ${missing.join(", ")}; run git fetch --unshallow`];
    return [...compileReleasedPrograms(root), ...compareWithReleases(root, folder)];
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Extracts the files of a commit into a new folder. Returns false if that fails. */
function extractCommit(root: string, commit: string, target: string): boolean {
  mkdirSync(target);
  try {
    const input = execFileSync("git", ["archive", commit], { cwd: root, maxBuffer: 2 ** 28, stdio: "pipe" });
    execFileSync("tar", ["-x", "-C", target], { input });
    return true;
  } catch {
    return false;
  }
}

function buildCompilerOptions(root: string): ts.CompilerOptions {
  return {
    strict: true,
    module: ts.ModuleKind.NodeNext,
    target: ts.ScriptTarget.ES2022,
    types: ["node"],
    typeRoots: [join(root, "node_modules", "@types")],
    paths: Object.fromEntries(Object.entries(ENTRY_POINTS).map(([name, file]) => [name, [join(root, file)]])),
  };
}

/** Compiles the programs of these releases' projects in one run of the compiler, and returns their errors. */
export function compileReleasedPrograms(root: string): readonly string[] {
  const patterns = Object.values(RELEASES).map((commit) => `test/e2e/released/${commit}*/*.ts.txt`);
  const sources = new Map(
    globSync(patterns, { cwd: root }).map((file) => [
      join(root, file.replace(/\.txt$/, "")),
      // The program of a checkout imports Palisade's folders by their paths from the checkout's root.
      readFileSync(join(root, file), "utf8").replace(/(?<=from ")\.(?=\/\w+\/)/g, "../../../.."),
    ]),
  );
  if (sources.size === 0) return [`${patterns.join(", ")}: matches no file; restore the released projects`];
  const options = buildCompilerOptions(root);
  const program = ts.createProgram(
    [...sources.keys()],
    options,
    Object.assign(ts.createCompilerHost(options), {
      fileExists: (path: string) => sources.has(path) || ts.sys.fileExists(path),
      readFile: (path: string) => sources.get(path) ?? ts.sys.readFile(path),
    }),
  );
  return [...sources.keys()].flatMap((path) =>
    program.getSemanticDiagnostics(program.getSourceFile(path)).map(({ file, start = 0, messageText }) => {
      const line = (file?.getLineAndCharacterOfPosition(start).line ?? 0) + 1;
      return `${relative(root, path)}:${line}: no longer compiles (${ts.flattenDiagnosticMessageText(messageText, " ")}); restore the type`;
    }),
  );
}

function compareWithReleases(root: string, folder: string): readonly string[] {
  const pairs = Object.entries(RELEASES).flatMap(([release, commit]) =>
    Object.values(ENTRY_POINTS).map((file) => ({ release, old: join(folder, commit, file), now: join(root, file) })),
  );
  const program = ts.createProgram(
    pairs.flatMap(({ old, now }) => [old, now]),
    buildCompilerOptions(root),
  );
  const accepted = readFileSync(join(root, ACCEPTED_DIFFERENCES_FILE), "utf8").split(/\r?\n/);
  const differences = pairs
    .flatMap(({ release, old, now }) =>
      listExportTypeDifferences(program, old, now).map((text) => `${release} ${text}`),
    )
    .filter((text) => !accepted.includes(text));
  return differences.map((text) => `types: ${text}; add an optional member instead of changing one`);
}
