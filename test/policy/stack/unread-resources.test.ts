import { judge } from "../../../cli/evaluate/judge";
import { unreadResources } from "../../../policy/stack/every-resource";
import { NOT_APPLICABLE, resource, stateOf, told, UNKNOWN, undecided } from "../../support/policy/fixture";

const ELSEWHERE = "creates or changes resources in a form that no policy can evaluate";

test.each([
  ["aws-native:ec2:SecurityGroupIngress", { ipProtocol: "-1", cidrIp: "0.0.0.0/0" }],
  ["aws:cloudformation/stack:Stack", { templateBody: "{}" }],
  ["aws:cloudformation/stackSet:StackSet", { templateUrl: UNKNOWN }],
  ["aws:ec2/fleet:Fleet", { launchTemplateConfigs: [{ overrides: [{ subnetId: "subnet-public" }] }] }],
  ["command:local:Command", { create: "true" }],
  ["command:remote:Command", { create: "true" }],
  ["pulumi-nodejs:dynamic:Resource", {}],
])("cannot judge what %s creates: %j", (type, inputs) => {
  expect(told(unreadResources, resource(type, "made", inputs))).toEqual(undecided(`made: ${ELSEWHERE}`));
});

test.each([
  "aws:apigatewayv2/vpcLink:VpcLink",
  "aws:ec2/vpcEndpointService:VpcEndpointService",
  "aws:ec2transitgateway/instanceConnectEndpoint:InstanceConnectEndpoint",
])("cannot judge who may use %s", (type) => {
  expect(told(unreadResources, resource(type, "door"))).toEqual(
    undecided("door: allows ingress by a path that no policy can evaluate"),
  );
});

test.each(["aws:ec2/securityGroup:SecurityGroup", "pulumi:providers:aws-native", "random:index/randomPet:RandomPet"])(
  "ignores %s",
  (type) => {
    expect(told(unreadResources, resource(type, "other"))).toEqual(NOT_APPLICABLE);
  },
);

test("a stack doesn't pass if only the rules for every resource judged anything", () => {
  const verdict = judge(stateOf(resource("somebody:else/group:Group", "group", { ingress: "everybody" })));
  expect(verdict.findings).toEqual([]);
  expect(verdict.passed).toBe(false);
});
