/** The API reference is complete. `npm run docs -- --check` shows that it is current. */
import { readPage } from "./pages";

const PAGE = readPage("docs/reference/api.md");

it.each(["program/deploy.ts", "program/components.ts", "policy/start.ts"])("has every export of %s", (file) => {
  const exports = readPage(file).matchAll(/^export (?:\{([^}]*)\}|(?:function|interface|class|type) (\w+))/gm);
  const names = [...exports].flatMap(([, list, name = ""]) => list?.match(/\b(?!type\b)\w+/g) ?? [name]);
  expect(names).not.toEqual([]);
  expect(names.filter((name) => !PAGE.includes(`### ${name}\n`) && !PAGE.includes(`takes \`${name}\``))).toEqual([]);
});

it("has a doc comment for every export, argument and output", () => {
  expect(PAGE.match(/^\|.*\| {2}\|$|^### .*\n\n(?:\||`[^`]*\(|#)/gm) ?? []).toEqual([]);
});

it.each(["deploy", "ApplicationNamespace", "PodRole", "Environment", "startPolicyPack"])(
  "has an example of %s",
  (name) => {
    expect(PAGE.split(/^### /m).find((section) => section.startsWith(`${name}\n`))).toMatch(/^```[jt]s$/m);
  },
);
