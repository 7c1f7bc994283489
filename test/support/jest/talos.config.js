/** What the real programs of Talos and Kubernetes say: `*.talos.ts`. `npm run test:talos` builds them first (dev/tools/build.mjs). */
const base = require("../../../jest.config.js");

module.exports = {
  ...base,
  rootDir: "../../..",
  roots: ["<rootDir>/test/e2e/talos"],
  testMatch: ["**/*.talos.ts"],
};
