/** What dev/README.md and Dependabot's configuration name exists, and they leave nothing out. */
import { execFileSync } from "node:child_process";
import { globSync } from "node:fs";
import { dirname } from "node:path";
import { parse } from "yaml";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { REFRESHABLE_TABLE_FILES } from "../../../dev/refresh/tables";
import { readPage } from "../../docs/pages";

const PAGE = readPage("dev/README.md");

it("names files that exist", () => {
  const paths = PAGE.match(/(?<=`)(?:[\w.][\w.*-]*\/[\w./*-]*|[\w.*-]+\.(?:json|yaml|md))(?=`)/g) ?? [];
  expect(paths.length).toBeGreaterThan(30);
  expect(paths.filter((path) => globSync(path, { cwd: PALISADE_ROOT }).length === 0)).toEqual([]);
});

it("names every table of the refresh script with its file, and no other", () => {
  const rows = PAGE.split("\n").filter((line) => line.startsWith("|") && line.includes("npm run refresh -- "));
  expect(rows).toHaveLength(Object.keys(REFRESHABLE_TABLE_FILES).length);
  for (const [table, file] of Object.entries(REFRESHABLE_TABLE_FILES)) {
    expect(rows.find((row) => row.includes(`refresh -- ${table}\``))).toContain(`\`${file}\``);
  }
});

it("denies the install script of every dependency that has one", () => {
  const { packages } = JSON.parse(readPage("package-lock.json")) as {
    readonly packages: Readonly<Record<string, { readonly hasInstallScript?: true }>>;
  };
  const names = Object.entries(packages).flatMap(([path, { hasInstallScript }]) =>
    path !== "" && hasInstallScript ? path.replace(/.*node_modules\//, "") : [],
  );
  expect(JSON.parse(readPage("package.json")).allowScripts).toEqual(
    Object.fromEntries(names.map((name) => [name, false])),
  );
});

describe("Dependabot", () => {
  const { updates } = parse(readPage(".github/dependabot.yml")) as {
    readonly updates: readonly {
      readonly "package-ecosystem": string;
      readonly directory?: string;
      readonly directories?: readonly string[];
      readonly ignore?: readonly object[];
    }[];
  };
  const listFolders = (...patterns: readonly string[]): readonly string[] => {
    const files = execFileSync("git", ["ls-files", ...patterns], { cwd: PALISADE_ROOT, encoding: "utf8" })
      .trim()
      .split("\n");
    return [...new Set(files.map((file) => dirname(`/${file}`).replace(".github/workflows", "")))].toSorted();
  };

  it.each([
    ["npm", listFolders("*package-lock.json")],
    // A module without go.sum has no requirements.
    ["gomod", listFolders("*/go.sum")],
    ["pip", listFolders("*/requirements.txt")],
    ["github-actions", listFolders("*/workflows/*.yml", ":!test/e2e/released")],
  ])("covers every folder for %s once", (ecosystem, folders) => {
    const entries = updates.filter((entry) => entry["package-ecosystem"] === ecosystem);
    expect(entries.flatMap(({ directory, directories }) => directories ?? directory).toSorted()).toEqual(folders);
  });

  it("gives only patches to a module that has a minor version in its name", () => {
    const pinned = updates.filter(({ directories = [] }) => directories.some((folder) => /-\d+\.\d+$/.test(folder)));
    const types = ["version-update:semver-major", "version-update:semver-minor"];
    expect(pinned.map(({ ignore }) => ignore)).toEqual([[{ "dependency-name": "*", "update-types": types }]]);
  });
});
