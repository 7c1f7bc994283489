import type { ClusterTarget } from "../../model/control-plane/cluster-target";
import { isRefreshRunning } from "../../operations/instance-refreshes";
import { AwsCloudOperations } from "../../operations/reconcile/aws-cloud";
import { createWorkerGroupsClient } from "../../operations/reconcile/worker-groups";
import { answerFrom } from "../rigs/aws-api/answers";
import { AwsApi, nest, type Reply } from "../rigs/aws-api/aws-api";

// Lambda answers with 200 even if the function fails.
const FAILURE: Reply = (response) =>
  response.writeHead(200, { "x-amz-function-error": "Unhandled" }).end('{"errorMessage":"no member answers"}');
const TARGET = { environment: "test", region: "eu-central-1", endpoint: "https://api.test.internal:6443" };
const WORKER = {
  state: "running",
  launched: new Date(0),
  address: "10.0.0.9",
  tags: { "palisade:environment": "test", "palisade:role": "worker", "aws:autoscaling:groupName": "workers" },
};
const INSTANCES = [
  ["i-serving", "InService", "Healthy"],
  ["i-marked", "InService", "Unhealthy"],
  ["i-draining", "Terminating:Wait", "Healthy"],
  ["i-ending", "Terminating:Proceed", "Healthy"],
  ["i-standby", "Standby", "Healthy"],
  ["i-new", "Pending:Wait", "Healthy"],
] as const;
let aws: AwsApi;

function describeGroup(suspended: string): string {
  const instances = INSTANCES.map(([id, state, health]) =>
    nest("member", nest("InstanceId", id) + nest("LifecycleState", state) + nest("HealthStatus", health)),
  );
  const fields = [
    nest("DesiredCapacity", 3),
    nest("AvailabilityZones member", "eu-central-1a"),
    nest("Tags member", nest("Key", "palisade:pool") + nest("Value", "general")),
    nest("SuspendedProcesses member ProcessName", suspended),
    nest("Instances", instances.join("")),
  ];
  return nest("member", fields.join(""));
}

beforeAll(async () => {
  aws = await AwsApi.start({
    ...answerFrom({
      instances: () => [
        { ...WORKER, id: "i-0healthy" },
        { ...WORKER, id: "i-0isolated", tags: { ...WORKER.tags, "palisade:isolated": "true" } },
        { ...WORKER, id: "i-0disrupted", isDisrupted: true },
      ],
      console: () => undefined,
      secret: () => undefined,
      object: () => undefined,
      putObject: () => undefined,
    }),
    "autoscaling:DescribeAutoScalingGroups": () =>
      nest(
        "Response DescribeAutoScalingGroupsResult AutoScalingGroups",
        ["AZRebalance", "Launch"].map(describeGroup).join(""),
      ),
    // Each group is named after the status of its instance refresh.
    "autoscaling:DescribeInstanceRefreshes": ({ parameters }) => {
      const status = parameters.get("AutoScalingGroupName") ?? "";
      const refreshes = status === "none" ? "" : nest("member Status", status);
      return nest("Response DescribeInstanceRefreshesResult InstanceRefreshes", refreshes);
    },
    lambda: ({ path }) => (path.includes("/failing/") ? FAILURE : {}),
  });
  Object.assign(process.env, aws.variables);
});
afterAll(() => aws.stop());

it("the backup before a removal fails if the backup function does", async () => {
  const cloud = new AwsCloudOperations(TARGET as ClusterTarget);
  await expect(cloud.backUp("working")).resolves.toBeUndefined();
  await expect(cloud.backUp("failing")).rejects.toMatchObject({
    step: "backup",
    message: "failing failed (no member answers)",
  });
});

describe("the healing of workers", () => {
  it("sees which worker is isolated", async () => {
    const cloud = new AwsCloudOperations(TARGET as ClusterTarget);
    expect(await cloud.workers("i-0isolated")).toMatchObject([{ isIsolated: true }]);
    expect(await cloud.workers("i-0healthy")).toMatchObject([{ isIsolated: false }]);
  });

  it("sees which instances serve or depart, and whether somebody has suspended their replacement", async () => {
    expect(await createWorkerGroupsClient(TARGET as ClusterTarget).list()).toMatchObject([
      {
        pool: "general",
        zone: "eu-central-1a",
        desiredCapacity: 3,
        isSuspended: false,
        inService: ["i-serving"],
        departing: ["i-marked", "i-draining", "i-ending"],
      },
      { isSuspended: true },
    ]);
  });

  it.each([
    ["none", undefined],
    ["Successful", false],
    ["Cancelled", false],
    ["InProgress", true],
    ["Cancelling", true],
  ])("takes an instance refresh with the status %s as unfinished: %s", async (status, expected) => {
    const refresh = await createWorkerGroupsClient(TARGET as ClusterTarget).readRefresh(status);
    expect(refresh && isRefreshRunning(refresh)).toBe(expected);
  });
});

describe("during a zone's outage", () => {
  it("finds a worker in another zone, so that it can be admitted or drained", async () => {
    const cloud = new AwsCloudOperations(TARGET as ClusterTarget);
    expect(await cloud.workers("i-0healthy")).toMatchObject([{ id: "i-0healthy", group: "workers" }]);
    expect(await cloud.workers("i-0unknown")).toEqual([]);
  });

  it("never reports an instance as absent because EC2 could not describe it", async () => {
    const cloud = new AwsCloudOperations(TARGET as ClusterTarget);
    const failure = { step: "find-instances", message: "ec2:DescribeInstances failed (Unavailable)" };
    await expect(cloud.workers("i-0disrupted")).rejects.toMatchObject(failure);
    await expect(cloud.workers()).rejects.toMatchObject(failure);
    await expect(cloud.instances()).rejects.toMatchObject(failure);
  });
});
