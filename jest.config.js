const { mkdtempSync, rmSync } = require("node:fs");
const { tmpdir } = require("node:os");
const { join } = require("node:path");

const ES_MODULES = "(?:age-encryption|@marcbachmann|@noble|@scure)";

// The folder of test/support/setup/run-cache.ts is created here, because every suite's configuration loads this file.
if (process.env.JEST_RUN_FOLDER === undefined) {
  const folder = mkdtempSync(join(tmpdir(), "palisade-tests-"));
  process.env.JEST_RUN_FOLDER = folder;
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
}

// An AWS client that a test creates without credentials would ask the machine's instance metadata service for them.
process.env.AWS_EC2_METADATA_DISABLED = "true";

/** Types are a gate of their own (tsc --noEmit): swc only strips them. */
module.exports = {
  testEnvironment: "<rootDir>/test/support/secret-scan/environment.ts",
  roots: ["<rootDir>/test"],
  testMatch: ["**/*.test.ts"],
  transform: {
    "^.+\\.ts$": [
      "@swc/jest",
      { jsc: { parser: { syntax: "typescript" }, target: "es2024" }, module: { type: "commonjs" } },
    ],
    // Node requires these modules as they are; jest's own loader does not.
    [`/node_modules/${ES_MODULES}/.+\\.js$`]: [
      "@swc/jest",
      { jsc: { parser: { syntax: "ecmascript" }, target: "es2024" }, module: { type: "commonjs" } },
    ],
  },
  setupFiles: ["<rootDir>/test/support/setup/properties.ts"],
  // The Pulumi SDK serialises functions with the TypeScript compiler and npm's packages; zod has its messages in fifty languages.
  moduleNameMapper: {
    "(^normalize-package-data|/typescript-shim|/locales/index\\.cjs)$": "<rootDir>/test/support/setup/unused-module.ts",
  },
  transformIgnorePatterns: [`/node_modules/(?!${ES_MODULES}/)`],
  // A recorded stack holds megabytes per file.
  workerIdleMemoryLimit: "2GB",
  // A worker with that much memory can need more than Jest's half second to exit on a busy machine.
  workerGracefulExitTimeout: 10_000,
  maxWorkers: 2,
  // A cold cache on a busy machine is no failure: only a test that hangs is.
  testTimeout: 120_000 * (process.env.PALISADE_RUNS ?? 1),
};
