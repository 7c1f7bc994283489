/** A stack file with a region and an instance family that are newer than this release gets through the commands. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ROOT } from "../../cli/lib/root";
import { run } from "../support/cli/command";

const NAME = "test-unknown";
const folder = mkdtempSync(join(tmpdir(), "palisade-names-"));
const file = join(folder, "Pulumi.prod.yaml");
writeFileSync(
  file,
  readFileSync(join(ROOT, "examples/production/Pulumi.prod.yaml"), "utf8")
    .replaceAll("eu-central-1", "nz-northeast-1")
    .replaceAll("eu-west-1", "nz-south-1")
    .replaceAll("m7i.", "m12i."),
);

afterAll(() => {
  for (const path of [folder, join(ROOT, ".palisade", NAME)]) rmSync(path, { recursive: true, force: true });
});

it("passes the preview with warnings, and says which prices it lacks", async () => {
  const { code, stdout, stderr } = await run("preview", NAME, "--config", file);
  const text = (stdout + stderr).replaceAll(/\s+/g, " ");
  for (const expected of [
    "account.region: names a region that this release does not know",
    "account.backupRegions[0]: names a region that this release does not know",
    "controlPlane.instanceType: has a family that this release does not know",
    "prices for nz-northeast-1 are not known",
    "no price for m12i.",
  ])
    expect(text).toContain(expected);
  expect(code).toBe(0);
});
