/** The tables in config/talos are Talos' own Go types. `UPDATE_GOLDEN=1 npm run test:talos -- types` writes them. */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ask, CONTRACTS, type Contract } from "./judge";
import { pinnedSource } from "./sources";

/** From the calls that register them, because Talos' JSON schema lacks some. */
function listKinds(contract: Contract): readonly string[] {
  const folder = join(pinnedSource(contract, "github.com/siderolabs/talos/pkg/machinery"), "config/types");
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((name) => /(?<!_test)\.go$/.test(name))
    .flatMap((name) => {
      const source = readFileSync(join(folder, name), "utf8");
      return [...source.matchAll(/\bregistry\.Register\((\w+),/g)].map(
        ([, constant]) => new RegExp(`\\b${constant} += "(\\w+)"`).exec(source)?.[1] ?? `unknown ${constant}`,
      );
    })
    .sort();
}

it.each(CONTRACTS)("the table of Talos %s lists every registered kind with its fields", (contract) => {
  const { table } = ask(contract, { op: "types", kinds: listKinds(contract) });
  const text = `/** Generated from Talos ${contract} by test/e2e/talos/types.judge.ts: do not edit. */\nexport const TABLE: string = \`\n${table}\n\`;\n`;
  const file = join(__dirname, `../../../config/talos/table-${contract.replace(".", "-")}.ts`);
  if (process.env["UPDATE_GOLDEN"] === "1" && process.env["CI"] === undefined) writeFileSync(file, text);
  expect(readFileSync(file, "utf8")).toBe(text);
});
