/** The samples fail no avoidable advisory policy, and their costs match docs/reference/cost.md. */
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { RuleResult } from "../../../cli/evaluate/verdict";
import { ROOT } from "../../../cli/lib/root";
import { run } from "../../support/cli/command";

const NAME = "test-sample";
const MINIMAL = "examples/minimal/Pulumi.dev.yaml";
const PAGE = readFileSync(join(ROOT, "docs", "reference", "cost.md"), "utf8");
/** It needs a custom AMI. */
const UNAVOIDABLE = ["volume-keys-must-not-follow-from-the-node"];

afterAll(() => rmSync(join(ROOT, ".palisade", NAME), { recursive: true, force: true }));

it.each([
  [MINIMAL, 1],
  ["Pulumi.staging.yaml", 10],
  ["Pulumi.prod.yaml", 100],
  ["examples/production/Pulumi.prod.yaml", undefined],
  ["examples/shop/Pulumi.staging.yaml", undefined],
])("%s", async (file, precision) => {
  const { code, stdout, stderr } = await run("preview", NAME, "--config", join(ROOT, file), "--json");
  expect([code, stderr]).toEqual([0, ""]);
  const { cost, rules } = JSON.parse(stdout);
  expect(rules.filter(({ outcome }: RuleResult) => outcome === "fail").map(({ policy }: RuleResult) => policy)).toEqual(
    UNAVOIDABLE,
  );
  if (file === MINIMAL) expect(cost.monthly).toBeLessThan(175);
  if (precision === undefined) return;
  const row = PAGE.split("\n").find((line) => line.includes(file));
  expect(row).toContain(` ${(Math.round(cost.monthly / precision) * precision).toLocaleString("en")} |`);
});
