import { loadEnvironment } from "../../cli/lib/environment";
import { planGateways } from "../../model/applications";
import { listGatewayTargetGroupNames } from "../../model/control-plane/cluster-target";
import { planGatewayObjects } from "../../model/kubernetes/gateway";
import { planLoadBalancers } from "../../model/network/load-balancers";
import { AwsTargetGroups } from "../../operations/reconcile/api-targets";
import { readStatusRows } from "../../operations/status";
import {
  type VerifyContext,
  verifyGatewayHealthAndAccessLogs,
  warnOfUnhealthyTargets,
} from "../../operations/verify/checks";
import { LOAD_BALANCERS } from "../support/model/node-ports";
import { selectReleasedSample } from "../support/stack/released-samples";

jest.mock("@aws-sdk/client-cloudwatch-logs", () => ({ paginateFilterLogEvents: () => [] }));
jest.mock("../../operations/aws-client", () => ({ createClient: () => ({}) }));

const { config, plan } = loadEnvironment(selectReleasedSample("prod"));
const secondGateway = { ...config.applications, domain: "second.example.com" };
const planBoth = (exposure: "networks" | "internet") =>
  planGateways({ ...config, applications: { ...config.applications, exposure, secondGateway } });
const gateways = planBoth("networks");
const HEALTHY = [{ arn: "", states: { a: "healthy" } }];
const fail = () => Promise.reject(new Error("down"));
const sources = {
  health: fail,
  backups: fail,
  restoreTest: fail,
  refreshes: fail,
  alarms: fail,
  volumes: fail,
  readsReplicas: true,
};

test.each<[Record<string, string> | undefined, string, string]>([
  [{ a: "healthy", b: "initial", c: "draining" }, "ok", "1 of 3 healthy, b initial, c draining"],
  [{ a: "healthy", b: "unhealthy" }, "failed", "1 of 2 healthy, b unhealthy; see"],
  [{ a: "initial" }, "failed", "0 of 1 healthy"],
  [{}, "failed", "0 of 0 healthy"],
  [undefined, "failed", "no target group palisade-prod-web2-pub"],
])("with the second gateway's targets %j, status is %s", async (states, state, detail) => {
  jest
    .spyOn(AwsTargetGroups.prototype, "list")
    .mockResolvedValueOnce(HEALTHY)
    .mockResolvedValueOnce(states ? [{ arn: "", states }] : []);
  expect(await readStatusRows({ ...plan, gateways }, sources)).toContainEqual({
    name: "gateways",
    state,
    detail: expect.stringContaining(`internal: 1 of 1 healthy; public: ${detail}`),
  });
});

test.each([
  [async () => HEALTHY, "ok", "front:30050: 1 of 1 healthy"],
  [async () => [{ arn: "", states: { a: "unhealthy" } }], "warning", "0 of 1 healthy, a unhealthy; see"],
  [async () => [], "warning", "no target group palisade-prod-http30050"],
  [fail, "warning", "down"],
])("status and verify only warn of a team's targets %#", async (list, state, detail) => {
  jest.spyOn(AwsTargetGroups.prototype, "list").mockImplementation(list);
  const declared = { ...config, network: { ...config.network, loadBalancers: LOAD_BALANCERS } };
  const rows = await readStatusRows({ ...plan, loadBalancers: planLoadBalancers(declared) }, sources);
  expect(rows).toContainEqual({ name: "load balancers", state, detail: expect.stringContaining(detail) });
  const [holds, seen] = await warnOfUnhealthyTargets({ config: declared } as VerifyContext);
  expect([holds, seen.startsWith("warning: "), seen.includes(detail)]).toEqual([true, state === "warning", true]);
});

test("verify fails for a healthy gateway whose access log doesn't arrive", async () => {
  jest.spyOn(AwsTargetGroups.prototype, "list").mockResolvedValue(HEALTHY);
  expect(await verifyGatewayHealthAndAccessLogs({ config, seconds: 0 } as VerifyContext)).toEqual([
    false,
    expect.stringContaining("no request of the public gateway in /palisade/prod/gateway"),
  ]);
});

test("the function knows every target group that a gateway can have", () => {
  const names = (["networks", "internet"] as const).flatMap(planBoth).map(({ loadBalancer }) => loadBalancer.name);
  expect(listGatewayTargetGroupNames(plan.reconcile.target.clusterName).toSorted()).toEqual(names.toSorted());
});

test("a Gateway changes only after its class exists", () => {
  const find = (kind: string) =>
    planGatewayObjects(config).find(({ objects }) => objects.some((one) => one.kind === kind));
  expect(find("Gateway")?.after).toContain(find("GatewayClass")?.name);
});
