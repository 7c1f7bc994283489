import { execFileSync } from "node:child_process";
import { ROOT } from "../../../cli/lib/root";

const PROGRAM = `
require("./cli/offline/lazy-sdk").deferFunctionSerialization();
const { runtime } = require("@pulumi/pulumi");
const loaded = Object.keys(require.cache).filter((file) => /typescript-shim|arborist/.test(file));
const captured = 4711;
runtime.serializeFunction(() => captured).then(({ text }) => console.log(JSON.stringify({ loaded, text })));
`;

test("the SDK starts without TypeScript and npm, and still serializes a function", () => {
  const printed = execFileSync(process.execPath, ["-r", "./cli/loader.cjs", "-e", PROGRAM], { cwd: ROOT });
  expect(JSON.parse(String(printed))).toEqual({ loaded: [], text: expect.stringContaining("4711") });
});
