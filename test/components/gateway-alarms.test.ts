import { loadEnvironment } from "../../cli/lib/environment";
import { HealthAlarms } from "../../components/monitoring/health-alarms";
import { WebLoadBalancer } from "../../components/network/web-load-balancer";
import { ProgramRecording } from "../support/components/recording";
import { selectReleasedSample } from "../support/stack/released-samples";

test("a gateway's alarms read its target group, and an empty one breaches", async () => {
  const { plan } = loadEnvironment(selectReleasedSample("prod"));
  const recording = await ProgramRecording.of(() => {
    const place = { vpcId: "vpc-1", subnetIds: ["subnet-1"], securityGroupId: "sg-1", after: [], tags: plan.tags };
    const web = plan.gateways.map((applications) => new WebLoadBalancer(applications.kind, { applications, ...place }));
    new HealthAlarms("health", { plan, web, topicArn: "topic", after: [] });
  });
  const read = (key: string) => recording.one("aws:cloudwatch/metricAlarm:MetricAlarm", `health-${key}`).inputs;
  const dimensions = {
    LoadBalancer: expect.stringMatching(/^net\/palisade-prod-web-public\//),
    TargetGroup: expect.stringMatching(/^targetgroup\/palisade-prod-web-public\//),
  };
  expect(read("alert-gateway-public")).toMatchObject({
    dimensions,
    metricName: "HealthyHostCount",
    comparisonOperator: "LessThanThreshold",
    threshold: 1,
    treatMissingData: "breaching",
  });
  expect(read("alert-gateway-public-nodes")).toMatchObject({ dimensions, metricName: "UnHealthyHostCount" });
});
