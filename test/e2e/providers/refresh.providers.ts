/** `pulumi up --policy-pack policy` on a refreshed state of staging, with the real AWS provider on moto. */
import { CloudTrail } from "@aws-sdk/client-cloudtrail";
import { EC2 } from "@aws-sdk/client-ec2";
import { GuardDuty } from "@aws-sdk/client-guardduty";
import { KMS } from "@aws-sdk/client-kms";
import { cbor } from "@smithy/core/cbor";
import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import { selectResourcesForPolicies } from "../../../cli/lib/exported-state";
import type { StackFile } from "../../../config/read/stack-file";
import type { StateResource } from "../../../model/state";
import { POLICIES } from "../../../policy/catalog";
import { noRulesAddedOutsidePulumiPolicy } from "../../../policy/stack/additions";
import type { Moto } from "../../rigs/drills/moto";
import type { EngineRun, EngineStack } from "../../rigs/engine/engine-stack";
import { netChanges } from "../../rigs/engine/operations";
import { startAwsEmulator } from "../../rigs/providers/aws-emulator";
import { loadTestEnvironment } from "../../support/stack/test-environments";
import { onEngine, removeStacks, succeeded } from "../engine/engine-run";
import { changeSections } from "./every-feature";

const ADMIN_CIDRS = ["10.200.10.0/24", "10.200.20.0/24", "10.200.30.0/24"];

/** The first deployment sets no state for the functions' rules, like that of 0.7.0. */
const RULE_STATE = { file: "components/functions/management-function.ts", with: 'state: "ENABLED",', without: "/**/" };

let moto: Moto;
let stack: EngineStack;
let stackFile: StackFile;

/** The output that shows whether a resource is on, and the call that turns the resource off. */
interface Switch {
  readonly output: string;
  readonly turnOff: (id: string, region: string) => Promise<unknown>;
}

const SWITCHES: Readonly<Record<string, Switch>> = {
  "aws:cloudwatch/eventRule:EventRule": {
    output: "state",
    turnOff: (Name, region) =>
      callAws(`${region}/events`, "POST /", JSON.stringify({ Name }), { "x-amz-target": "AWSEvents.DisableRule" }),
  },
  "aws:cloudwatch/metricAlarm:MetricAlarm": {
    output: "actionsEnabled",
    turnOff: (name, region) =>
      callAws(`${region}/monitoring`, "POST /operation/DisableAlarmActions", cbor.serialize({ AlarmNames: [name] })),
  },
  "aws:cloudtrail/trail:Trail": {
    output: "enableLogging",
    turnOff: (Name) => new CloudTrail(moto.settings).stopLogging({ Name }),
  },
  "aws:dlm/lifecyclePolicy:LifecyclePolicy": {
    output: "state",
    turnOff: (id, region) => callAws(`${region}/dlm`, `PATCH /policies/${id}`, JSON.stringify({ State: "DISABLED" })),
  },
  "aws:guardduty/detector:Detector": {
    output: "enable",
    turnOff: (DetectorId) => new GuardDuty(moto.settings).updateDetector({ DetectorId, Enable: false }),
  },
  "aws:kms/key:Key": {
    output: "isEnabled",
    turnOff: (KeyId, region) => new KMS({ ...moto.settings, region }).disableKey({ KeyId }),
  },
};

/** Calls a service that has no client here, or that only our mocks in front of moto serve. No signature is checked. */
async function callAws(
  scope: string,
  request: string,
  body: string | Uint8Array,
  headers: Readonly<Record<string, string>> = {},
): Promise<void> {
  const [method = "", path = ""] = request.split(" ");
  const authorization = `AWS4-HMAC-SHA256 Credential=test/20260101/${scope}/aws4_request`;
  const response = await fetch(moto.address + path, {
    method,
    headers: { authorization, "content-type": "application/x-amz-json-1.1", ...headers },
    body: Buffer.from(body),
  });
  if (!response.ok) throw new Error(`${scope}: ${request} got status ${response.status}: ${await response.text()}`);
}

const listResources = (): readonly StateResource[] => stack.exported().deployment.resources ?? [];

/** Returns the setting of each switch in the state, by URN. */
function readSwitches(): Readonly<Record<string, unknown>> {
  return Object.fromEntries(
    listResources().flatMap(({ urn, type, outputs }) => {
      const output = SWITCHES[type]?.output;
      return output === undefined ? [] : [[urn, outputs?.[output]]];
    }),
  );
}

/** Returns the findings of `gate --state`. */
async function listGateFindings(): Promise<readonly string[]> {
  const state = selectResourcesForPolicies(await stack.exportedInClear());
  const { findings } = evaluatePoliciesOnState(state, [...POLICIES, noRulesAddedOutsidePulumiPolicy]);
  return findings.map(({ policy, urn, message }) => `${policy} ${urn}: ${message}`).sort();
}

async function listAdmittedNetworks(): Promise<readonly string[]> {
  const { SecurityGroups = [] } = await new EC2(moto.settings).describeSecurityGroups({});
  const ranges = SecurityGroups.flatMap(({ IpPermissions = [] }) => IpPermissions).flatMap(
    ({ IpRanges = [] }) => IpRanges,
  );
  return ADMIN_CIDRS.filter((cidr) => ranges.some(({ CidrIp }) => CidrIp === cidr));
}

function expectPackToPass(run: EngineRun): EngineRun {
  expect(run.log.violations.filter(({ level }) => level === "mandatory")).toEqual([]);
  expect(succeeded(run).log.policyPacks).toEqual(["palisade"]);
  return run;
}

/** Previews and deploys, as `pulumi up` does. The Automation API's own `up` skips the preview. */
async function deployWith(adminCidrs: readonly string[], refresh = false): Promise<EngineRun> {
  await stack.configure(changeSections(stackFile, { access: { adminCidrs } }));
  expectPackToPass(await stack.preview({ flags: { refresh } }));
  const run = expectPackToPass(await stack.up({ flags: { refresh } }));
  expect(await listAdmittedNetworks()).toEqual(adminCidrs);
  return run;
}

beforeAll(async () => {
  const staging = loadTestEnvironment("staging");
  moto = await startAwsEmulator(staging.plan.account);
  const { TransitGateway } = await new EC2(moto.settings).createTransitGateway({});
  stackFile = changeSections(staging.stackFile, {
    access: { adminCidrs: ADMIN_CIDRS, transitGatewayId: TransitGateway?.TransitGatewayId },
    logs: { threatDetection: "own" },
  });
  ({ stack } = await onEngine(stackFile, { real: ["aws", "tls", "random"], awsEndpoint: moto.address }));
  stack.edit({ file: RULE_STATE.file, find: RULE_STATE.with, replace: RULE_STATE.without });
  expectPackToPass(await stack.up());
  stack.edit({ file: RULE_STATE.file, find: RULE_STATE.without, replace: RULE_STATE.with });
});

afterAll(() => {
  moto?.stop();
  removeStacks();
});

test("a refresh changes no finding of the gate", async () => {
  const before = await listGateFindings();
  succeeded(await stack.refresh());
  const groups = listResources().filter(({ type }) => type === "aws:ec2/securityGroup:SecurityGroup");
  expect(JSON.stringify(groups.map(({ outputs }) => outputs?.["ingress"]))).toContain(ADMIN_CIDRS[2]);
  expect(await listGateFindings()).toEqual(before);
});

test("after that refresh, up removes an administrators' network, and changes no EventBridge rule", async () => {
  const { log } = await deployWith(ADMIN_CIDRS.slice(0, 2));
  expect(log.changes.filter(({ type }) => type.endsWith(":EventRule"))).toEqual([]);
});

test("up --refresh removes another network, and turns on everything that was turned off", async () => {
  const before = readSwitches();
  const switched = listResources().filter(({ urn }) => urn in before);
  expect(new Set(switched.map(({ type }) => type))).toEqual(new Set(Object.keys(SWITCHES)));
  expect(Object.values(before).filter((setting) => !/^(?:true|ENABLED)/.test(String(setting)))).toEqual([]);
  for (const { type, id = "", outputs } of switched) await SWITCHES[type]?.turnOff(id, String(outputs?.["region"]));

  const { log } = await deployWith(ADMIN_CIDRS.slice(0, 1), true);
  expect(netChanges(log.steps).filter(({ urn }) => urn in before)).toEqual(
    Object.keys(before)
      .sort()
      .map((urn) => ({ urn, change: "update" })),
  );
  succeeded(await stack.refresh());
  expect(readSwitches()).toEqual(before);
});
