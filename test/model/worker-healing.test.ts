import { type StackConfig, stackConfigSchema } from "../../config/schema/schema";
import { buildPermissionsBoundary } from "../../model/deploy-role/boundary";
import { buildWorkerLifecyclePolicy } from "../../model/iam/reconcile-policies";
import { buildPlan } from "../../model/plan";
import { prodConfig } from "../support/model/environments";
import { simulateSinglePolicy } from "../support/model/iam-evaluator";

function createConfig(autoHeal?: boolean): StackConfig {
  const pool = { name: "general", instanceType: "m7i.large", size: 2, min: 2, max: 2, autoHeal };
  return { ...prodConfig, workers: stackConfigSchema.shape.workers.parse([pool]) };
}

function mayMarkUnhealthy(config: StackConfig, group: string): boolean {
  const resource = `arn:aws:autoscaling:eu-central-1:111122223333:autoScalingGroup:1:autoScalingGroupName/${group}`;
  const request = { action: "autoscaling:SetInstanceHealth", resource };
  return simulateSinglePolicy(buildWorkerLifecyclePolicy(config), request) === "allowed";
}

test.each([
  [true, true],
  [undefined, true],
  [false, false],
] as const)("with autoHeal %s, workers are replaced: %s", (autoHeal, isOn) => {
  const config = createConfig(autoHeal);
  expect(buildPlan(config).reconcile.target.autoHealPools).toEqual(isOn ? ["general"] : undefined);
  expect(mayMarkUnhealthy(config, "palisade-prod-worker-general-a")).toBe(isOn);
  expect(mayMarkUnhealthy(config, "palisade-staging-worker-general-a")).toBe(false);
  expect(JSON.stringify(buildPermissionsBoundary(config)).includes("SetInstanceHealth")).toBe(isOn);
});

test("while it is off, the function can't mark workers as unhealthy", () => {
  expect(buildWorkerLifecyclePolicy(createConfig(false)).Statement.flatMap(({ Action }) => Action)).toEqual([
    "autoscaling:DescribeAutoScalingGroups",
    "autoscaling:DescribeInstanceRefreshes",
    "autoscaling:CancelInstanceRefresh",
    "autoscaling:CompleteLifecycleAction",
    "autoscaling:RecordLifecycleActionHeartbeat",
  ]);
});
