/** `failover` marks the primary as replaced when it takes its DNS records, and an active standby alone only causes warnings. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { addPrimaryReplacement } from "../../cli/commands/failover/replace-primary";
import { warnOfActiveStandbys } from "../../config/read/active-standbys";
import type { StackConfig } from "../../config/schema/schema";
import type { IncidentProcedure } from "../../operations/incidents/procedure";

const folder = mkdtempSync(join(tmpdir(), "palisade-replace-"));
const PRIMARY_FILE = join(folder, "Pulumi.prod.yaml");
const GATEWAY = { exposure: "internet", domain: "apps.example.com", hostedZoneId: "Z1" };
const renderPrimary = (changes: object = {}): string =>
  `config:\n  # A comment\n  palisade:applications: ${JSON.stringify({ ...GATEWAY, ...changes })}\n`;
const PRIMARY =
  "config:\n  # A comment\n  palisade:applications:\n    exposure: internet\n    domain: apps.example.com\n    hostedZoneId: Z1\n";
const PROCEDURE = {
  situation: [],
  steps: ["Deploy", "Write"].map((text) => ({ text, run: async () => {} })),
  afterwards: [],
};
const FIRST = { replacePrimary: true } as const;

function plan(options: object, changes: object = {}, network: object = {}): IncidentProcedure {
  const applications = { ...GATEWAY, ...changes } as StackConfig["applications"];
  const config = { environment: "prod2", standby: { of: "prod", stage: "waiting" }, applications, network } as const;
  return addPrimaryReplacement(PROCEDURE, config, options, folder);
}

const listVerbs = ({ steps }: IncidentProcedure): string => steps.map(({ text }) => text.split(" ")[0]).join(" ");

let printed: string;

beforeEach(() => {
  printed = "";
  jest.spyOn(process.stderr, "write").mockImplementation((text) => {
    printed += String(text);
    return true;
  });
  writeFileSync(join(folder, "Pulumi.yaml"), "name: shop\nruntime: nodejs\n");
  writeFileSync(PRIMARY_FILE, PRIMARY);
});
afterEach(() => jest.restoreAllMocks());
afterAll(() => rmSync(folder, { recursive: true }));

it.each(["", "  palisade:protection:\n    deletionProtection: true\n"])(
  "writes the key once, after the prompt, into a file with %j",
  async (section) => {
    writeFileSync(PRIMARY_FILE, PRIMARY + section);
    const { steps, afterwards } = plan({});
    expect(readFileSync(PRIMARY_FILE, "utf8")).toBe(PRIMARY + section);
    for (const step of steps) await step.run(jest.fn());
    const text = readFileSync(PRIMARY_FILE, "utf8");
    expect(text).toContain(PRIMARY + section);
    expect(printed).toContain("Commit Pulumi.prod.yaml");
    expect(parse(text).config["palisade:protection"].replacedBy).toBe("prod2");
    expect(afterwards).toEqual([expect.stringContaining("Commit"), expect.stringContaining("up prod --refresh")]);
    expect([plan(FIRST), plan({})]).toEqual(Array(2).fill({ ...PROCEDURE, afterwards }));
  },
);

it("marks the primary just before the DNS records, or first with --replace-primary", () => {
  expect(listVerbs(plan({}))).toBe("Deploy Mark Write");
  expect(listVerbs(plan({}, { hostedZoneId: undefined }, { loadBalancers: [{}] }))).toBe("Deploy Mark Write");
  expect(listVerbs(plan(FIRST))).toBe("Mark Deploy Write");
  expect(listVerbs(plan(FIRST, { hostedZoneId: undefined }))).toBe("Mark Deploy Write");
});

it.each([
  ["with --keep-primary", { keepPrimary: true }, {}, {}],
  ["if the standby shares the records", {}, { dnsRecord: "shared" }, {}],
  ["if the primary shares them", {}, {}, { dnsRecord: "shared" }],
  ["if a second gateway shares its own", {}, { secondGateway: { domain: "b.example.com", dnsRecord: "shared" } }, {}],
  ["if the standby writes none", {}, { dnsRecord: "none" }, {}],
  ["without a hosted zone", {}, { hostedZoneId: undefined }, { hostedZoneId: undefined }],
  ["in another hosted zone", {}, { hostedZoneId: "Z2" }, {}],
  ["for another domain", {}, { domain: "copy.example.com" }, {}],
])("only warns %s", (_, options, standby, primary) => {
  writeFileSync(PRIMARY_FILE, renderPrimary(primary));
  const warnings = [expect.stringContaining("--replace-primary")];
  expect(plan(options, standby)).toEqual({ ...PROCEDURE, situation: warnings, afterwards: warnings });
});

it("says nothing if no DNS record is written", () => {
  expect([plan({ dns: false }), plan({ rehearse: true })]).toEqual([PROCEDURE, PROCEDURE]);
});

describe.each([{}, FIRST])("with %j, the failover goes on and warns", (options) => {
  it.each([
    [
      "can't be edited",
      () => writeFileSync(PRIMARY_FILE, `${PRIMARY}  palisade:protection: '{"disposable": false}'\n`),
    ],
    ["isn't YAML", () => writeFileSync(PRIMARY_FILE, "{")],
    // A folder in place of the temporary file also stops root.
    ["can't be written", () => mkdirSync(`${PRIMARY_FILE}.${process.pid}.new`)],
  ])("if the primary's stack file %s", async (_, damage) => {
    damage();
    const { steps, afterwards } = plan(options);
    const reportFailure = jest.fn();
    for (const step of steps) await step.run(reportFailure);
    rmSync(`${PRIMARY_FILE}.${process.pid}.new`, { recursive: true, force: true });
    expect(reportFailure).not.toHaveBeenCalled();
    expect(afterwards[0]).toContain("prod IS NOT MARKED AS REPLACED");
  });
});

it("goes on if the primary isn't in the project", () => {
  rmSync(PRIMARY_FILE);
  expect(plan(FIRST)).toMatchObject({ steps: PROCEDURE.steps, situation: [expect.stringContaining("NO PRIMARY")] });
  expect(plan({})).toEqual(PROCEDURE);
});

it.each([
  ["an active standby", "{ of: prod, stage: active }", undefined, 1],
  ["a waiting standby", "{ of: prod }", undefined, 0],
  ["another environment's standby", "{ of: staging, stage: active }", undefined, 0],
  ["a recorded replacement", "{ of: prod, stage: active }", "prod2", 0],
  ["an undone failover", "{ of: prod, stage: active }\n  palisade:protection: { replacedBy: prod }", undefined, 0],
  ["an invalid stack file", "{", undefined, 0],
])("counts the primary's warnings for %s", (_, standby, replacedBy, count) => {
  writeFileSync(join(folder, "Pulumi.prod2.yaml"), `config:\n  palisade:standby: ${standby}\n`);
  expect(warnOfActiveStandbys({ environment: "prod", replacedBy }, folder)).toHaveLength(count);
});
