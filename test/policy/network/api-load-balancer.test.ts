import { apiLoadBalancer } from "../../../policy/network/load-balancers";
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
import { GROUP } from "../../support/policy/openings";

const BALANCER = "aws:lb/loadBalancer:LoadBalancer";
const LISTENER = "aws:lb/listener:Listener";
const TARGETS = "aws:lb/targetGroup:TargetGroup";

const balancer = (inputs: Inputs = {}, type = BALANCER) => resource(type, "api", inputs);
const listener = (inputs: Inputs = {}, type = LISTENER) =>
  resource(type, "listener", { loadBalancerArn: idOf("api"), port: 6443, ...inputs });
const open = (cidr: string, port: unknown = 6443) =>
  resource(GROUP, "clients", {
    ingress: [{ protocol: "tcp", fromPort: port, toPort: port, cidrBlocks: [cidr] }],
  });
const guarded = balancer({ internal: false, securityGroups: [idOf("clients")] });
const OPEN = "api: faces the internet and has no security group, so everybody may call the Kubernetes API";

describe("api-load-balancer", () => {
  test.each(["lb", "alb", "applicationloadbalancing", "elasticloadbalancingv2"])(
    "passes for an internal one, as aws.%s",
    (module) => {
      const typed = listener({}, `aws:${module}/listener:Listener`);
      const type = `aws:${module}/loadBalancer:LoadBalancer`;
      expect(told(apiLoadBalancer, balancer({ internal: true }, type), typed)).toEqual(PASS);
      expect(told(apiLoadBalancer, balancer({}, type), typed)).toEqual(failed(OPEN));
    },
  );

  test("passes for listed public networks, and fails for others", () => {
    expect(told(apiLoadBalancer, environment(), guarded, listener(), open("198.51.100.0/28"))).toEqual(PASS);
    const says = (peer: string) =>
      `api: its security group opens 6443/tcp (Kubernetes API) to ${peer}; only listed networks may reach it`;
    expect(told(apiLoadBalancer, environment(), guarded, listener(), open("0.0.0.0/0"))).toEqual(
      failed(says("every IPv4 address")),
    );
    expect(told(apiLoadBalancer, environment(), guarded, listener(), open("203.0.113.0/24"))).toEqual(
      failed(says("a public IPv4 block outside the listed networks")),
    );
    expect(told(apiLoadBalancer, guarded, listener(), open("198.51.100.0/28"))).toEqual(
      undecided(says("a public IPv4 block, and the stack does not say which networks are meant")),
    );
  });

  test.each<[string, Inputs, readonly Inputs[]]>([
    ["a target group", { defaultActions: [{ type: "forward", targetGroupArn: idOf("targets") }] }, [{ port: 6443 }]],
    [
      "one of several",
      { defaultActions: [{ forward: { targetGroups: [{ arn: idOf("targets") }] } }] },
      [{ port: "6443" }],
    ],
    [
      "a target with a port of its own",
      { defaultActions: [{ targetGroupArn: idOf("targets") }] },
      [{ port: 80 }, { port: 6443 }],
    ],
  ])("recognises the API behind another port by %s", (_, inputs, [group, target]) => {
    const targets = resource(TARGETS, "targets", group);
    const attachment = resource("aws:lb/targetGroupAttachment:TargetGroupAttachment", "target", {
      targetGroupArn: idOf("targets"),
      ...target,
    });
    const found = told(
      apiLoadBalancer,
      guarded,
      listener({ port: 443, ...inputs }),
      targets,
      attachment,
      open("0.0.0.0/0", 443),
    );
    expect(found).toEqual(
      failed(
        "api: its security group opens 443/tcp (Kubernetes API) to every IPv4 address; only listed networks may reach it",
      ),
    );
  });

  test("recognises the API behind a listener rule", () => {
    const rule = resource("aws:lb/listenerRule:ListenerRule", "rule", {
      listenerArn: idOf("listener"),
      actions: [{ targetGroupArn: idOf("targets") }],
    });
    const targets = resource(TARGETS, "targets", { port: 6443 });
    expect(told(apiLoadBalancer, balancer(), listener({ port: 443 }), rule, targets)).toEqual(failed(OPEN));
  });

  test("cannot judge unknown values", () => {
    expect(told(apiLoadBalancer, balancer({ internal: UNKNOWN }), listener())).toEqual(
      undecided("api: internal is not known"),
    );
    for (const securityGroups of [[UNKNOWN], ["sg-elsewhere"]]) {
      expect(told(apiLoadBalancer, balancer({ securityGroups }), listener())).toEqual(
        undecided("api: faces the internet, and a security group of it is not in the stack or not known"),
      );
    }
    const targets = resource(TARGETS, "targets", { port: 6443 });
    const unclear = listener({ port: UNKNOWN, defaultActions: [{ targetGroupArn: idOf("targets") }] });
    expect(told(apiLoadBalancer, guarded, unclear, targets, open("198.51.100.0/28"))).toEqual(
      undecided("api: faces the internet, and the port of a listener is not known"),
    );
  });

  test("finds the listener's balancer and its clients through the engine's references", () => {
    const deployed = open("0.0.0.0/0");
    const group = { ...deployed, outputs: deployed.inputs };
    const made = resource(
      BALANCER,
      "api",
      { securityGroups: [UNKNOWN] },
      { id: null, refersTo: { securityGroups: [group] } },
    );
    const own = resource(
      LISTENER,
      "listener",
      { loadBalancerArn: UNKNOWN, port: 6443 },
      { id: null, refersTo: { loadBalancerArn: [made] } },
    );
    expect(told(apiLoadBalancer, group, made, own)).toEqual(
      failed(
        "api: its security group opens 6443/tcp (Kubernetes API) to every IPv4 address; only listed networks may reach it",
      ),
    );
  });

  test("ignores load balancers of workloads", () => {
    expect(told(apiLoadBalancer, balancer(), listener({ port: 443 }))).toEqual(NOT_APPLICABLE);
  });
});
