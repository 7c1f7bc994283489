import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { addMissingInstanceFamilies, addMissingRegions, listSdkRegions } from "../../../dev/refresh/aws-names";
import { refreshKubernetesReleases } from "../../../dev/refresh/kubernetes";
import { refreshPrices } from "../../../dev/refresh/prices";
import { REFRESHABLE_TABLE_FILES, type RefreshableTableName } from "../../../dev/refresh/tables";

const read = (table: RefreshableTableName): string =>
  readFileSync(join(PALISADE_ROOT, REFRESHABLE_TABLE_FILES[table]), "utf8");

let respond: (path: string) => string | undefined;
let origin: string;
const server = createServer((request, response) => {
  const body = respond(request.url ?? "");
  response.writeHead(body === undefined ? 404 : 200, { connection: "close" }).end(body);
});
beforeAll(async () => {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => new Promise((resolve) => server.close(resolve)));

it("adds only the families that Talos can run on, once", () => {
  const types = ["m12i.large", "m12i.xlarge", "m7i.large", "m4.large", "mac-m9.metal"];
  const { text, notes } = addMissingInstanceFamilies(read("families"), types);
  expect(notes).toEqual([expect.stringContaining("Added m12i.")]);
  expect(text).toMatch(/\sm12i\s+m5\s/);
  expect(addMissingInstanceFamilies(text, types)).toEqual({ text, notes: [] });
});

it("adds only the regions of supported partitions, once", () => {
  const regions = ["nz-north-1", "eu-west-1", "cn-north-1", "eusc-de-east-1", "us-isob-east-1"];
  const { text, notes } = addMissingRegions(read("regions"), regions);
  expect(notes).toEqual([expect.stringContaining("describe-availability-zones --region nz-north-1")]);
  expect(text).toBe(read("regions").replace('  "sa-east-1"', '  "nz-north-1": "abc",\n  "sa-east-1"'));
  expect(addMissingRegions(text, regions).text).toBe(text);
  expect(listSdkRegions()).toContain("eu-central-1");
});

describe("kubernetes", () => {
  const SCHEDULE = `schedules:
- { release: 1.90, endOfLifeDate: 2044-06-28 }
- release: "1.36"
  endOfLifeDate: "2027-07-01"
  next: { release: 1.36.91 }
  previousPatches: [{ release: 1.36.90 }, { release: 1.36.89 }]`;
  const EOL = `branches:
- { release: "1.35", endOfLifeDate: "2027-03-01", finalPatchRelease: 1.35.80 }
- { release: "1.14", endOfLifeDate: "2019-12-11", finalPatchRelease: 1.14.10 }`;

  it("updates its rows, leaves those of Talos, and names a new minor version", async () => {
    respond = (path) => (path.endsWith("/eol.yaml") ? EOL : SCHEDULE);
    const before = read("kubernetes").split("\n");
    const { text, notes } = await refreshKubernetesReleases(read("kubernetes"), origin);
    expect(text.split("\n").filter((line) => !before.includes(line))).toEqual([
      '    { minor: 35, release: "1.35.80", supportedUntil: "2027-03-01" },',
      '    { minor: 36, release: "1.36.90", supportedUntil: "2027-07-01" },',
    ]);
    expect(notes).toEqual([expect.stringContaining('{ minor: 90, release: "1.90.0"')]);
  });

  it.each([
    [undefined, "cannot be downloaded (status 404)"],
    ["branches: none", 'has no list of releases in "branches"'],
  ])("rejects the answer %s", async (answer, message) => {
    respond = () => answer;
    await expect(refreshKubernetesReleases(read("kubernetes"), origin)).rejects.toThrow(message);
  });
});

describe("prices", () => {
  const formatRow = (
    usageType: string,
    price: number,
    operation = "",
    term = "OnDemand",
    place = "AWS Region",
  ): string => `"A1","${term}","A ""quoted"" text, with a comma","${price}",,"${place}","${usageType}","${operation}"`;
  const LISTS: Readonly<Record<string, readonly string[]>> = {
    AmazonEC2: [
      formatRow("EUC1-BoxUsage:m7i.large", 0.25, "RunInstances"),
      formatRow("EUC1-BoxUsage:m7i.large", 0.5, "RunInstances:0002"),
      formatRow("EUC1-BoxUsage:m7i.large", 0.1, "RunInstances", "Reserved"),
      formatRow("EUC1-BoxUsage:m7i.large", 0.9, "RunInstances", "OnDemand", "AWS Outposts"),
      formatRow("BoxUsage:m7i-flex.large", 0.2, "RunInstances"),
      formatRow("EU-NatGateway-Hours", 0.07),
      formatRow("EBS:VolumeUsage.gp3", 0.1),
      formatRow("EBS:VolumeP-IOPS.gp3", 0.01),
      formatRow("EBS:VolumeP-Throughput.gp3", 51.2),
    ],
    AmazonVPC: [
      formatRow("VpcEndpoint-Hours", 0.02),
      formatRow("TransitGateway-Hours", 0.08, "TransitGatewayVPC"),
      formatRow("ClientVPN-EndpointHours", 0.3),
    ],
    AWSELB: [formatRow("LoadBalancerUsage", 0.03, "LoadBalancing:Network"), formatRow("LoadBalancerUsage", 0.04)],
  };
  const serve = (lists: typeof LISTS) => (path: string) =>
    [
      '"FormatVersion","v1.0"\n"Disclaimer","A fixture"\n"Publication Date","2027-03-04T05:06:07Z"',
      '"Version","20270304050607"\n"OfferCode","Fixture"',
      '"SKU","TermType","PriceDescription","PricePerUnit","RelatedTo","Location Type","usageType","operation"',
      ...(lists[/^\/offers\/v1.0\/aws\/(\w+)\/current\/[a-z0-9-]+\/index.csv$/.exec(path)?.[1] ?? ""] ?? []),
    ].join("\n");

  it("writes each region's On-Demand price for Linux, and the month", async () => {
    respond = serve(LISTS);
    const { text } = await refreshPrices(read("prices"), origin);
    const readRow = (name: string): unknown =>
      JSON.parse(new RegExp(`^  "?${name}"?: +(.*),$`, "m").exec(text)?.[1] ?? "");
    const expected = { m7i: 0.25, "m7i-flex": 0.2, m5: null, natGateway: 0.07, loadBalancer: 0.03, throughput: 0.05 };
    for (const [name, price] of Object.entries(expected)) expect(readRow(name)).toEqual(Array(12).fill(price));
    expect(text).toContain('PRICES_FROM = "March 2027"');
    expect(text.split("const HOURS_PER_MONTH")[1]).toBe(read("prices").split("const HOURS_PER_MONTH")[1]);
  });

  it.each([
    [[], "us-east-1: the price list has no price for LoadBalancerUsage"],
    [[1, 2].map((price) => formatRow("LoadBalancerUsage", price, "LoadBalancing:Network")), "has several prices"],
  ])("rejects a missing or ambiguous price", async (rows, message) => {
    respond = serve({ ...LISTS, AWSELB: rows });
    await expect(refreshPrices(read("prices"), origin)).rejects.toThrow(message);
  });
});
