import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { getMinorVersion } from "../../config/minor-version";
import { findTalosVersion, TALOS_VERSIONS } from "../../config/schema/talos-versions";
import { MINORS } from "../../config/talos/table";
import { TESTED_MINOR_VERSIONS } from "../../model/change/upgrade-step";
import { compareReleaseVersions } from "../../model/control-plane/cluster-target";
import { VALIDATED_TALOS_VERSIONS } from "../support/model/machine/clusters";

test("the rows are consecutive versions, oldest first", () => {
  const minors = TALOS_VERSIONS.map(({ contract }) => getMinorVersion(contract));
  expect(minors).toEqual(minors.map((_, index) => Math.min(...minors) + index));
});

describe.each(TALOS_VERSIONS)("Talos $contract", (row) => {
  const { release, images, etcd } = row;

  test("has only its own releases, and images of its version of etcd", () => {
    for (const version of [release, ...images.map(({ read }) => read)]) expect(findTalosVersion(version)).toBe(row);
    for (const tags of images) expect(/\d+\.\d+/.exec(tags.etcd)?.[0]).toBe(etcd);
  });

  test("has the images of every release from its first to its newest, oldest first", () => {
    const releases = images.map(({ read }) => read);
    expect(releases).toEqual(releases.toSorted(compareReleaseVersions));
    expect([releases[0], releases.at(-1)]).toEqual([`v${row.contract}.0`, release]);
  });
});

describe.each(TALOS_VERSIONS.filter(({ contract }) => contract !== "1.13"))("Talos $contract", (row) => {
  // A copied row fails here, because it names a release of its predecessor. dev/README.md says what to run.
  test("is accepted because nodes have formed and rebuilt a cluster with it, as the manual records", () => {
    expect(findTalosVersion(row.rebuiltWith ?? "")).toBe(row);
    const page = readFileSync(join(__dirname, "../../docs/reference/versions.md"), "utf8");
    expect(page).toMatch(new RegExp(`^\\| ${row.contract} \\|.*${row.rebuiltWith}\\b.*\`lost-quorum\``, "m"));
  });
});

test("only an untested version, after all others and with their layout, lacks a full validator", () => {
  const tested = TALOS_VERSIONS.filter(({ contract }) =>
    TESTED_MINOR_VERSIONS.talos.includes(getMinorVersion(contract)),
  );
  expect(VALIDATED_TALOS_VERSIONS).toEqual(expect.arrayContaining(tested));
  expect(TALOS_VERSIONS.slice(0, VALIDATED_TALOS_VERSIONS.length)).toEqual(VALIDATED_TALOS_VERSIONS);
  expect(TALOS_VERSIONS.at(-1)?.layout).toBe(VALIDATED_TALOS_VERSIONS.at(-1)?.layout);
});

describe.each(VALIDATED_TALOS_VERSIONS)("Talos $contract", (row) => {
  const { contract } = row;

  test("has a validator in dev/tools that is built from its own code", () => {
    const folder = join(__dirname, `../../dev/tools/talos-${contract}`);
    expect(["go.mod", "go.sum", "main.go"].filter((file) => !existsSync(join(folder, file)))).toEqual([]);
    const pins = readFileSync(join(folder, "go.mod"), "utf8").matchAll(
      /siderolabs\/talos(?:\/pkg\/machinery)? (v\S+)/g,
    );
    expect(new Set([...pins].map(([, version = ""]) => findTalosVersion(version)))).toEqual(new Set([row]));
  });

  test("has the document types that its validator generates", () => {
    expect(MINORS).toContain(contract);
  });
});
