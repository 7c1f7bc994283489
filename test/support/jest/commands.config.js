/**
 * Configures the tests `*.command.ts`, which need processes or servers: signals, pipes, full disks, npm's options and
 * TLS. Each takes most of a second.
 */
const base = require("../../../jest.config.js");

module.exports = {
  ...base,
  rootDir: "../../..",
  testMatch: ["**/*.command.ts"],
};
