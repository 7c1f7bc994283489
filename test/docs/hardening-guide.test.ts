/** The components and policies that the page of the hardening guide names exist. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { POLICIES } from "../../policy/catalog";
import { readPage } from "./pages";

const ROWS = readPage("docs/design/hardening-guide.md")
  .split("\n\n")
  .filter((block) => block.startsWith("| Section |"))
  .flatMap((table) => table.split("\n").slice(2))
  .map((row) => {
    const [, section = "", components = "", policies = ""] = row.split("|").map((cell) => cell.trim());
    return { section, components, policies };
  });

const COMPONENTS = readdirSync(join(PALISADE_ROOT, "components"), { recursive: true, encoding: "utf8" })
  .filter((name) => name.endsWith(".ts"))
  .flatMap((name) => readPage(`components/${name}`).match(/(?<=^export class )\w+(?= extends Component\b)/gm) ?? []);

it("has a row for each of the guide's 27 sections", () => {
  expect(new Set(ROWS.map(({ section }) => section)).size).toBe(27);
});

describe.each(ROWS)("$section", ({ components, policies }) => {
  it("names components that exist, or says that it has none", () => {
    const names = components.match(/(?<=`)[A-Z]\w+(?=`)/g) ?? [];
    expect(names.filter((name) => !COMPONENTS.includes(name))).toEqual([]);
    expect(components).toMatch(/^None|`[A-Z]/);
  });

  it("names policies that exist, or says that it has none or all", () => {
    const names = policies.match(/(?<=`)[\w-]+(?=`)/g) ?? [];
    expect(names.filter((name) => !POLICIES.some((policy) => policy.name === name))).toEqual([]);
    expect(policies).toMatch(/^(?:None|\[All|`)/);
  });
});
