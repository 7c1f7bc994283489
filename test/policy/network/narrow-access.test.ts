import type { StateResource } from "../../../cli/evaluate/state-view";
import { narrowAccess } from "../../../policy/network/people-access";
import {
  environment,
  failed,
  type Inputs,
  idOf,
  NOT_APPLICABLE,
  PASS,
  resource,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { INSTANCE } from "../../support/policy/network-fixture";
import { GROUP, group, type Opening } from "../../support/policy/openings";
import { inEverySpelling } from "../exposure-cases";

const anyone: Opening["peer"] = { cidr: "10.0.0.0/24" };
const WIDE = "rule: targetNetworkCidr must be a part of the VPC, not all of it or more";

describe("authorization of a VPN's clients", () => {
  const vpc = resource("aws:ec2/vpc:Vpc", "vpc", { cidrBlock: "10.20.0.0/18" });
  const rule = (targetNetworkCidr: unknown, name = "rule", accessGroupId = "operators") =>
    resource("aws:ec2clientvpn/authorizationRule:AuthorizationRule", name, { targetNetworkCidr, accessGroupId });

  test("passes for a segment of the VPC", () => {
    expect(told(narrowAccess, vpc, rule("10.20.16.0/20"))).toEqual(PASS);
  });

  test.each(["0.0.0.0/0", "0.0.0.0/1", "10.0.0.0/8", "10.20.0.0/18", "10.20.0.0/16", "::/0"])(
    "fails for %s",
    (cidr) => {
      expect(told(narrowAccess, vpc, rule(cidr))).toEqual(failed(WIDE));
    },
  );

  test("knows the VPC of another stack from the environment's facts", () => {
    expect(told(narrowAccess, environment({ vpcCidr: "10.30.0.0/20" }), rule("10.30.0.0/20"))).toEqual(failed(WIDE));
  });

  test("cannot judge an unknown network", () => {
    expect(told(narrowAccess, vpc, rule(UNKNOWN))).toEqual(undecided("rule: targetNetworkCidr is not known"));
  });
});

describe("groups of a VPN's clients", () => {
  const vpn = (authenticationOptions: unknown) =>
    resource("aws:ec2clientvpn/endpoint:Endpoint", "vpn", { authenticationOptions });
  const CERTIFICATES = { type: "certificate-authentication" };
  const SIGN_ON = [CERTIFICATES, { type: "federated-authentication" }];
  const rule = (inputs: Inputs, refersTo: Readonly<Record<string, readonly StateResource[]>> = {}) =>
    resource(
      "aws:ec2clientvpn/authorizationRule:AuthorizationRule",
      "rule",
      { clientVpnEndpointId: idOf("vpn"), targetNetworkCidr: "10.20.16.0/20", ...inputs },
      { refersTo },
    );
  const everybody = { authorizeAllGroups: true };
  const OPEN = failed("rule: accessGroupId must name a group: without it everybody who can sign on is let in");

  test("pass by name, and with certificates only, which have no groups", () => {
    expect(told(narrowAccess, vpn(SIGN_ON), rule({ accessGroupId: "operators" }))).toEqual(PASS);
    expect(told(narrowAccess, vpn([CERTIFICATES]), rule(everybody))).toEqual(PASS);
  });

  test("fail for everybody who can sign on, also before the VPN has an id", () => {
    expect(told(narrowAccess, vpn(SIGN_ON), rule(everybody))).toEqual(OPEN);
    expect(told(narrowAccess, vpn([{ type: "directory-service-authentication" }]), rule({}))).toEqual(OPEN);
    const made = vpn(SIGN_ON);
    const unnamed = rule({ ...everybody, clientVpnEndpointId: UNKNOWN }, { clientVpnEndpointId: [made] });
    expect(told(narrowAccess, made, unnamed)).toEqual(OPEN);
  });

  test("cannot be judged if the group, the VPN or its authentication is not known", () => {
    expect(told(narrowAccess, vpn(SIGN_ON), rule({ accessGroupId: UNKNOWN }))).toEqual(
      undecided("rule: accessGroupId is not known"),
    );
    const unclear = undecided(
      "rule: has no accessGroupId, and it is not known whether its VPN asks for a sign-on, which has groups",
    );
    expect(told(narrowAccess, rule(everybody))).toEqual(unclear);
    expect(told(narrowAccess, vpn(UNKNOWN), rule(everybody))).toEqual(unclear);
  });
});

describe("remote logins", () => {
  describe.each<[string, Opening, string]>([
    ["SSH", { from: 22, to: 22, peer: anyone }, "opens SSH (22/tcp); users connect by VPN or Session Manager"],
    [
      "a range over SSH",
      { from: 20, to: 25, peer: { group: idOf("admin") } },
      "opens SSH (22/tcp); users connect by VPN or Session Manager",
    ],
    [
      "Remote Desktop",
      { from: 3389, to: 3389, peer: { cidr: "0.0.0.0/0" } },
      "opens Remote Desktop (3389/tcp); users connect by VPN or Session Manager",
    ],
  ])("fail for %s", (_, opening, message) => {
    test.each(inEverySpelling("worker", opening))("$spelling", ({ stack, at }) => {
      expect(told(narrowAccess, ...stack)).toEqual(failed(`${at}: ${message}`));
    });
  });

  test.each(inEverySpelling("worker", { from: 443, to: 443, peer: anyone }))(
    "pass for other ports, $spelling",
    ({ stack }) => {
      expect(told(narrowAccess, ...stack)).toEqual(PASS);
    },
  );

  test.each(inEverySpelling("worker", { from: UNKNOWN, to: 443, peer: anyone }))(
    "cannot be judged without the ports, $spelling",
    ({ stack, at }) => {
      const says = (name: string) => `${at}: protocol or ports are not known, so ${name} may be open`;
      expect(told(narrowAccess, ...stack)).toEqual(undecided(says("SSH (22/tcp)"), says("Remote Desktop (3389/tcp)")));
    },
  );

  test("are ignored for egress", () => {
    const egress = [{ protocol: "tcp", fromPort: 22, toPort: 22, cidrBlocks: ["0.0.0.0/0"] }];
    expect(told(narrowAccess, group("worker", { egress }))).toEqual(NOT_APPLICABLE);
  });
});

describe("a bastion", () => {
  const bastion = (vpcSecurityGroupIds: unknown) => resource(INSTANCE, "bastion", { vpcSecurityGroupIds });
  const ingress = [{ protocol: "tcp", fromPort: 443, toPort: 443, cidrBlocks: ["10.0.0.0/24"] }];

  test("passes with a security group without ingress", () => {
    expect(told(narrowAccess, group("admin"), bastion([idOf("admin")]))).toEqual(PASS);
  });

  test("fails with a security group with ingress", () => {
    expect(told(narrowAccess, group("admin", { ingress }), bastion([idOf("admin")]))).toEqual(
      failed("bastion: its security group admin lets somebody in; Session Manager needs no rule"),
    );
  });

  test.each([UNKNOWN, "sg-elsewhere"])("cannot be judged with group %s", (id) => {
    expect(told(narrowAccess, bastion([id]))).toEqual(
      undecided("bastion: a security group of it is not in the stack or not known"),
    );
  });

  test("is judged before its group has an id", () => {
    const open = resource(GROUP, "open", { ingress }, { id: null });
    const made = resource(
      INSTANCE,
      "bastion",
      { vpcSecurityGroupIds: [UNKNOWN] },
      { id: null, refersTo: { vpcSecurityGroupIds: [open] } },
    );
    expect(told(narrowAccess, open, made)).toEqual(
      failed("bastion: its security group open lets somebody in; Session Manager needs no rule"),
    );
  });
});
