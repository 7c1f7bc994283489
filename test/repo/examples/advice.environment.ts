/** The samples fail no avoidable advisory policy, and their costs match docs/reference/cost.md. */
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { PolicySummary } from "../../../cli/evaluate/evaluation";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { runCliCommand } from "../../support/cli/command";
import { SUPPORT_DATE_WARNING } from "../../support/setup/support-date";

const NAME = "test-sample";
const MINIMAL = "examples/minimal/Pulumi.dev.yaml";
const PAGE = readFileSync(join(PALISADE_ROOT, "docs", "reference", "cost.md"), "utf8");
/** It needs a custom AMI. */
const UNAVOIDABLE = ["volume-keys-must-not-follow-from-the-node"];

afterAll(() => rmSync(join(PALISADE_ROOT, ".palisade", NAME), { recursive: true, force: true }));

it.each([
  [MINIMAL, 1],
  ["Pulumi.staging.yaml", 10],
  ["Pulumi.prod.yaml", 100],
  ["examples/production/Pulumi.prod.yaml", undefined],
  ["examples/company/Pulumi.prod.yaml", undefined],
  ["examples/shop/Pulumi.staging.yaml", undefined],
])("%s", async (file, precision) => {
  const { code, stdout, stderr } = await runCliCommand(
    "preview",
    NAME,
    "--config",
    join(PALISADE_ROOT, file),
    "--json",
  );
  expect([code, stderr]).toEqual([0, SUPPORT_DATE_WARNING]);
  const { cost, rules } = JSON.parse(stdout);
  expect(
    rules.filter(({ outcome }: PolicySummary) => outcome === "fail").map(({ policy }: PolicySummary) => policy),
  ).toEqual(UNAVOIDABLE);
  if (file === MINIMAL) expect(cost.monthly).toBeLessThan(175);
  if (precision === undefined) return;
  const row = PAGE.split("\n").find((line) => line.includes(file));
  expect(row).toContain(` ${(Math.round(cost.monthly / precision) * precision).toLocaleString("en")} |`);
});
