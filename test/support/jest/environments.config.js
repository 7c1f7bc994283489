/** What takes whole environments: each change that a rule must refuse, and generated configurations. `*.environment.ts`. */
const base = require("../../../jest.config.js");

module.exports = {
  ...base,
  rootDir: "../../..",
  testMatch: ["**/*.environment.ts"],
};
