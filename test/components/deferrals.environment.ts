/** The states are offline previews, and EC2 is a mock. test/e2e/engine/deferrals.engine.ts has the real engine. */
import * as ec2 from "@pulumi/aws/ec2";
import type { PulumiStateForPolicies } from "../../cli/evaluate/evaluator";
import { validateAndPlanEnvironment } from "../../cli/lib/environment";
import { listAllowedVpnEndpoints } from "../../components/run/expired-revocation-list";
import { mustDeferHealthCheckMove } from "../../components/run/health-check-move";
import { type DeployedResource, readDeployedEnvironment } from "../../model/change/deployed";
import { createRevocationList } from "../support/pki/revocation-list";
import { EditableState } from "../support/policy/recorded-states";
import { evaluateWithSuppressions } from "../support/policy/suppressed-evaluation";
import { changeStackFileSection } from "../support/stack/changed-settings";
import { recordStackFile } from "../support/stack/recorded-environment";
import { readTestStackFile } from "../support/stack/test-environments";

jest.mock("@pulumi/aws/ec2/getInstances", () => ({ getInstances: jest.fn() }));

const GATEWAY = { exposure: "networks", pool: "general", domain: "apps.example.com" };
const stackFile = changeStackFileSection(readTestStackFile("prod"), "applications", GATEWAY);
const { plan, config } = validateAndPlanEnvironment(stackFile);
let before: readonly DeployedResource[];
let after: readonly DeployedResource[];
let withSecrets: PulumiStateForPolicies;

/** Returns what a resource is in an environment that was deployed without Envoy's drain. */
function removeDrain(resource: DeployedResource): readonly DeployedResource[] {
  const { urn, inputs } = resource;
  if (/Service::.*-gateway-health$/.test(urn)) return [];
  if (urn.includes("Workers::")) return [{ ...resource, outputs: {} }];
  if (urn.includes("Gateway::")) return [{ ...resource, inputs: { spec: { listeners: [{ name: "https" }] } } }];
  if (!urn.endsWith("TargetGroup::web-load-balancer")) return [resource];
  return [{ ...resource, inputs: { ...(inputs as object), healthCheck: { port: "8443" } } }];
}

beforeAll(async () => {
  const recorded = await recordStackFile(stackFile);
  after = recorded.deployment.deployment.resources;
  before = after.flatMap(removeDrain);
  withSecrets = recorded.withSecrets;
});

test.each([
  ["the drain is being added", true, /./, 0],
  ["an earlier worker is left", true, /TargetGroup::/, 1],
  ["the workers' update was held back or has failed", true, /TargetGroup::|Workers::/, 0],
  ["the Service is missing", true, /TargetGroup::|Service::/, 0],
  ["the Gateway lacks its listener", true, /TargetGroup::|Gateway::/, 0],
  ["every worker is replaced", false, /TargetGroup::/, 0],
  ["it has already moved, and workers are replaced again", false, /^$/, 1],
])("if %s, the health check's move is deferred: %s", async (_, expected, unchanged, earlierWorkers) => {
  const state = [
    ...before.filter(({ urn }) => unchanged.test(urn)),
    ...after.filter(({ urn }) => !unchanged.test(urn)),
  ];
  jest.mocked(ec2.getInstances).mockImplementation(async (args) => {
    const isFiltered = args?.filters?.some(({ name }) => name === "tag:aws:ec2launchtemplate:version");
    return { ids: isFiltered || earlierWorkers === 0 ? ["i-new"] : ["i-new", "i-old"] } as ec2.GetInstancesResult;
  });
  expect(await mustDeferHealthCheckMove(plan, readDeployedEnvironment(state), {})).toBe(expected);
});

test.each([
  ["8443", true],
  ["30099", false],
  ["8080", false],
])("a health check of the port %s passes the policies: %s", (port, expected) => {
  const edited = new EditableState(withSecrets);
  edited.change(edited.named("aws:lb/targetGroup:TargetGroup", "web-load-balancer"), { healthCheck: { port } });
  expect(evaluateWithSuppressions(edited.state).passed).toBe(expected);
});

test("a new gateway gets the planned health check at once", async () => {
  expect(await mustDeferHealthCheckMove(plan, readDeployedEnvironment([]), {})).toBe(false);
});

test("an expired revocation list allows only the VPN endpoint that is already open", async () => {
  const listAllowed = async (days: number, state: readonly DeployedResource[]) => {
    const clientVpn = { ...config.access.clientVpn, revocationList: await createRevocationList(days) };
    const loaded = validateAndPlanEnvironment(changeStackFileSection(stackFile, "access", { clientVpn }));
    return await listAllowedVpnEndpoints(loaded.plan, readDeployedEnvironment(state));
  };
  const closed = after.filter(({ urn }) => !urn.includes("NetworkAssociation::"));
  expect(await listAllowed(1, closed)).toBeUndefined();
  expect(await listAllowed(-1, closed)).toEqual([]);
  expect(await listAllowed(-1, after)).toContain(after.find(({ urn }) => urn.endsWith(":Endpoint::client-vpn"))?.id);
});
