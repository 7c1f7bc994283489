import { existsSync, mkdtempSync, readdirSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { describeShop, HELM } from "./shop";
import { done, INIT, pack, run } from "./team";

const team = realpathSync(mkdtempSync(join(tmpdir(), "palisade-package-")));
afterAll(() => rmSync(team, { recursive: true, force: true }));

it("is built when a team installs it from a git URL", () => {
  done(run(team, ["npm", "install", `git+file://${PALISADE_ROOT}`]));
  expect(existsSync(join(team, "node_modules", "palisade", "dist", "operations", "functions.bundle.js"))).toBe(true);
  const installed = readdirSync(join(team, "node_modules", "palisade")).sort();
  expect(installed).toEqual([
    "CHANGELOG.md",
    "CONTRIBUTING.md",
    "LICENSE",
    "README.md",
    "SECURITY.md",
    "cli",
    "dist",
    "docs",
    "examples",
    "package.json",
  ]);
  done(run(team, INIT));
  expect(done(run(team, ["npx", "palisade", "preview", "dev"]))).toContain("PASSED dev");
});

describeShop(team, async (line) => {
  const { code, stdout, stderr } = run(team, line.split(" "), HELM);
  return { code, stdout, output: stdout + stderr, text: (stdout + stderr).replaceAll(/\s+/g, " ") };
});

// So up and destroy in five-commands.package.ts hold for both. It needs all changes to be committed.
it("has the same code as the tarball", () => {
  done(run(team, ["tar", "-xf", pack(team)]));
  done(run(team, ["diff", "-rq", "package/dist", "node_modules/palisade/dist"]));
});
