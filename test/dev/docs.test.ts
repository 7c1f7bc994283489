import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../../cli/root";
import { generate } from "../../dev/config-docs";
import { run } from "../cli/command";

it("the checked-in docs/reference/configuration.md matches the schema", () => {
  expect(readFileSync(join(ROOT, "docs", "reference", "configuration.md"), "utf8")).toBe(generate());
});

it("npm run docs -- --check passes if every page is up to date", async () => {
  expect(await run("docs", "--check")).toEqual({ code: 0, stdout: "", stderr: "" });
});
