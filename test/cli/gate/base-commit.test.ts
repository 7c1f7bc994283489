import { mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { findUntouchedEnvironments } from "../../../cli/review/base-checkout";
import { editsOnlyStackFiles, resolveCommit, resolveMergeBase } from "../../../cli/review/base-commit";
import { commitAll, git } from "../../support/git";

let root: string;
let start: string;
beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), "palisade-git-")));
  git(root, "init");
  for (const name of ["Pulumi.yaml", "Pulumi.dev.yaml", "index.ts", "README.md"]) writeFileSync(join(root, name), "");
  start = commitAll(root);
});
afterEach(() => {
  jest.restoreAllMocks();
  rmSync(root, { recursive: true });
});

it("compares a branch that is behind with its merge base, which a shallow clone must have", async () => {
  const stderr = jest.spyOn(process.stderr, "write").mockReturnValue(true);
  const tip = commitAll(root, "Move main");
  git(root, "switch", "--create", "topic", start);
  commitAll(root);
  expect((await resolveCommit("main", root)).id).toBe(tip);
  expect((await resolveMergeBase("main", root)).id).toBe(start);
  expect(stderr).toHaveBeenCalledWith(expect.stringContaining("HEAD is behind main"));
  await expect(resolveMergeBase("--all", root)).rejects.toThrow(/no such revision.*name a branch/);
  git(root, "clone", "--depth=1", "--no-single-branch", `file://${root}`, "clone");
  for (const revision of ["origin/main", "HEAD^"])
    await expect(resolveMergeBase(revision, join(root, "clone"))).rejects.toThrow(/in this shallow clone.*--unshallow/);
});

it.each([
  [["Pulumi.dev.yaml", "README.md"], true],
  [[], false],
  [["Pulumi.yaml"], false],
  [["Pulumi.dev.yaml", "index.ts"], false],
  [["Pulumi.dev.yaml", "untracked.d.ts"], false],
])("an edit of %j needs no type check: %s", async (names, expected) => {
  for (const name of names) writeFileSync(join(root, name), "edited");
  expect(await editsOnlyStackFiles({ root, id: start })).toBe(expected);
});

describe("untouched environments", () => {
  const STANDBY = "config:\n  palisade:standby: { of: prod }\n";
  const write = (files: Readonly<Record<string, string>>): void => {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(root, name), text);
  };
  const find = async (id: string, ...others: readonly string[]) =>
    (await findUntouchedEnvironments({ root, id }, ["dev", "prod", "spare", ...others], root))?.untouched;
  beforeEach(() => {
    write({ "Pulumi.prod.yaml": "# Has no standby.\n", "Pulumi.spare.yaml": "", "patch.yaml": "" });
    write({ "suppressions.yaml": "" });
    start = commitAll(root);
  });

  it("are those that keep their stack files", async () => {
    write({ "Pulumi.dev.yaml": "edited" });
    expect(await find(start)).toEqual(["prod", "spare"]);
  });

  it.each(["README.md", "suppressions.yaml", "patch.yaml", "Pulumi.yaml", "index.ts", "Pulumi.new.yaml"])(
    "don't exist if %s changes too",
    async (name) => {
      write({ "Pulumi.dev.yaml": "edited", [name]: "edited" });
      expect(await find(start)).toBeUndefined();
    },
  );

  it.each([
    ["another file is edited", STANDBY, { "Pulumi.dev.yaml": "edited" }, []],
    ["the primary is edited", STANDBY, { "Pulumi.prod.yaml": "edited" }, ["dev"]],
    ["the change adds the standby", "", { "Pulumi.spare.yaml": STANDBY }, ["dev"]],
    ["the change ends the standby", STANDBY, { "Pulumi.spare.yaml": "" }, ["dev"]],
  ])("include no standby or primary if %s", async (_, before, edits, expected) => {
    write({ "Pulumi.spare.yaml": before });
    const id = commitAll(root);
    write(edits);
    expect(await find(id)).toEqual(expected);
  });

  it("include no symbolic link to an edited file", async () => {
    symlinkSync("Pulumi.dev.yaml", join(root, "Pulumi.twin.yaml"));
    const id = commitAll(root);
    write({ "Pulumi.dev.yaml": "edited" });
    expect(await find(id, "twin")).toEqual(["prod", "spare"]);
  });

  it("include no symbolic link that gets another target", async () => {
    symlinkSync("Pulumi.dev.yaml", join(root, "Pulumi.twin.yaml"));
    const id = commitAll(root);
    rmSync(join(root, "Pulumi.twin.yaml"));
    symlinkSync("Pulumi.prod.yaml", join(root, "Pulumi.twin.yaml"));
    expect(await find(id, "twin")).toEqual(["dev", "prod", "spare"]);
  });
});
