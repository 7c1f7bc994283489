/** What the comment leads with, for small stacks. real-changes.environment.ts has whole environments. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { differenceOf, readBaseline } from "../../../cli/gate/baseline";
import { assessImpact } from "../../../cli/gate/impact";
import { describeImpact } from "../../../cli/gate/impact-text";
import { createLocator } from "../../../cli/gate/locations";
import { stabilizeInputs } from "../../../cli/gate/stable-inputs";
import type { StateResource } from "../../../cli/state-view";
import { SIGNATURE_KEY } from "../../../sandbox/deployment";
import { type Inputs, resource } from "../../policy/fixture";
import { one, reportOf } from "./reports";

const folder = mkdtempSync(join(tmpdir(), "palisade-impact-"));
afterAll(() => rmSync(folder, { recursive: true }));

function compare(before: readonly StateResource[], now: readonly StateResource[], title: string): readonly string[] {
  const baseline = readBaseline(JSON.stringify(reportOf(before)), "test");
  if ("wrong" in baseline) throw new Error(baseline.wrong);
  const { sections } = describeImpact(differenceOf(reportOf(now), baseline).impact, String);
  return sections.find((section) => section.title.startsWith(title))?.lines ?? [];
}

const RDS = "aws:rds/instance:Instance";
const database = (inputs: Inputs = {}, options: object = {}) => ({
  ...resource(RDS, "orders", { engine: "postgres", instanceClass: "db.t4g.small", ...inputs }),
  custom: true,
  ...options,
});
const PVC = "kubernetes:core/v1:PersistentVolumeClaim";
const claim = (metadata: Inputs) => resource(PVC, "data", { metadata: { name: "data", ...metadata } });
const BUCKET = "aws:s3/bucket:Bucket";

describe("data", () => {
  const replaced = `orders (${RDS}): replaced, without its data. Changed: storageEncrypted`;

  it.each<[string, StateResource, StateResource | undefined, readonly string[]]>([
    ["a removed database", database(), undefined, [`orders (${RDS}): deleted`]],
    ["a database that gets encrypted", database(), database({ storageEncrypted: true }), [replaced]],
    ["a larger database", database(), database({ instanceClass: "db.m7g.large" }), []],
    ["an ignored change", database(), database({ dbName: "x" }, { ignoreChanges: ["dbName"] }), []],
    ["a retained database", database({}, { retainOnDelete: true }), undefined, []],
    [
      "a protected database",
      database({}, { protect: true }),
      undefined,
      [`orders (${RDS}): deleted. It is protected, so the deployment will fail`],
    ],
    ["a renamed bucket", resource(BUCKET, "old"), resource(BUCKET, "new"), [`old (${BUCKET}): deleted`]],
    ["a new label of a PVC", claim({}), claim({ labels: { a: "b" } }), []],
    [
      "a PVC in another namespace",
      claim({}),
      claim({ namespace: "shop" }),
      [`data (${PVC}): replaced, without its data. Changed: metadata.namespace`],
    ],
    ["a resource without data", one("a"), undefined, []],
  ])("%s", (_, before, now, lines) => {
    expect(compare([before], now === undefined ? [] : [now], "Data")).toEqual(lines);
  });

  it("stays if an alias renames its resource or the parent, unless that is replaced too", () => {
    const renamed = { urn: database().urn.replace("orders", "sales"), aliases: [database().urn] };
    expect(compare([database()], [database({}, renamed)], "Data")).toEqual([]);
    expect(compare([database()], [database({ storageEncrypted: true }, renamed)], "Data")).toHaveLength(1);
    const family = (name: string, aliases: readonly string[]) => {
      const parent = { ...resource("shop:index:Store", name), aliases };
      return [parent, { ...resource(`shop:index:Store$${BUCKET}`, `${name}-files`), type: BUCKET, parent: parent.urn }];
    };
    const before = family("old", []);
    expect(compare(before, family("new", [before[0]?.urn ?? ""]), "Data")).toEqual([]);
    expect(compare(before, family("new", []), "Data")).toEqual([`old-files (${BUCKET}): deleted`]);
  });
});

it("never calls the cost unchanged if the change adds something without a price", () => {
  expect(compare([], [database()], "Cost")).toEqual(["not in the estimate: orders"]);
  expect(compare([database()], [database()], "Cost")).toEqual([]);
});

it.each([
  [
    { ami: "ami-2" },
    "the only control plane node cannot be replaced, so the deployment will be rejected. Changed: AMI",
  ],
  [{ instanceType: "t3.large" }, "restarted. Changed: instance type"],
])("a single control plane node with %j", (change, what) => {
  const type = "aws:ec2/instance:Instance";
  const node = (inputs: Inputs) => ({
    ...resource(`palisade:index:Environment$palisade:aws:ControlPlane$${type}`, "control-plane-a", inputs),
    type,
  });
  const inputs = { ami: "ami-1", instanceType: "t3.medium" };
  expect(compare([node(inputs)], [node({ ...inputs, ...change })], "Nodes")).toEqual([`control-plane-a: ${what}`]);
});

it.each([
  ["tcp 80-90 for 10.0.0.0/16", false],
  ["tcp 80 for 10.0.1.0/24", false],
  ["tcp 80-444 for 10.0.0.0/16", true],
  ["tcp 80-443 for 10.0.0.0/8", true],
  ["tcp 8443 for 203.0.113.0/24", false],
  ["udp 80 for 10.0.0.0/16", true],
])("in place of tcp 80-443 for 10.0.0.0/16, %s opens a port: %s", (flow, isOpened) => {
  const flows = { added: [`a to b: ${flow}`], removed: ["a to b: tcp 80-443 for 10.0.0.0/16"] };
  const before = { resources: {}, flows: [...flows.removed, "a to internet: tcp 8443 for 0.0.0.0/0"] };
  const resources = { added: [], changed: [], removed: [], properties: {} };
  const { opened } = assessImpact({ resources: {} }, before, { resources, flows });
  expect(opened).toEqual(isOpened ? flows.added : []);
});

it("compares an asset by its content, wherever it is", () => {
  const archive = (name: string, code: string) => {
    mkdirSync(join(folder, name, "lib"), { recursive: true });
    writeFileSync(join(folder, name, "lib", "index.js"), code);
    return stabilizeInputs({ code: { [SIGNATURE_KEY]: "0def7320c3a5731c473e5ecbe6d01bc7", path: join(folder, name) } });
  };
  expect(archive("head", "1")).toEqual(archive("base", "1"));
  expect(archive("head", "1")).not.toEqual(archive("head", "2"));
});

it("locates findings in the stack file or the program, from the repository's root", () => {
  const project = join(folder, "infra");
  for (const made of [join(folder, ".git"), project]) mkdirSync(made);
  writeFileSync(join(project, "Pulumi.test.yaml"), "\uFEFFconfig:\r\n  palisade:logs:\r\n    retentionDays: 1\r\n");
  const locate = (made: StateResource, remediation: string) =>
    reportOf([made]).findings.map((finding) => createLocator("test", project)({ ...finding, remediation }));
  const at = (file: string) => one("a", { fail: "x" }, { sourcePosition: `project:///${file}#7,1` });
  const ours = { ...at("index.ts"), urn: "urn:pulumi:test::palisade::palisade:index:Environment$test:a/b:C::a" };
  expect(locate(ours, "Set logs.retentionDays to 365.")).toEqual([{ file: "infra/Pulumi.test.yaml", line: 3 }]);
  expect(locate(ours, "Set logs.alarmEmails.")).toEqual([{ file: "infra/Pulumi.test.yaml", line: 2 }]);
  expect(locate(ours, "Fix it.")).toEqual([{ file: "infra/Pulumi.test.yaml", line: 1 }]);
  expect(locate(at("shop.ts"), "Fix it.")).toEqual([{ file: "infra/shop.ts", line: 7 }]);
  for (const library of ["node_modules/palisade/a.js", "../node_modules/palisade/a.js"]) {
    expect(locate(at(library), "Fix it.")).toEqual([{ file: "infra/index.ts", line: 1 }]);
  }
});
