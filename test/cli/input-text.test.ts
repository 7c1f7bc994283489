import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readFileOrStandardInput } from "../../cli/lib/input-text";

const folder = mkdtempSync(join(tmpdir(), "palisade-input-"));
afterAll(() => rmSync(folder, { recursive: true }));

it.each(["utf8", "utf16le"] as const)("reads %s with a byte order mark", (encoding) => {
  writeFileSync(join(folder, encoding), '\uFEFF{"name":"é"}', encoding);
  expect(readFileOrStandardInput(join(folder, encoding), "")).toBe('{"name":"é"}');
});
