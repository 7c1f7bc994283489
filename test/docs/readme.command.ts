import { runCommandInChildProcess } from "../support/cli/command";
import { readBlocks } from "./pages";

it("shows in the README how the preview of staging begins", () => {
  const [shown = ""] = readBlocks("README.md", "text");
  const beginning = shown.replace(/\.\.\.\n$/, "");
  const { code, stdout } = runCommandInChildProcess(["preview", "staging"]);
  expect(beginning).toContain("PASSED staging");
  expect({ code, stdout: stdout.slice(0, beginning.length) }).toEqual({ code: 0, stdout: beginning });
});
