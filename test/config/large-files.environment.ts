/** `npm run bench -- --only inputs` measures how the time grows. */
import { parseStackFile } from "../../config/read/stack-file";
import { parseSecretsBundle } from "../../pki/bundle-yaml";
import { NOW } from "../pki/bundle-cases";

test("a stack file with a large map is read whole", () => {
  const text = `config:\n  palisade:tags:\n${Array.from({ length: 50_000 }, (_, index) => `    a${index}: b\n`).join("")}`;
  const { values } = parseStackFile("f.yaml", "dev", text);
  expect(Object.keys(JSON.parse(values["palisade:tags"] ?? "{}"))).toHaveLength(50_000);
});

test.each([
  ["a great many keys", "a:\n".repeat(100_000)],
  ["deep brackets", "[".repeat(100_000)],
  ["aliases of aliases", `a: &a [b]\n${Array.from({ length: 30 }, (_, i) => `c${i}: &c${i} [*a, *a]\n`).join("")}`],
])("a file that is no secrets bundle is recognized: %s", (_, text) => {
  expect(parseSecretsBundle(text, NOW)).toMatchObject({ isBundle: false });
});
