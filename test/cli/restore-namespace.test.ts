import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type RestoreNamespaceOptions,
  runRestoreNamespaceCommand,
} from "../../cli/commands/incidents/restore-namespace";

const folder = mkdtempSync(join(tmpdir(), "palisade-export-"));
const [file, encrypted, out] = [join(folder, "text"), join(folder, "encrypted"), join(folder, "shop.yaml")];

beforeAll(() => {
  writeFileSync(file, "word: hello\n", { mode: 0o600 });
  writeFileSync(encrypted, "age-encryption.org/v1\n");
});
afterAll(() => rmSync(folder, { recursive: true }));

test.each<[RegExp, RestoreNamespaceOptions]>([
  [/--with-rbac.*only for --out/, { withRbac: true }],
  [/--out: cannot be -/, { file, out: "-" }],
  [/already exists/, { file, out: file }],
  [/neither an etcd snapshot/, { file, out }],
  [/is encrypted.*--identity/, { file: encrypted, out }],
  [/has no key that encrypts Secrets/, { file, out, withSecrets: file }],
])("rejects, and writes nothing: %s", async (message, options) => {
  await expect(runRestoreNamespaceCommand("any", "shop", options)).rejects.toThrow(message);
  expect(readdirSync(folder).toSorted()).toEqual(["encrypted", "text"]);
});
