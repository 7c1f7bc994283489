/**
 * Configures the tests `*.providers.ts`, which run the program and the policy pack on the real engine with real
 * providers.
 */
const base = require("../../../jest.config.js");

module.exports = {
  ...base,
  rootDir: "../../..",
  roots: ["<rootDir>/test/e2e/providers", "<rootDir>/test/iam"],
  testMatch: ["**/*.providers.ts"],
  globalSetup: "<rootDir>/test/e2e/providers/setup.ts",
  testTimeout: 1_800_000,
};
