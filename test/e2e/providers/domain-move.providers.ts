/** The records of docs/runbooks/new-cluster.md, and the health check of an upgraded stack, with the real AWS provider. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Route53 } from "@aws-sdk/client-route-53";
import { planGateways } from "../../../model/applications";
import type { AwsCall } from "../../rigs/drills/moto";
import { startAwsEmulator } from "../../rigs/providers/aws-emulator";
import { createStackConfig } from "../../support/model/stack-config";
import { onEngine, removeStacks, succeeded } from "../engine/engine-run";

type Mode = "owned" | "shared" | "none";

/** Both clusters' load balancers. `isReleased` gives them the TCP health check of 0.3.0. */
function writeProgram(hostedZoneId: string, modes: Record<"old" | "new", Mode>, isReleased: boolean): string {
  const config = createStackConfig({ applications: { exposure: "networks", cidrs: [] } });
  const plans = Object.entries(modes).flatMap(([environment, dnsRecord]) =>
    planGateways({ ...config, environment, applications: { ...config.applications, hostedZoneId, dnsRecord } }),
  );
  return `import * as ec2 from "@pulumi/aws/ec2";
import { Provider } from "@pulumi/aws/provider";
import { WebLoadBalancer } from "./components/network/web-load-balancer";
const provider = new Provider("aws", { region: "us-east-1" });
const vpcId = new ec2.Vpc("vpc", { cidrBlock: "10.0.0.0/16" }, { provider }).id;
const subnetIds = [new ec2.Subnet("a", { vpcId, cidrBlock: "10.0.0.0/24" }, { provider }).id];
const securityGroupId = new ec2.SecurityGroup("web", { vpcId }, { provider }).id;
const healthCheck = { protocol: "TCP", port: "8443", interval: 10, healthyThreshold: 2, unhealthyThreshold: 2 };
const downgrade = ({ props, opts }) =>
  ${isReleased} && props.healthCheck ? { props: { ...props, healthCheck }, opts } : undefined;
for (const applications of ${JSON.stringify(plans)}) {
  const args = { applications, vpcId, subnetIds, securityGroupId, after: [], tags: {} };
  new WebLoadBalancer(applications.loadBalancer.name, args, { providers: [provider], transformations: [downgrade] });
}`;
}

afterAll(removeStacks);

test("each step is one transaction that leaves a record, and no target group is replaced", async () => {
  const calls: AwsCall[] = [];
  const moto = await startAwsEmulator({ id: "111122223333", region: "us-east-1" }, (call) => calls.push(call));
  try {
    const route53 = new Route53(moto.settings);
    const { HostedZone } = await route53.createHostedZone({ Name: "example.com", CallerReference: "test" });
    const HostedZoneId = HostedZone?.Id?.split("/").at(-1) ?? "";
    const { stack } = await onEngine("staging", { real: ["aws"], awsEndpoint: moto.address });
    const count = (action: string) => calls.filter((call) => call.action.endsWith(action)).length;
    const steps = [
      ["owned", "none", ["old"]],
      ["shared", "none", ["old"]],
      ["shared", "shared", ["new", "old"]],
      ["none", "shared", ["new"]],
      ["none", "owned", ["new"]],
    ] as const;
    for (const [index, [old, now, expected]] of steps.entries()) {
      writeFileSync(
        join(stack.folder, "project", "index.ts"),
        writeProgram(HostedZoneId, { old, new: now }, index === 0),
      );
      succeeded(await stack.up({ policies: false }));
      const { ResourceRecordSets = [] } = await route53.listResourceRecordSets({ HostedZoneId });
      const targets = ResourceRecordSets.flatMap(({ AliasTarget }) => AliasTarget?.DNSName?.split("-")[1] ?? []);
      expect(targets.sort()).toEqual(expected);
      expect(calls.filter(({ body }) => String(body).includes("<ChangeBatch>"))).toHaveLength(index + 1);
      // moto doesn't store a TCP group's new matcher, so later runs send it again.
      if (index === 1) expect(count("ModifyTargetGroup")).toBe(2);
    }
    expect(count("DeleteTargetGroup")).toBe(0);
  } finally {
    moto.stop();
  }
});
