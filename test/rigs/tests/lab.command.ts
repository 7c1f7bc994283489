/** `npm run lab`: what it refuses before it starts anything. npm run test:lab checks the lab itself. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stagingPlan } from "../../e2e/lab/staging";
import { runCliCommand } from "../../support/cli/command";
import { locateReleasedSample } from "../../support/stack/released-samples";
import { Lab } from "../lab/lab";
import { plannedNetwork } from "../lab/planned-cluster";
import { KUBERNETES, TALOS } from "../lab/programs";
import { loadLabEnvironment } from "../lab/versions";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "palisade-lab-test-"));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

it("a release that the lab does not have is rejected, and the message names the lab's release", async () => {
  const file = join(folder, "Pulumi.staging.yaml");
  const text = readFileSync(locateReleasedSample("staging"), "utf8");
  const changed = text.replace(/(kubernetes:\n\s+version: )"[\d.]+"/, '$1"1.35.0"');
  expect(changed).not.toBe(text);
  writeFileSync(file, changed);
  const { code, stdout, stderr } = await runCliCommand("lab", "staging", "--config", file);
  expect({ code, stdout }).toEqual({ code: 2, stdout: "" });
  expect(stderr).toMatch(
    /^the lab has Talos v1\.\d+\.\d+ or v1\.\d+\.\d+ and Kubernetes v1\.\d+\.\d+ or v1\.\d+\.\d+, got v1\.\d+\.\d+ and v1\.35\.0; /,
  );
});

it.each(["staging", "prod"])("the sample %s gets the releases that the lab is built from", (environment) => {
  const { versions } = loadLabEnvironment({ environment }).plan;
  expect(versions).toMatchObject({ talos: TALOS, kubernetes: KUBERNETES.slice(1) });
});

it("a lab with real add-ons doesn't start without the opt-in", async () => {
  delete process.env["PALISADE_LAB_PRIVILEGED"];
  const started = Lab.start("no-opt-in", plannedNetwork(stagingPlan(1)), { realAddOns: true });
  await expect(started).rejects.toThrow(/root on this machine.* set PALISADE_LAB_PRIVILEGED=1/);
});

it.each([
  [["none"], "Pulumi.none.yaml"],
  [["staging", "prod"], "too many arguments"],
  [["console"], "missing required argument 'node'"],
  [["kubectl"], "missing required argument 'words'"],
])("%j is rejected", async (args, part) => {
  const { code, stdout, stderr } = await runCliCommand("lab", ...args);
  expect({ code, stdout }).toEqual({ code: 2, stdout: "" });
  expect(stderr).toContain(part);
  expect(stderr).not.toMatch(/\n\s+at /);
});
