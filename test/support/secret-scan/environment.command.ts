/** Runs Jest on small test files, each of which leaks a secret in a different way. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const ROOT = join(__dirname, "../../..");

/** Source code that builds the secrets when a test file runs, so that this file contains none. */
const SECRETS_SOURCE = `
const { randomBytes } = require("node:crypto");
const key = "-----BEGIN EC PRIVATE" + " KEY-----";
const token = randomBytes(3).toString("hex") + "." + "0" + randomBytes(8).toString("hex").slice(1);
const secretbox = randomBytes(32).toString("base64");
`;

const LEAK_CASES: Readonly<Record<string, readonly [body: string, message: string]>> = {
  "prints a key": ['test("a", () => console.log(key))', "the test printed a private key"],
  "prints a token": ['test("a", () => console.error("token: %s", token))', "the test printed a token"],
  "writes a key of 32 bytes": [
    'test("a", () => void process.stdout.write("key: " + secretbox + "\\n"))',
    "the test printed a key of 32 bytes",
  ],
  "fails with a token": [
    'test("a", () => expect({ token }).toEqual({ token: "other" }))',
    "the test failed with a message that holds a token: it is not shown",
  ],
  "throws a cause with a key": [
    'test("a", () => { throw new Error("no", { cause: new Error(key) }) })',
    "the test failed with a message that holds a private key: it is not shown",
  ],
  "fails in a hook": [
    'beforeAll(() => { throw new Error(secretbox) }); test("a", () => undefined)',
    "the test failed with a message that holds a key of 32 bytes: it is not shown",
  ],
  "has a token for a name": ["test(token, () => undefined)", "a test or a group of them has a token in its name"],
  "groups by a key": [
    'describe(key, () => test("a", () => undefined))',
    "a test or a group of them has a private key in its name",
  ],
  "prints after its tests": [
    'test("a", () => undefined); afterAll(() => console.log(token))',
    "between its tests or after them, the file printed a token",
  ],
};

/** The body of a test file that leaks nothing. */
const CLEAN_BODY = 'test("a", () => { console.log("abcdef.0123456789abcdef"); expect(key).not.toBe(token) })';
/** The cases in which the secret is in an error or a name, and the test itself prints nothing. */
const SILENT_CASES = ["fails with a token", "throws a cause with a key", "fails in a hook", "has a token for a name"];

interface JestRunResult {
  /** Everything that Jest prints. */
  readonly text: string;
  readonly files: readonly { readonly status: string; readonly message: string }[];
}

/** Runs Jest once on files with these bodies, and returns the files' results in the same order. */
function runJest(bodies: readonly string[]): JestRunResult {
  const folder = mkdtempSync(join(tmpdir(), "palisade-secret-scan-"));
  try {
    for (const [index, body] of bodies.entries())
      writeFileSync(join(folder, `${index}.test.js`), `${SECRETS_SOURCE}${body};\n`);
    const config = {
      rootDir: ROOT,
      roots: [folder],
      testEnvironment: join(__dirname, "environment.ts"),
      transform: { "^.+\\.ts$": "@swc/jest" },
    };
    const jest = join(ROOT, "node_modules/jest/bin/jest.js");
    const results = join(folder, "results.json");
    const args = ["--config", JSON.stringify(config), "--runInBand", "--json", "--outputFile", results];
    const { stdout, stderr } = spawnSync(process.execPath, [jest, ...args], { encoding: "utf8", cwd: ROOT });
    const { testResults } = JSON.parse(readFileSync(results, "utf8")) as {
      readonly testResults: readonly { readonly name: string; readonly status: string; readonly message: string }[];
    };
    return {
      text: `${stdout}${stderr}`,
      files: testResults.toSorted((one, other) => (one.name < other.name ? -1 : 1)),
    };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

it("a file that gives a secret away fails, and one that does not passes", () => {
  const cases = Object.entries(LEAK_CASES);
  const { files } = runJest([...cases.map(([, [body]]) => body), CLEAN_BODY]);
  expect(files.map(({ status }) => status)).toEqual([...cases.map(() => "failed"), "passed"]);
  const unreported = cases.filter(([, [, message]], index) => files[index]?.message.includes(message) !== true);
  expect(unreported.map(([caseName]) => caseName)).toEqual([]);
});

it("what a test fails with or is called is not printed by Jest either", () => {
  const { text, files } = runJest(SILENT_CASES.map((caseName) => LEAK_CASES[caseName]?.[0] ?? ""));
  expect(files.map(({ status }) => status)).toEqual(SILENT_CASES.map(() => "failed"));
  expect(/[a-z0-9]{6}\.0[a-f0-9]{15}|PRIVATE KEY|[A-Za-z0-9+/]{43}=/.test(text)).toBe(false);
});
