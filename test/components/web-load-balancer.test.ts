import { WebLoadBalancer } from "../../components/network/web-load-balancer";
import { planGateways } from "../../model/applications";
import { ProgramRecording } from "../support/components/recording";
import { createStackConfig } from "../support/model/stack-config";

function build(exposure: "networks" | "internet", hostedZoneId?: string) {
  const config = createStackConfig({ applications: { exposure, cidrs: [] } });
  const [applications] = planGateways({
    ...config,
    applications: { ...config.applications, ...(hostedZoneId === undefined ? {} : { hostedZoneId }) },
  });
  if (applications === undefined) throw new Error("nobody reaches applications");
  return ProgramRecording.of(() => {
    const args = {
      applications,
      vpcId: "vpc-1",
      subnetIds: ["subnet-a"],
      securityGroupId: "sg-web",
      after: [],
      tags: {},
    };
    new WebLoadBalancer("web-load-balancer", args);
  });
}

test("clients' addresses arrive in a header, so nodes need to let in the load balancer only", async () => {
  const made = await build("internet");
  expect(made.inputs("aws:lb/targetGroup:TargetGroup", "web-load-balancer")).toMatchObject({
    targetType: "instance",
    port: 8443,
    preserveClientIp: "false",
    proxyProtocolV2: true,
  });
  expect(made.inputs("aws:lb/listener:Listener", "web-load-balancer")).toMatchObject({ port: 443, protocol: "TCP" });
});

test("a draining Envoy fails the health check, and keeps its connections", async () => {
  expect((await build("internet")).inputs("aws:lb/targetGroup:TargetGroup", "web-load-balancer")).toMatchObject({
    healthCheck: { port: "30043" },
    targetHealthStates: [{ enableUnhealthyConnectionTermination: false }],
  });
});

test.each([
  ["networks", true, "palisade-test-web"],
  ["internet", false, "palisade-test-web-public"],
] as const)("exposure %s", async (exposure, internal, name) => {
  const made = await build(exposure);
  expect(made.inputs("aws:lb/loadBalancer:LoadBalancer", "web-load-balancer")).toMatchObject({ internal, name });
});

test("the target group is replaced after the load balancer, whose listener would block its deletion", async () => {
  const made = await build("internet");
  expect(made.one("aws:lb/targetGroup:TargetGroup", "web-load-balancer").dependencies).toContain(
    made.one("aws:lb/loadBalancer:LoadBalancer", "web-load-balancer").urn,
  );
});

test("one record leads every application's name to the load balancer", async () => {
  const made = await build("internet", "Z0123456789ABCDEFGHIJ");
  expect(made.inputs("aws:route53/record:Record", "web-load-balancer")).toMatchObject({
    name: "*.apps.example.com",
    zoneId: "Z0123456789ABCDEFGHIJ",
  });
  expect((await build("internet")).all("aws:route53/record:Record")).toEqual([]);
});
