/** What is left of a lab that didn't end properly. */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { leftovers } from "../../lifecycle/nodes/leftovers";

const onLinux = process.platform === "linux" ? it : it.skip;

onLinux("names the folder and the processes of a lab, and nothing if there is no lab", async () => {
  const folder = mkdtempSync(join(tmpdir(), "palisade-leftovers-"));
  const group = "palisade-lab-test";
  let child: ChildProcess | undefined;
  try {
    child = spawn(process.execPath, ["-e", "console.log(); setTimeout(() => {}, 60_000)", folder]);
    // Linux shows its arguments only once it runs.
    await new Promise((resolve) => child?.stdout?.once("data", resolve));
    expect(leftovers({ folder, group })).toEqual([folder, `the process ${child.pid}`]);
  } finally {
    child?.kill("SIGKILL");
    rmSync(folder, { recursive: true });
  }
  expect(leftovers({ folder: join(folder, "none"), group })).toEqual([]);
});
