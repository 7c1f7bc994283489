/** The samples and examples fail only known advisory policies, and their costs match docs/reference/cost.md. */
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
const DISK_KEYS = "volume-keys-must-not-follow-from-the-node";
/** The samples are what `init` writes, which has no `talos.imageVerification`. */
const SIGNATURES = "images-must-be-signed-by-somebody-known";

afterAll(() => rmSync(join(PALISADE_ROOT, ".palisade", NAME), { recursive: true, force: true }));

it.each([
  [MINIMAL, [DISK_KEYS], true],
  ["Pulumi.staging.yaml", [SIGNATURES, DISK_KEYS], true],
  ["Pulumi.prod.yaml", [SIGNATURES, DISK_KEYS], true],
  ["examples/production/Pulumi.prod.yaml", [DISK_KEYS], false],
  ["examples/company/Pulumi.prod.yaml", [DISK_KEYS], false],
  ["examples/shop/Pulumi.staging.yaml", [DISK_KEYS], false],
])("%s", async (file, advice, isPriced) => {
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
    rules
      .filter(({ outcome }: PolicySummary) => outcome === "fail")
      .map(({ policy }: PolicySummary) => policy)
      .sort(),
  ).toEqual(advice);
  if (file === MINIMAL) expect(cost.monthly).toBeLessThan(175);
  if (!isPriced) return;
  const row = PAGE.split("\n").find((line) => line.includes(file));
  expect(row).toContain(` ${Math.round(cost.monthly).toLocaleString("en")} |`);
});
