/**
 * Configures the tests `*.talos.ts`, which check Palisade's output with the real code of Talos and Kubernetes. `npm run
 * test:talos` builds those programs first (dev/tools/build.mjs).
 */
const base = require("../../../jest.config.js");

module.exports = {
  ...base,
  rootDir: "../../..",
  roots: ["<rootDir>/test/e2e/talos"],
  testMatch: ["**/*.talos.ts"],
};
