/** What the charts of add-ons install, by the real Helm: `*.review.ts`. Needs the archives, which `npm run charts` gets: no part of .ci/run. */
const base = require("../../../jest.config.js");

module.exports = {
  ...base,
  rootDir: "../../..",
  roots: ["<rootDir>/test/e2e/review"],
  testMatch: ["**/*.review.ts"],
};
