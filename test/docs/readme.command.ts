import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { renderSample } from "../../dev/samples";
import { runCommandInChildProcess } from "../support/cli/command";
import { readBlocks } from "./pages";

it("shows in the README how the preview of staging begins", () => {
  const [shown = ""] = readBlocks("README.md", "text");
  const beginning = shown.replace(/\.\.\.\n$/, "");
  // The checkout's own file has another account once it has been deployed.
  const folder = mkdtempSync(join(tmpdir(), "palisade-readme-"));
  const file = join(folder, "Pulumi.staging.yaml");
  writeFileSync(file, renderSample("staging"));
  const { code, stdout } = runCommandInChildProcess(["preview", "staging", "--config", file]);
  rmSync(folder, { recursive: true });
  expect(beginning).toContain("PASSED staging");
  const asInCheckout = stdout.replace(/from\s+\S+\/(?=Pulumi\.staging\.yaml)/, "from ");
  expect({ code, stdout: asInCheckout.slice(0, beginning.length) }).toEqual({ code: 0, stdout: beginning });
});
