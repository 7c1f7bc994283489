/**
 * Checks a program with TypeScript's native compiler, which reads the SDKs' declarations several times as fast as the
 * compiler that Pulumi uses.
 *
 * Palisade depends only on the packages with the binary. The package `typescript` 7 would compete for the name `tsc` in
 * the project, even under an alias.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, isAbsolute, join } from "node:path";
import { tryOrUndefined } from "../../../pki/attempt";
import { type CompilerSettings, listImportedSources } from "./settings";

/**
 * The two versions that have the same defaults, syntax and standard library. In another pair, the native compiler would
 * accept what Pulumi's rejects: 7.1, for example, declares functions that 6.0 doesn't know.
 */
const MATCHING_VERSIONS = { pulumi: "6.0.", native: "7.0." };
/** The options that the native compiler doesn't get, because it accepts no further program without them. */
const OMITTED_OPTIONS = ["configFilePath", "jsx", "newLine", "outDir", "plugins", "pretty", "rootDir"];
/** Go collects garbage only near this limit, which halves the CPU time, because nearly all data stays in use. */
const GO_SETTINGS = { GOGC: "off", GOMEMLIMIT: "1GiB" };

/**
 * Returns the paths of the files that the compiler has read, if the program has no error. Returns undefined if Pulumi's
 * compiler must decide: after any error or failure, and for versions, options and platforms that are not supported.
 *
 * @param folder The folder of the tsconfig, from which the option `types` is resolved.
 */
export function checkWithNativeCompiler(settings: CompilerSettings, folder: string): readonly string[] | undefined {
  const { ts, entries, ambient } = settings;
  if (entries.length === 0 || !ts.version.startsWith(MATCHING_VERSIONS.pulumi)) return undefined;
  // The two compilers infer different types from JavaScript files (CHANGES.md of microsoft/typescript-go).
  if (settings.options.allowJs || settings.options.checkJs) return undefined;
  const binary = tryOrUndefined(findNativeCompiler);
  const options = formatOptions(settings);
  if (binary === undefined || options === undefined) return undefined;
  // Each file of the program is named, because the compiler doesn't follow `require` calls.
  const sources = new Set(entries);
  for (const path of sources)
    for (const target of listImportedSources(settings, path, ts.sys.readFile(path) ?? "")) sources.add(target);
  const roots = [...sources, ...ambient];
  if (hasOptionOrSyntaxErrors(settings, roots)) return undefined;
  return tryOrUndefined(() => runCompiler(binary, [...roots, ...options], folder));
}

/** Returns the path of the native compiler. Throws if this platform has none. */
export function findNativeCompiler(): string | undefined {
  const manifest = require.resolve(`@typescript/typescript-${process.platform}-${process.arch}/package.json`);
  const { version }: { readonly version: string } = require(manifest);
  return version.startsWith(MATCHING_VERSIONS.native) ? join(dirname(manifest), "lib", "tsc") : undefined;
}

/**
 * Returns the compiler options as arguments. Returns undefined unless all are switches, lists or known enums, so also
 * for `paths`, which no argument can set, and for `ignoreDeprecations`, which allows what TypeScript 7 has removed.
 */
function formatOptions({ ts, options }: CompilerSettings): readonly string[] | undefined {
  const enums: Readonly<Record<string, object>> = {
    module: ts.ModuleKind,
    moduleDetection: ts.ModuleDetectionKind,
    moduleResolution: ts.ModuleResolutionKind,
    target: ts.ScriptTarget,
  };
  const formatValue = (name: string, value: unknown): string | undefined => {
    if (typeof value === "boolean") return String(value);
    if (!Array.isArray(value)) return Object.entries(enums[name] ?? {}).find(([, number]) => number === value)?.[0];
    return (name === "lib" ? value.map((file) => file.replace(/^lib\.|\.d\.ts$/g, "")) : value).join() || undefined;
  };
  // An empty list can't be an argument. For `types`, it is the default.
  const args = Object.entries({ ...options, types: options.types?.length ? options.types : undefined })
    .filter(([name, value]) => value !== undefined && !OMITTED_OPTIONS.includes(name))
    .flatMap(([name, value]) => [`--${name}`, formatValue(name, value)]);
  return args.every((arg) => arg !== undefined) ? args : undefined;
}

/** Asks Pulumi's compiler for the errors that it finds without reading any library, which takes milliseconds. */
function hasOptionOrSyntaxErrors(settings: CompilerSettings, roots: readonly string[]): boolean {
  const { ts, options, ignoredCodes, reportsOptionErrors } = settings;
  const program = ts.createProgram(roots, { ...options, noResolve: true, lib: [], types: [] });
  const diagnostics = [
    ...(reportsOptionErrors ? program.getOptionsDiagnostics() : []),
    ...program.getSyntacticDiagnostics(),
  ];
  return diagnostics.some(({ code }) => !ignoredCodes.includes(code));
}

function runCompiler(binary: string, args: readonly string[], cwd: string): readonly string[] | undefined {
  // JavaScript is emitted because `--noEmit` hides some errors, such as a variable with the name `exports`.
  const out = mkdtempSync(join(tmpdir(), "palisade-types-"));
  try {
    // ts-node checks no declaration file. One thread takes the least CPU time from the program, which runs meanwhile.
    const fixed = ["--ignoreConfig", "--outDir", out, "--skipLibCheck", "--singleThreaded", "--listFiles"];
    const env = { ...process.env, ...GO_SETTINGS };
    const { status, stdout } = spawnSync(binary, [...args, ...fixed], {
      cwd,
      env,
      encoding: "utf8",
      maxBuffer: 2 ** 26,
    });
    return status === 0 ? stdout.split("\n").filter(isAbsolute) : undefined;
  } finally {
    rmSync(out, { recursive: true, force: true });
  }
}
