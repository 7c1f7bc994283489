/** The time limits only catch growth that is worse than linear. */
import { parseStackFile } from "../../config/read/stack-file";
import { readBundle } from "../../pki/bundle-yaml";
import { NOW } from "../pki/bundle-cases";

test("a stack file with a large map is read quickly", () => {
  const text = `config:\n  palisade:tags:\n${Array.from({ length: 50_000 }, (_, index) => `    a${index}: b\n`).join("")}`;
  const start = performance.now();
  expect(() => parseStackFile("f.yaml", "dev", text)).not.toThrow();
  expect(performance.now() - start).toBeLessThan(10_000);
});

test.each([
  ["a great many keys", "a:\n".repeat(100_000)],
  ["deep brackets", "[".repeat(100_000)],
  ["aliases of aliases", `a: &a [b]\n${Array.from({ length: 30 }, (_, i) => `c${i}: &c${i} [*a, *a]\n`).join("")}`],
])("a file that is no secrets bundle is read within seconds: %s", (_, text) => {
  const start = performance.now();
  expect(readBundle(text, NOW)).toMatchObject({ isBundle: false });
  expect(performance.now() - start).toBeLessThan(20_000);
});
