/**
 * Configures the tests `*.environment.ts`, which need entire environments: the changes that policies must reject, and
 * generated configurations.
 */
const base = require("../../../jest.config.js");

module.exports = {
  ...base,
  rootDir: "../../..",
  testMatch: ["**/*.environment.ts"],
};
