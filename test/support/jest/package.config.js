/** What a team has that installs the package: `*.package.ts`. `npm run test:package` builds the Pulumi CLI first (dev/tools/build.mjs). */
const base = require("../../../jest.config.js");

module.exports = {
  ...base,
  rootDir: "../../..",
  roots: ["<rootDir>/test/e2e/package"],
  testMatch: ["**/*.package.ts"],
  // Packing writes dist/.
  maxWorkers: 1,
  // An install from git installs what the package is built with, too.
  testTimeout: 1_200_000,
};
