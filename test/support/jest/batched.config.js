/** Configures `npm test` without arguments. It runs the tests of jest.config.js, most of them in batches (batch.js). */
const base = require("../../../jest.config.js");
const { BATCHES, listBatch } = require("./batch");

module.exports = {
  ...base,
  rootDir: "../../..",
  testMatch: [...base.testMatch, ...BATCHES.map((name) => `**/batches/${name}.js`)],
  testPathIgnorePatterns: BATCHES.flatMap(listBatch).map((file) => `/test/${file.replaceAll(".", "\\.")}$`),
};
