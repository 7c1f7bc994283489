/** The small environment of docs/reference/cost.md: what people copy passes, and costs what the page says. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Cost } from "../../cli/cost/cost";
import { ROOT } from "../../cli/root";
import { run } from "../cli/command";

const NAME = "test-small";
const PAGE = readFileSync(join(ROOT, "docs", "reference", "cost.md"), "utf8");
const folder = mkdtempSync(join(tmpdir(), "palisade-test-"));

afterAll(() => {
  rmSync(folder, { recursive: true, force: true });
  rmSync(join(ROOT, ".palisade", NAME), { recursive: true, force: true });
});

it("passes every policy, and costs what the page says", async () => {
  const file = join(folder, "small.yaml");
  writeFileSync(file, /```yaml\n(.+?)```/s.exec(PAGE)?.[1] ?? "");
  const { code, stdout, stderr } = await run("preview", NAME, "--config", file, "--json");
  expect([code, stderr]).toEqual([0, ""]);
  const { cost } = JSON.parse(stdout) as { readonly cost: Cost };
  expect(PAGE).toContain(`| the small one below | ${Math.round(cost.monthly)} |`);
  expect(cost.monthly).toBeLessThan(170);
});
