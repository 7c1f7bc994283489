/** Configures the tests `*.engine.ts`, which run the real Pulumi engine. dev/tools/build.mjs builds its programs. */
const base = require("../../../jest.config.js");

module.exports = {
  ...base,
  rootDir: "../../..",
  roots: ["<rootDir>/test/e2e/engine"],
  testMatch: ["**/*.engine.ts"],
  // Creating, changing and destroying an environment takes minutes on a busy machine, and longer if the engine is
  // killed at each type of resource.
  testTimeout: process.env.PALISADE_KILLS === "types" ? 3 * 3_600_000 : 900_000,
};
