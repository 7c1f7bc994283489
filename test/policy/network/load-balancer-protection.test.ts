import { loadBalancerProtection } from "../../../policy/network/load-balancers";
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
import { SUBNET } from "../../support/policy/network-fixture";

const subnets = [
  resource(SUBNET, "a", { availabilityZone: "eu-central-1a" }),
  resource(SUBNET, "other-a", { availabilityZone: "eu-central-1a" }),
  resource(SUBNET, "b", { availabilityZoneId: "euc1-az3" }),
  resource(SUBNET, "somewhere"),
];
const both = [idOf("a"), idOf("b")];
const judged = (inputs: Inputs, module = "lb") =>
  told(
    loadBalancerProtection,
    ...subnets,
    resource(
      `aws:${module}/loadBalancer:LoadBalancer`,
      "api",
      { enableDeletionProtection: true, ...inputs },
      { protect: true },
    ),
  );
const network = { loadBalancerType: "network", enableCrossZoneLoadBalancing: true, enableDeletionProtection: true };
const ONE = "api: must have subnets in two zones or more";
const CROSS = "api: enableCrossZoneLoadBalancing must be true";

describe("load-balancer-protection", () => {
  test.each<[string, Inputs]>([
    ["subnets", { subnets: both }],
    ["subnet mappings", { subnetMappings: both.map((subnetId) => ({ subnetId })) }],
    ["subnets of another stack", { subnets: ["subnet-1", "subnet-2"] }],
    ["a subnet whose zone AWS chooses", { subnets: [idOf("a"), idOf("somewhere")] }],
  ])("passes in two zones by %s", (_, inputs) => {
    expect(judged({ ...network, ...inputs })).toEqual(PASS);
  });

  test.each<[string, Inputs]>([
    ["one subnet", { subnets: [idOf("a")] }],
    ["one subnet mapping", { subnetMappings: [{ subnetId: idOf("b") }] }],
    ["one subnet of another stack", { subnets: ["subnet-1"] }],
    ["no subnet", {}],
  ])("fails for %s", (_, inputs) => {
    expect(judged({ ...network, ...inputs })).toEqual(failed(ONE));
  });

  test("requires cross-zone balancing of all types except application load balancers", () => {
    for (const loadBalancerType of ["network", "gateway"]) {
      expect(judged({ subnets: both, loadBalancerType })).toEqual(failed(CROSS));
      expect(judged({ subnets: both, loadBalancerType, enableCrossZoneLoadBalancing: false })).toEqual(failed(CROSS));
    }
    expect(judged({ subnets: both, loadBalancerType: "application" }, "alb")).toEqual(PASS);
    expect(judged({ subnets: both })).toEqual(PASS);
  });

  test("fails for a target group that stays in its zone", () => {
    const group = (loadBalancingCrossZoneEnabled?: unknown) =>
      told(
        loadBalancerProtection,
        resource("aws:lb/targetGroup:TargetGroup", "api", { loadBalancingCrossZoneEnabled }),
      );
    expect(group()).toEqual(PASS);
    expect(group("use_load_balancer_configuration")).toEqual(PASS);
    expect(group("false")).toEqual(failed("api: loadBalancingCrossZoneEnabled must not be false"));
    expect(group(UNKNOWN)).toEqual(undecided("api: loadBalancingCrossZoneEnabled is not known"));
  });

  test("cannot judge unknown values", () => {
    const hidden = undecided("api: its subnets are not known");
    expect(judged({ ...network, subnets: UNKNOWN })).toEqual(hidden);
    expect(judged({ ...network, subnets: [idOf("a"), UNKNOWN] })).toEqual(hidden);
    expect(judged({ subnets: both, loadBalancerType: "network", enableCrossZoneLoadBalancing: UNKNOWN })).toEqual(
      undecided("api: enableCrossZoneLoadBalancing is not known"),
    );
  });

  test("finds its subnets through the engine's references", () => {
    const made = ["eu-central-1a", "eu-central-1b"].map((availabilityZone) =>
      resource(SUBNET, availabilityZone, { availabilityZone }, { id: null }),
    );
    const of = (refersTo: typeof made, subnets = refersTo.map(() => UNKNOWN)) =>
      told(
        loadBalancerProtection,
        ...made,
        resource(
          "aws:lb/loadBalancer:LoadBalancer",
          "api",
          { ...network, subnets },
          { refersTo: { subnets: refersTo } },
        ),
      );
    expect(of(made)).toEqual(PASS);
    expect(of(made.slice(0, 1))).toEqual(failed(ONE));
    expect(of(made.slice(0, 1), [UNKNOWN, UNKNOWN])).toEqual(undecided("api: its subnets are not known"));
  });

  test("ignores other types", () => {
    expect(told(loadBalancerProtection, ...subnets)).toEqual(NOT_APPLICABLE);
  });
});

describe("load-balancer-protection from deletion", () => {
  const MISSING = "api: enableDeletionProtection must be true";
  const unprotected = resource("aws:lb/loadBalancer:LoadBalancer", "api", { subnets: both });

  test("is required", () => {
    expect(judged({ subnets: both, enableDeletionProtection: false })).toEqual(failed(MISSING));
    expect(judged({ subnets: both, enableDeletionProtection: undefined }, "alb")).toEqual(failed(MISSING));
    expect(judged({ subnets: both, enableDeletionProtection: UNKNOWN })).toEqual(
      undecided("api: enableDeletionProtection is not known"),
    );
  });

  test("may only be missing if the environment allows it", () => {
    const within = (facts: Inputs) => told(loadBalancerProtection, ...subnets, environment(facts), unprotected);
    expect(within({ disposable: true })).toEqual(PASS);
    expect(within({ deletionProtection: false })).toEqual(PASS);
    for (const deletionProtection of [true, UNKNOWN, undefined]) {
      expect(within({ deletionProtection })).toEqual(failed(MISSING));
    }
  });
});
