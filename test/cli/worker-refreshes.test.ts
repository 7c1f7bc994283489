/** The AWS SDK against a loopback Auto Scaling and Lambda. test/operations/rollout-stop.environment.ts has whole rollouts. */
import { setTimeout as sleep } from "node:timers/promises";
import { waitForWorkerRollout } from "../../cli/commands/up/workers";
import { validateAndPlanEnvironment } from "../../cli/lib/environment";
import { buildPlan } from "../../model/plan";
import { AwsApi, awsVariables, nest, reject } from "../rigs/aws-api/aws-api";
import { readTestStackFile } from "../support/stack/test-environments";

jest.mock("node:timers/promises", () => ({ setTimeout: jest.fn() }));

const { config, plan } = validateAndPlanEnvironment(readTestStackFile("prod"));
const [group] = plan.workers;
/** Of the first group's latest refresh, one for each look. The other groups never had one. */
let statuses: string[];
/** The lifecycle state, the launch template version and the type of the first group's only instance. */
let instance: readonly [string, string, string];
/** The function's answers, one for each look. */
let reports: object[];
let keys: string[];
let printed: string;
let server: AwsApi;

beforeAll(async () => {
  server = await AwsApi.start({
    "autoscaling:DescribeInstanceRefreshes": ({ parameters, headers }) => {
      const isFirst = parameters.get("AutoScalingGroupName") === group?.name;
      const status = isFirst ? statuses.shift() : undefined;
      if (isFirst) keys.push(/Credential=(\w+)/.exec(headers.authorization ?? "")?.[1] ?? "");
      if (status === "denied") return reject(403, "AccessDenied");
      const members = status === undefined ? "" : nest("member Status", status);
      return nest("Response DescribeInstanceRefreshesResult InstanceRefreshes", members);
    },
    "autoscaling:DescribeAutoScalingGroups": () => {
      const [state, version, type] = instance;
      const template = (number: string) => nest("LaunchTemplateId", "lt-1") + nest("Version", number);
      const member = [
        nest("AutoScalingGroupName", group?.name ?? ""),
        nest(
          "MixedInstancesPolicy LaunchTemplate",
          nest("LaunchTemplateSpecification", template("2")) + nest("Overrides member InstanceType", "m7i.large"),
        ),
        nest(
          "Instances member",
          nest("LifecycleState", state) + nest("InstanceType", type) + nest("LaunchTemplate", template(version)),
        ),
      ];
      return nest("Response DescribeAutoScalingGroupsResult AutoScalingGroups member", member.join(""));
    },
    lambda: () => ({ departing: 0, unready: [], ...reports.shift() }),
  });
});
beforeEach(() => {
  [keys, printed, instance, reports] = [[], "", ["InService", "2", "m7i.large"], []];
  jest.mocked(sleep).mockClear();
  const { AWS_PROFILE: _, ...variables } = process.env;
  jest.replaceProperty(process, "env", { ...variables, ...awsVariables(server.url) });
  jest.spyOn(process.stderr, "write").mockImplementation((text) => {
    printed += String(text).replaceAll(/\s+/g, " ");
    return true;
  });
});
afterEach(() => jest.restoreAllMocks());
afterAll(() => server.stop());

test.each([
  [[], 0, 0],
  [["Successful"], 0, 0],
  [["Pending", "InProgress", "InProgress", "Successful"], 0, 3],
  [["InProgress", "Failed"], 1, 1],
  // The retry, in which Pulumi has nothing to do.
  [["Failed"], 1, 0],
  [["Cancelled"], 1, 0],
])("after the refresh states %j, up exits with %i", async (states, code, pauses) => {
  statuses = [...states];
  expect(await waitForWorkerRollout(plan, undefined, { waits: true, startedAt: new Date() })).toBe(code);
  expect(sleep).toHaveBeenCalledTimes(pauses);
  expect(/not fully deployed.*#(.*)/.exec(printed)?.[1]?.trim()).toBe(
    { Failed: "a-failed-instance-refresh", Cancelled: "a-blocked-drain" }[states.at(-1) ?? ""],
  );
  expect(printed.includes(`${group?.key} ${states[0]}`)).toBe(code + pauses > 0);
});

test.each([
  ["InProgress", 0],
  ["Failed", 1],
])("with --no-wait and a refresh that is %s, up exits with %i", async (status, code) => {
  statuses = [status];
  expect(await waitForWorkerRollout(plan, undefined, { waits: false, startedAt: new Date() })).toBe(code);
  expect(sleep).not.toHaveBeenCalled();
  expect(printed).toContain(status);
});

test.each<[typeof instance, number]>([
  [["Terminating", "1", "m7i.large"], 2],
  [["Terminating:Wait", "1", "m7i.large"], 2],
  [["Terminating:Wait", "2", "m6i.large"], 2],
  // A scale-in.
  [["Terminating:Wait", "2", "m7i.large"], 0],
])("after an earlier refresh, with the instance %j, up waits %i times", async (given, pauses) => {
  [statuses, instance, reports] = [Array(3).fill("Successful"), given, [{ departing: 24 }, { departing: 1 }]];
  expect(await waitForWorkerRollout(plan, undefined, { waits: true, startedAt: new Date() })).toBe(0);
  expect(sleep).toHaveBeenCalledTimes(pauses);
  expect(/24 old workers are leaving.*1 old worker is leaving/.test(printed)).toBe(pauses > 0);
});

test.each([
  ["a refresh that makes no progress", {}, 12, /no old worker has left for 6 hours/],
  ["an answer that can't be read", { departing: "?" }, 1, /the workers can't be checked/],
])("up gives up on %s", async (_name, report, pauses, text) => {
  [statuses, reports] = [Array(20).fill("InProgress"), Array(20).fill(report)];
  const start = Date.now();
  jest.spyOn(Date, "now").mockImplementation(() => start + 30 * 60_000 * jest.mocked(sleep).mock.calls.length);
  expect(await waitForWorkerRollout(plan, undefined, { waits: true, startedAt: new Date(start) })).toBe(1);
  expect(sleep).toHaveBeenCalledTimes(pauses);
  expect(printed).toMatch(text);
});

test.each([
  ["Cancelled", {}],
  ["Successful", { stop: "the new workers have failed" }],
])("a step of failover only warns of a stopped rollout whose refresh is %s", async (status, report) => {
  [statuses, instance, reports] = [[status], ["Terminating:Wait", "1", "m7i.large"], [report]];
  expect(await waitForWorkerRollout(plan, undefined, { waits: true, startedAt: new Date(), isStep: true })).toBe(0);
  expect(sleep).not.toHaveBeenCalled();
  expect(printed).toMatch(/^Warning: The workers are not all up to date/);
});

test("a group in an unavailable zone is not awaited", async () => {
  statuses = ["Failed"];
  const account = { ...config.account, unavailableZone: group?.zone ?? "" };
  expect(
    await waitForWorkerRollout(buildPlan({ ...config, account }), undefined, { waits: true, startedAt: new Date() }),
  ).toBe(0);
});

test("a refresh that cannot be read is no success", async () => {
  statuses = ["denied"];
  expect(await waitForWorkerRollout(plan, undefined, { waits: true, startedAt: new Date() })).toBe(2);
  expect(printed).toMatch(/Pulumi has succeeded.*autoscaling:DescribeInstanceRefreshes/);
});

test("the role's session is renewed before it ends", async () => {
  statuses = ["InProgress", "InProgress", "Successful"];
  const issue = (accessKeyId: string, minutes: number) => ({
    ...{ accessKeyId, secretAccessKey: "test", sessionToken: "test" },
    expiration: new Date(Date.now() + minutes * 60_000),
  });
  const renew = jest.fn().mockResolvedValueOnce(issue("SECOND", 1)).mockResolvedValue(issue("THIRD", 60));
  expect(
    await waitForWorkerRollout(
      plan,
      { role: "", first: issue("FIRST", -1), renew },
      { waits: true, startedAt: new Date() },
    ),
  ).toBe(0);
  expect([keys, renew.mock.calls.length]).toEqual([["SECOND", "THIRD", "THIRD"], 2]);
});
