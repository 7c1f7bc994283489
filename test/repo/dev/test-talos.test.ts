/** `npm run test:talos` without the means to build its programs. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";

it("says in one line that Go is missing, and exits with 2 before Jest starts", () => {
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [join(PALISADE_ROOT, "cli", "start.mjs"), "test:talos"],
    {
      cwd: PALISADE_ROOT,
      env: { ...process.env, PATH: "/nowhere" },
      encoding: "utf8",
    },
  );
  expect({ status, stdout }).toEqual({ status: 2, stdout: "" });
  expect(stderr).toMatch(
    /^dev\/tools\/talos-1\.13: go is not on PATH; install Go \d+\.\d+\.\d+ or newer \(go\.dev\/dl\)\n$/,
  );
});
