import { balancedPorts } from "../../../policy/network/load-balancers";
import { failed, NOT_APPLICABLE, PASS, resource, told, UNKNOWN, undecided } from "../../support/policy/fixture";

const TYPES = [
  "aws:lb/listener:Listener",
  "aws:alb/listener:Listener",
  "aws:lb/targetGroup:TargetGroup",
  "aws:lb/targetGroupAttachment:TargetGroupAttachment",
];

describe.each(TYPES)("the ports of %s", (type) => {
  const judged = (port: unknown) => told(balancedPorts, resource(type, "made", { port }));

  test.each([6443, 443, 2378, 2381, 49999, 50002, undefined])("passes for %s", (port) => {
    expect(judged(port)).toEqual(PASS);
  });

  test.each([
    [2379, "etcd"],
    ["2380", "etcd"],
    [50000, "the Talos API"],
    [50001, "trustd"],
  ])("fails for %s", (port, name) => {
    expect(judged(port)).toEqual(failed(`made: port must not be a port of ${name}`));
  });

  test("cannot judge an unknown port", () => {
    expect(judged(UNKNOWN)).toEqual(undecided("made: port is not known"));
  });
});

test("ports of balancers are ignored in other types", () => {
  expect(told(balancedPorts, resource("aws:lb/loadBalancer:LoadBalancer", "made", { port: 50000 }))).toEqual(
    NOT_APPLICABLE,
  );
});
