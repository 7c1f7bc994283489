/**
 * Configures the tests `*.package.ts`, which install the package as a team does. `npm run test:package` builds the
 * Pulumi CLI first (dev/tools/build.mjs).
 */
const base = require("../../../jest.config.js");

module.exports = {
  ...base,
  rootDir: "../../..",
  roots: ["<rootDir>/test/e2e/package"],
  testMatch: ["**/*.package.ts"],
  // The files run one at a time, because they share the tarball that the first of them packs.
  maxWorkers: 1,
  // The timeout is long, because an install from Git also installs the package's build tools.
  testTimeout: 1_200_000,
};
