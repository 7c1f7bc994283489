import { apiLoadBalancerRestrictedPolicy } from "../../../policy/network/load-balancers";
import {
  createEnvironmentResource,
  createResource,
  type FixtureProperties,
  getPolicyReport,
  NOT_APPLICABLE_REPORT,
  PASSED_REPORT,
  toFailedReport,
  toResourceId,
  toUndecidedReport,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import { SECURITY_GROUP_TOKEN } from "../../support/policy/openings";

const BALANCER = "aws:lb/loadBalancer:LoadBalancer";
const LISTENER = "aws:lb/listener:Listener";
const TARGETS = "aws:lb/targetGroup:TargetGroup";

const balancer = (inputs: FixtureProperties = {}, type = BALANCER) => createResource(type, "api", inputs);
const listener = (inputs: FixtureProperties = {}, type = LISTENER) =>
  createResource(type, "listener", { loadBalancerArn: toResourceId("api"), port: 6443, ...inputs });
const open = (cidr: string, port: unknown = 6443) =>
  createResource(SECURITY_GROUP_TOKEN, "clients", {
    ingress: [{ protocol: "tcp", fromPort: port, toPort: port, cidrBlocks: [cidr] }],
  });
const guarded = balancer({ internal: false, securityGroups: [toResourceId("clients")] });
const OPEN = "api: faces the internet and has no security group, so anyone can connect to the Kubernetes API";

describe("api-load-balancer", () => {
  test.each(["lb", "alb", "applicationloadbalancing", "elasticloadbalancingv2"])(
    "passes for an internal one, as aws.%s",
    (module) => {
      const typed = listener({}, `aws:${module}/listener:Listener`);
      const type = `aws:${module}/loadBalancer:LoadBalancer`;
      expect(getPolicyReport(apiLoadBalancerRestrictedPolicy, balancer({ internal: true }, type), typed)).toEqual(
        PASSED_REPORT,
      );
      expect(getPolicyReport(apiLoadBalancerRestrictedPolicy, balancer({}, type), typed)).toEqual(toFailedReport(OPEN));
    },
  );

  test("passes for listed public networks, and fails for others", () => {
    expect(
      getPolicyReport(
        apiLoadBalancerRestrictedPolicy,
        createEnvironmentResource(),
        guarded,
        listener(),
        open("198.51.100.0/28"),
      ),
    ).toEqual(PASSED_REPORT);
    const says = (peer: string) =>
      `api: its security group opens 6443/tcp (Kubernetes API) to ${peer}; only listed networks may reach it`;
    expect(
      getPolicyReport(
        apiLoadBalancerRestrictedPolicy,
        createEnvironmentResource(),
        guarded,
        listener(),
        open("0.0.0.0/0"),
      ),
    ).toEqual(toFailedReport(says("every IPv4 address")));
    expect(
      getPolicyReport(
        apiLoadBalancerRestrictedPolicy,
        createEnvironmentResource(),
        guarded,
        listener(),
        open("203.0.113.0/24"),
      ),
    ).toEqual(toFailedReport(says("a public IPv4 block that is not in the stack file's access settings")));
    const nodes = createResource("palisade:aws:ControlPlane", "nodes");
    expect(
      getPolicyReport(apiLoadBalancerRestrictedPolicy, nodes, guarded, listener(), open("198.51.100.0/28")),
    ).toEqual(
      toUndecidedReport(
        says("a public IPv4 block, and the stack file's access settings are not available to compare it with"),
      ),
    );
  });

  test.each<[string, FixtureProperties, readonly FixtureProperties[]]>([
    [
      "a target group",
      { defaultActions: [{ type: "forward", targetGroupArn: toResourceId("targets") }] },
      [{ port: 6443 }],
    ],
    [
      "one of several",
      { defaultActions: [{ forward: { targetGroups: [{ arn: toResourceId("targets") }] } }] },
      [{ port: "6443" }],
    ],
    [
      "a target with a port of its own",
      { defaultActions: [{ targetGroupArn: toResourceId("targets") }] },
      [{ port: 80 }, { port: 6443 }],
    ],
  ])("recognises the API behind another port by %s", (_, inputs, [group, target]) => {
    const targets = createResource(TARGETS, "targets", group);
    const attachment = createResource("aws:lb/targetGroupAttachment:TargetGroupAttachment", "target", {
      targetGroupArn: toResourceId("targets"),
      ...target,
    });
    const found = getPolicyReport(
      apiLoadBalancerRestrictedPolicy,
      guarded,
      listener({ port: 443, ...inputs }),
      targets,
      attachment,
      open("0.0.0.0/0", 443),
    );
    expect(found).toEqual(
      toFailedReport(
        "api: its security group opens 443/tcp (Kubernetes API) to every IPv4 address; only listed networks may reach it",
      ),
    );
  });

  test("recognises the API behind a listener rule", () => {
    const rule = createResource("aws:lb/listenerRule:ListenerRule", "rule", {
      listenerArn: toResourceId("listener"),
      actions: [{ targetGroupArn: toResourceId("targets") }],
    });
    const targets = createResource(TARGETS, "targets", { port: 6443 });
    expect(
      getPolicyReport(apiLoadBalancerRestrictedPolicy, balancer(), listener({ port: 443 }), rule, targets),
    ).toEqual(toFailedReport(OPEN));
  });

  test("cannot evaluate unknown values", () => {
    expect(
      getPolicyReport(apiLoadBalancerRestrictedPolicy, balancer({ internal: UNKNOWN_STRING }), listener()),
    ).toEqual(toUndecidedReport("api: internal is not known"));
    for (const securityGroups of [[UNKNOWN_STRING], ["sg-elsewhere"]]) {
      expect(getPolicyReport(apiLoadBalancerRestrictedPolicy, balancer({ securityGroups }), listener())).toEqual(
        toUndecidedReport("api: faces the internet, and one of its security groups is not in the stack or not known"),
      );
    }
    const targets = createResource(TARGETS, "targets", { port: 6443 });
    const unclear = listener({ port: UNKNOWN_STRING, defaultActions: [{ targetGroupArn: toResourceId("targets") }] });
    expect(
      getPolicyReport(apiLoadBalancerRestrictedPolicy, guarded, unclear, targets, open("198.51.100.0/28")),
    ).toEqual(toUndecidedReport("api: faces the internet, and the port of a listener is not known"));
  });

  test("finds the listener's balancer and its clients through the engine's references", () => {
    const deployed = open("0.0.0.0/0");
    const group = { ...deployed, outputs: deployed.inputs };
    const made = createResource(
      BALANCER,
      "api",
      { securityGroups: [UNKNOWN_STRING] },
      { id: null, refersTo: { securityGroups: [group] } },
    );
    const own = createResource(
      LISTENER,
      "listener",
      { loadBalancerArn: UNKNOWN_STRING, port: 6443 },
      { id: null, refersTo: { loadBalancerArn: [made] } },
    );
    expect(getPolicyReport(apiLoadBalancerRestrictedPolicy, group, made, own)).toEqual(
      toFailedReport(
        "api: its security group opens 6443/tcp (Kubernetes API) to every IPv4 address; only listed networks may reach it",
      ),
    );
  });

  test("ignores load balancers of workloads", () => {
    expect(getPolicyReport(apiLoadBalancerRestrictedPolicy, balancer(), listener({ port: 443 }))).toEqual(
      NOT_APPLICABLE_REPORT,
    );
  });
});
