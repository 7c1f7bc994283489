/** What needs processes or servers: signals, pipes, full disks, npm's options, TLS. `*.command.ts`; each takes most of a second. */
const base = require("../../../jest.config.js");

module.exports = {
  ...base,
  rootDir: "../../..",
  testMatch: ["**/*.command.ts"],
};
