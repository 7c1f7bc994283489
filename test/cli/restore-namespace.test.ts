import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type RestoreNamespaceOptions,
  runRestoreNamespaceCommand,
} from "../../cli/commands/incidents/restore-namespace";

const folder = mkdtempSync(join(tmpdir(), "palisade-export-"));
const [file, encrypted, output] = [join(folder, "text"), join(folder, "encrypted"), join(folder, "shop.yaml")];

beforeAll(() => {
  writeFileSync(file, "word: hello\n", { mode: 0o600 });
  writeFileSync(encrypted, "age-encryption.org/v1\n");
});
afterAll(() => rmSync(folder, { recursive: true }));

test.each<[RegExp, RestoreNamespaceOptions]>([
  [/--identity: is needed.*\n--with-rbac.*only for --output/, { withRbac: true }],
  [/--output: cannot be -/, { file, output: "-" }],
  [/already exists/, { file, output: file }],
  [/neither an etcd snapshot/, { file, output }],
  [/is encrypted.*--identity/, { file: encrypted, output }],
  [/has no key that encrypts Secrets/, { file, output, withSecrets: file }],
])("rejects, and writes nothing: %s", async (message, options) => {
  await expect(runRestoreNamespaceCommand("any", "shop", options)).rejects.toThrow(message);
  expect(readdirSync(folder).toSorted()).toEqual(["encrypted", "text"]);
});
