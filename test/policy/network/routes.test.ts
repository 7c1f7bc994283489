import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { nodesInPrivateSubnetsPolicy } from "../../../policy/network/interfaces";
import {
  createResource,
  getPolicyReport,
  PASSED_REPORT,
  toFailedReport,
  toResourceId,
  toUndecidedReport,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import {
  createInstanceResource,
  createRouteResource,
  createSubnetResource,
  createTableAssociation,
  DEFAULT_ROUTE_TABLE_TOKEN,
  EC2_INSTANCE_TOKEN,
  getPrivateNodesReport,
  MAIN_TABLE_ASSOCIATION_TOKEN,
  ROUTE_TABLE_TOKEN,
  ROUTE_TOKEN,
  SUBNET_TOKEN,
  TABLE_ASSOCIATION_TOKEN,
} from "../../support/policy/network-fixture";

describe("routes", () => {
  const node = createInstanceResource({ subnetId: toResourceId("odd") });
  const odd = createSubnetResource("odd");
  const found = toFailedReport("node: subnet odd has a route to an internet gateway");
  const hidden = toUndecidedReport("node: the stack does not show the routes of subnet odd");

  test.each<[string, readonly UntypedStateResource[]]>([
    [
      "inline in the table",
      [
        createResource(ROUTE_TABLE_TOKEN, "t", {
          routes: [{ cidrBlock: "0.0.0.0/0", gatewayId: toResourceId("internet") }],
        }),
        createTableAssociation("odd", toResourceId("t")),
      ],
    ],
    [
      "over IPv6",
      [
        createResource(ROUTE_TABLE_TOKEN, "t"),
        createTableAssociation("odd", toResourceId("t")),
        createRouteResource(toResourceId("t"), {
          destinationCidrBlock: undefined,
          destinationIpv6CidrBlock: "::/0",
          gatewayId: toResourceId("internet"),
        }),
      ],
    ],
    [
      "to one block only",
      [
        createResource(ROUTE_TABLE_TOKEN, "t"),
        createTableAssociation("odd", toResourceId("t")),
        createRouteResource(toResourceId("t"), {
          destinationCidrBlock: "0.0.0.0/1",
          gatewayId: toResourceId("internet"),
        }),
      ],
    ],
    [
      "to another stack's gateway",
      [
        createResource(ROUTE_TABLE_TOKEN, "t"),
        createTableAssociation("odd", toResourceId("t")),
        createRouteResource(toResourceId("t"), { gatewayId: "igw-0123" }),
      ],
    ],
    [
      "in the VPC's main table",
      [
        createResource(DEFAULT_ROUTE_TABLE_TOKEN, "main", {
          defaultRouteTableId: "rtb-main",
          routes: [{ gatewayId: toResourceId("internet") }],
        }),
      ],
    ],
    [
      "beside the VPC's main table, by its id among the VPC's outputs",
      [
        createResource(DEFAULT_ROUTE_TABLE_TOKEN, "main", { defaultRouteTableId: "rtb-main" }),
        createRouteResource("rtb-main", { gatewayId: toResourceId("internet") }),
      ],
    ],
    [
      "in a table that is made the main one",
      [
        createResource(DEFAULT_ROUTE_TABLE_TOKEN, "main", { defaultRouteTableId: "rtb-main" }),
        createResource(MAIN_TABLE_ASSOCIATION_TOKEN, "made-main", {
          vpcId: toResourceId("vpc"),
          routeTableId: toResourceId("outside"),
        }),
      ],
    ],
    [
      "in the main table, named by an association",
      [
        createResource(DEFAULT_ROUTE_TABLE_TOKEN, "main", {
          defaultRouteTableId: "rtb-main",
          routes: [{ gatewayId: toResourceId("internet") }],
        }),
        createTableAssociation("odd", "rtb-main"),
      ],
    ],
  ])("are found %s", (_, resources) => {
    expect(getPrivateNodesReport(odd, ...resources, node)).toEqual(found);
  });

  test("of the main table apply only without an association", () => {
    const main = createResource(DEFAULT_ROUTE_TABLE_TOKEN, "main", {
      defaultRouteTableId: "rtb-main",
      routes: [{ gatewayId: toResourceId("internet") }],
    });
    expect(getPrivateNodesReport(main, createInstanceResource({ subnetId: toResourceId("private") }))).toEqual(
      PASSED_REPORT,
    );
  });

  test("that end in the VPC don't lead out", () => {
    const table = createResource(ROUTE_TABLE_TOKEN, "t", {
      routes: [{ transitGatewayId: "tgw-1" }, { natGatewayId: "nat-1" }, { gatewayId: "vgw-1" }, { gatewayId: "" }],
    });
    expect(getPrivateNodesReport(odd, table, createTableAssociation("odd", toResourceId("t")), node)).toEqual(
      PASSED_REPORT,
    );
  });

  test.each<[string, readonly UntypedStateResource[]]>([
    ["no table at all", []],
    [
      "a table of another stack",
      [
        createResource(DEFAULT_ROUTE_TABLE_TOKEN, "main", { defaultRouteTableId: "rtb-main" }),
        createTableAssociation("odd", "rtb-elsewhere"),
      ],
    ],
    [
      "a main table of another stack",
      [
        createResource(DEFAULT_ROUTE_TABLE_TOKEN, "main", { defaultRouteTableId: "rtb-main" }),
        createResource(MAIN_TABLE_ASSOCIATION_TOKEN, "m", {
          vpcId: toResourceId("vpc"),
          routeTableId: "rtb-elsewhere",
        }),
      ],
    ],
    [
      "an association that is not known",
      [
        createResource(DEFAULT_ROUTE_TABLE_TOKEN, "main", { defaultRouteTableId: "rtb-main" }),
        createResource(TABLE_ASSOCIATION_TOKEN, "a", {
          subnetId: UNKNOWN_STRING,
          routeTableId: toResourceId("outside"),
        }),
      ],
    ],
    [
      "a table that is not known",
      [
        createResource(DEFAULT_ROUTE_TABLE_TOKEN, "main", { defaultRouteTableId: "rtb-main" }),
        createResource(TABLE_ASSOCIATION_TOKEN, "a", { subnetId: toResourceId("odd"), routeTableId: UNKNOWN_STRING }),
      ],
    ],
    [
      "inline routes that are not known",
      [
        createResource(ROUTE_TABLE_TOKEN, "t", { routes: UNKNOWN_STRING }),
        createTableAssociation("odd", toResourceId("t")),
      ],
    ],
    [
      "a gateway that is not known",
      [
        createResource(ROUTE_TABLE_TOKEN, "t"),
        createTableAssociation("odd", toResourceId("t")),
        createRouteResource(toResourceId("t"), { gatewayId: UNKNOWN_STRING }),
      ],
    ],
    [
      "a way out of a table that is not known",
      [
        createResource(ROUTE_TABLE_TOKEN, "t"),
        createTableAssociation("odd", toResourceId("t")),
        createRouteResource(UNKNOWN_STRING, { gatewayId: toResourceId("internet") }),
      ],
    ],
  ])("are unknown with %s", (_, resources) => {
    expect(getPrivateNodesReport(odd, ...resources, node)).toEqual(hidden);
  });

  test("are unknown for a subnet of another VPC", () => {
    expect(getPrivateNodesReport(createSubnetResource("odd", { vpcId: "vpc-elsewhere" }), node)).toEqual(hidden);
  });

  test("are found through the engine's references if no id is known", () => {
    const later = (
      type: string,
      name: string,
      refersTo: Readonly<Record<string, readonly UntypedStateResource[]>> = {},
    ) =>
      createResource(type, name, Object.fromEntries(Object.keys(refersTo).map((key) => [key, UNKNOWN_STRING])), {
        id: null,
        refersTo,
      });
    const made = later("aws:ec2/vpc:Vpc", "vpc");
    const internet = later("aws:ec2/internetGateway:InternetGateway", "internet");
    const nat = later("aws:ec2/natGateway:NatGateway", "nat");
    const zone = later(SUBNET_TOKEN, "zone", { vpcId: [made] });
    const table = later(ROUTE_TABLE_TOKEN, "table", { vpcId: [made] });
    const stack = [
      made,
      internet,
      nat,
      zone,
      table,
      later(TABLE_ASSOCIATION_TOKEN, "a", { subnetId: [zone], routeTableId: [table] }),
    ];
    const placed = later(EC2_INSTANCE_TOKEN, "node", { subnetId: [zone] });
    const inside = later(ROUTE_TOKEN, "inside", { routeTableId: [table], natGatewayId: [nat] });
    expect(getPolicyReport(nodesInPrivateSubnetsPolicy, ...stack, inside, placed)).toEqual(PASSED_REPORT);
    const outside = later(ROUTE_TOKEN, "outside", { routeTableId: [table], gatewayId: [internet] });
    expect(getPolicyReport(nodesInPrivateSubnetsPolicy, ...stack, inside, outside, placed)).toEqual(
      toFailedReport("node: subnet zone has a route to an internet gateway"),
    );
  });
});
