import { existsSync, mkdtempSync, readdirSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ROOT } from "../../../cli/lib/root";
import { done, INIT, run } from "./team";

const team = realpathSync(mkdtempSync(join(tmpdir(), "palisade-package-")));
afterAll(() => rmSync(team, { recursive: true, force: true }));

it("is built when a team installs it from a git URL", () => {
  done(run(team, ["npm", "install", `git+file://${ROOT}`]));
  expect(existsSync(join(team, "node_modules", "palisade", "dist", "operations", "functions.bundle.js"))).toBe(true);
  const installed = readdirSync(join(team, "node_modules", "palisade")).sort();
  expect(installed).toEqual([
    "CHANGELOG.md",
    "CONTRIBUTING.md",
    "LICENSE",
    "README.md",
    "SECURITY.md",
    "dist",
    "docs",
    "examples",
    "package.json",
  ]);
  done(run(team, INIT));
  expect(done(run(team, ["npx", "palisade", "preview", "dev"]))).toContain("PASSED dev");
});
