/** The plan in an existing VPC, and with central egress. */
import { checkConfig } from "../../config/read/check";
import { listRejectedChanges } from "../../model/change/compare";
import { buildConfigSnapshotFromPlan } from "../../model/change/config-snapshot";
import { readDeployedEnvironment } from "../../model/change/deployed";
import { cidrContains, findSmallestEnclosingCidr } from "../../model/network/cidr";
import { planHostFirewall } from "../../model/network/host-firewall";
import { buildPlan, planProblems } from "../../model/plan";
import { toFlatConfigMap } from "../support/config/arbitrary";
import { createExistingVpcSection } from "../support/config/existing-vpc";
import { type ConfigEdit, createEditedSample } from "../support/config/sample";

function load(...edits: readonly ConfigEdit[]) {
  const { config } = checkConfig(
    { environment: "prod", values: toFlatConfigMap(createEditedSample(edits)), isSecret: () => false },
    planProblems,
  );
  return { config, plan: buildPlan(config) };
}

const inVpc = (...edits: readonly ConfigEdit[]) => load(["network", createExistingVpcSection()], ...edits);

test.each([
  [["10.60.0.0/28"], "10.60.0.0/28"],
  [["10.60.1.0/24", "10.60.3.0/24"], "10.60.0.0/22"],
  [["192.168.0.128/27", "192.168.0.192/27"], "192.168.0.128/25"],
])("%j are covered by %s", (cidrs, cover) => {
  expect(findSmallestEnclosingCidr(cidrs)).toBe(cover);
});

describe("an existing VPC", () => {
  const { config, plan } = inVpc(["network.endpointCidrs", ["10.1.0.0/24"]]);

  test("gets no gateway, network ACL, endpoint or flow log", () => {
    expect(plan.network).toMatchObject({ internetGateway: false, natZoneKeys: [] });
    expect([plan.networkAcls, plan.endpoints.interfaces]).toEqual([[], []]);
    expect([...plan.roles, ...plan.audit.logGroups].map(({ key }) => key)).not.toContain("flow-logs");
  });

  test("host firewalls admit no address between the cluster's subnets", () => {
    const documents = Object.values(planHostFirewall(config, plan.network, plan.flows)).flat();
    const admitted = documents.flatMap((one) => ("ingress" in one && Array.isArray(one.ingress) ? one.ingress : []));
    const admits = (address: string) => admitted.some(({ subnet }) => cidrContains(subnet, address));
    expect(["10.60.0.10", "10.60.0.50", "10.60.0.120", "10.60.0.230"].map(admits)).toEqual([true, false, false, false]);
  });

  test("only the provisioning subnets reach maintenance mode", () => {
    expect(plan.bootFirewall.at(-1)?.ingress).toEqual([64, 80, 96].map((at) => ({ subnet: `10.60.0.${at}/28` })));
  });

  test("five control plane nodes have usable addresses in a /28", () => {
    const { nodes } = inVpc(["controlPlane.count", 5]).plan.controlPlane;
    expect(nodes.map(({ address }) => address)).toEqual([10, 27, 44, 13, 30].map((at) => `10.60.0.${at}`));
  });

  test("Lambda functions reach the company's endpoints and S3, and nothing else outside the cluster", () => {
    const rules = plan.securityGroups.find(({ role }) => role === "management-function")?.rules ?? [];
    expect(rules.map(({ peer }) => peer).filter(({ kind }) => kind !== "security-group")).toEqual([
      { kind: "cidr", cidr: "10.1.0.0/24" },
      { kind: "prefix-list", service: "s3" },
    ]);
    expect(plan.network.routeTables.find(({ key }) => key === "management")?.routes).toEqual([
      { cidr: "10.1.0.0/24", target: { kind: "existing" } },
    ]);
  });
});

describe("up, with the state of an existing VPC", () => {
  const TWO: ConfigEdit = ["account.zones", ["eu-central-1a", "eu-central-1b"]];
  const ONLY_TWO: ConfigEdit = ["network", createExistingVpcSection(2)];
  const reject = (before: readonly ConfigEdit[], after: ReturnType<typeof load>) => {
    const { account, network } = inVpc(...before).plan;
    const outputs = { account, vpcId: network.vpcId, vpcCidr: network.vpcCidr, subnets: network.declaredSubnets };
    const urn = "urn:pulumi:prod::palisade::palisade:index:Environment$palisade:aws:ExistingNetwork::network";
    const { settings } = readDeployedEnvironment([{ urn, outputs }]).configuration;
    return listRejectedChanges({ settings }, buildConfigSnapshotFromPlan(after.plan, false)).map(
      (line) => line.split(":")[1],
    );
  };

  test("accepts a zone whose subnets were deployed before", () => {
    expect(reject([TWO, ONLY_TWO], inVpc(TWO))).toEqual([]);
    expect(reject([TWO], inVpc())).toEqual([]);
  });

  test("rejects a zone that comes or goes together with its subnets", () => {
    expect(reject([TWO, ONLY_TWO], inVpc())).toEqual(["network.subnets"]);
    expect(reject([], inVpc(TWO, ONLY_TWO))).toEqual(["network.subnets"]);
  });

  test("rejects another subnet in a zone that is in use, another VPC, and a VPC of its own", () => {
    expect(reject([], inVpc(["network.subnets.6.id", "subnet-0000009a"]))).toEqual(["network.subnets"]);
    expect(reject([], inVpc(["network.vpcId", "vpc-0f0f0f0f"]))).toEqual(["network.vpcId"]);
    expect(reject([], load())).toContain("network.vpcId");
  });
});

test("central egress has a default route to the transit gateway, whose subnets let it pass", () => {
  const id = "tgw-0a1b2c3d4e5f60718";
  const { plan } = load(["network.nat", "transit-gateway"], ["access.transitGatewayId", id]);
  expect(plan.network).toMatchObject({ internetGateway: false, natZoneKeys: [] });
  expect(plan.network.segments.map(({ name }) => name)).not.toContain("public");
  expect(plan.network.routeTables.find(({ key }) => key === "worker-b")?.routes).toEqual([
    { cidr: "0.0.0.0/0", target: { kind: "transit-gateway", id } },
  ]);
  expect(plan.networkAcls.find(({ segment }) => segment === "transit")?.entries).toContainEqual(
    expect.objectContaining({ direction: "ingress", cidr: "10.20.128.0/17", fromPort: 443, toPort: 443 }),
  );
});
