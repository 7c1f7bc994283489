import { talosApiAdminsOnlyPolicy } from "../../../policy/network/security-groups";
import {
  createEnvironmentResource,
  createResource,
  getPolicyReport,
  PASSED_REPORT,
  toFailedReport,
  toResourceId,
  toUndecidedReport,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import {
  createSecurityGroupResource,
  DEFAULT_SECURITY_GROUP_TOKEN,
  listOpeningVariants,
  type SecurityGroupOpening,
} from "../../support/policy/openings";
import { describeExposure, listVariantsInCluster } from "../exposure-cases";

const toExpectedMessage = (peer: string) =>
  `opens 50000/tcp (Talos API) to ${peer}; only administrators and management functions may reach it`;

describe("talos-api", () => {
  describeExposure({
    rule: talosApiAdminsOnlyPolicy,
    title: "50000/tcp (Talos API)",
    allowed: "administrators and management functions",
    from: 50000,
    to: 50000,
    on: "control-plane",
    source: "admin",
    lists: true,
  });

  describe.each<[string, SecurityGroupOpening["peer"]]>([
    ["the administrators", { group: toResourceId("admin") }],
    ["management functions", { group: toResourceId("management-function") }],
    ["the admin network", { cidr: "10.200.0.0/16" }],
    ["a part of the admin network", { cidr: "10.200.7.0/24" }],
  ])("passes for %s", (_, peer) => {
    test.each(listVariantsInCluster("worker", { from: 50000, to: 50000, peer }))("$spelling", ({ stack }) => {
      expect(getPolicyReport(talosApiAdminsOnlyPolicy, ...stack)).toEqual(PASSED_REPORT);
    });
  });

  describe.each<[string, SecurityGroupOpening["peer"], string]>([
    ["nodes of the same group", "self", "the control-plane security group"],
    ["workers", { group: toResourceId("worker") }, "the worker security group"],
    ["the network around the admin network", { cidr: "10.200.0.0/15" }, "a private IPv4 block wider than /16"],
    [
      "the allow-list of the Kubernetes API",
      { cidr: "198.51.100.0/24" },
      "a public IPv4 block that is not in the stack file's access settings",
    ],
  ])("fails for %s", (_, peer, text) => {
    test.each(listVariantsInCluster("control-plane", { from: 49152, to: 65535, peer }))(
      "$spelling",
      ({ stack, at }) => {
        expect(getPolicyReport(talosApiAdminsOnlyPolicy, ...stack)).toEqual(
          toFailedReport(`${at}: ${toExpectedMessage(text)}`),
        );
      },
    );
  });

  test("cannot evaluate a listed network without the environment's facts, or with two environments", () => {
    const [opened] = listOpeningVariants("control-plane", { from: 50000, to: 50000, peer: { cidr: "10.200.0.0/24" } });
    const resources = opened?.resources ?? [];
    const finding = `control-plane: ${toExpectedMessage("a private IPv4 block, and the stack file's access settings are not available to compare it with")}`;
    const nodes = createResource("palisade:aws:ControlPlane", "nodes");
    expect(getPolicyReport(talosApiAdminsOnlyPolicy, nodes, ...resources)).toEqual(toUndecidedReport(finding));
    const second = {
      ...createEnvironmentResource(),
      urn: "urn:pulumi:test::palisade::palisade:index:Environment::second",
    };
    expect(getPolicyReport(talosApiAdminsOnlyPolicy, createEnvironmentResource(), second, ...resources)).toEqual(
      toUndecidedReport(finding),
    );
    expect(
      getPolicyReport(
        talosApiAdminsOnlyPolicy,
        createEnvironmentResource({ adminCidrs: ["10.200.0.0"] }),
        ...resources,
      ),
    ).toEqual(toUndecidedReport(finding));
  });

  test("doesn't accept every address that the environment lists", () => {
    const [everything] = listOpeningVariants("control-plane", { from: 50000, to: 50000, peer: { cidr: "0.0.0.0/0" } });
    expect(
      getPolicyReport(
        talosApiAdminsOnlyPolicy,
        createEnvironmentResource({ adminCidrs: ["0.0.0.0/0"] }),
        ...(everything?.resources ?? []),
      ),
    ).toEqual(toFailedReport(`control-plane: ${toExpectedMessage("every IPv4 address")}`));
  });

  test.each([
    ["both not known", [UNKNOWN_STRING, UNKNOWN_STRING]],
    ["that of the administrators known", [toResourceId("admin"), UNKNOWN_STRING]],
  ])("cannot evaluate the VPC's default group together with the administrators' group, %s", (_, securityGroups) => {
    const vpc = createResource("aws:ec2/vpc:Vpc", "vpc");
    const admin = createSecurityGroupResource("admin");
    const opening = { protocol: "tcp", fromPort: 50000, toPort: 50000, securityGroups };
    const opened = createResource(
      admin.type,
      "control-plane",
      { ingress: [opening], tags: { "palisade:role": "control-plane" } },
      { refersTo: { ingress: [admin, vpc] } },
    );
    expect(getPolicyReport(talosApiAdminsOnlyPolicy, vpc, admin, opened)).toEqual(
      toUndecidedReport(`control-plane: ${toExpectedMessage("a source that is not known at this point")}`),
    );
  });

  test("fails for the VPC's default group too", () => {
    const opening = { protocol: "tcp", fromPort: 50000, toPort: 50000, cidrBlocks: ["0.0.0.0/0"] };
    const made = { ...createSecurityGroupResource("left", { ingress: [opening] }), type: DEFAULT_SECURITY_GROUP_TOKEN };
    expect(getPolicyReport(talosApiAdminsOnlyPolicy, made)).toEqual(
      toFailedReport(`left: ${toExpectedMessage("every IPv4 address")}`),
    );
  });
});
