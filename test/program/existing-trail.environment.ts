/** With an existing trail, the rule in us-east-1 stays unless the stack file turns it off. Its alarms are then assumed. */
import { buildChecklistResults } from "../../cli/commands/report/items";
import { evaluatePoliciesOnState, type PulumiStateForPolicies } from "../../cli/evaluate/evaluator";
import { buildGateReport } from "../../cli/review/report";
import { securityEventsRaiseAlarmPolicy } from "../../policy/monitoring/account-alarms";
import { EditableState } from "../support/policy/recorded-states";
import { changeStackFileSection } from "../support/stack/changed-settings";
import { recordStackFile } from "../support/stack/recorded-environment";
import { readTestStackFile } from "../support/stack/test-environments";

const EXISTING = { mode: "existing", arn: "arn:aws:cloudtrail:eu-central-1:999988887777:trail/organization" };
const ASSUMPTION = /alarms for the root user and for sign-ins without MFA/;
const RULE = "aws:cloudwatch/eventRule:EventRule";
let withoutRule: PulumiStateForPolicies;

async function record(trail: object, disabledParts: readonly string[]): Promise<PulumiStateForPolicies> {
  const file = changeStackFileSection(readTestStackFile("staging"), "logs", { trail, threatDetection: "own" });
  const values = { ...file.values, "palisade:disabledParts": JSON.stringify(disabledParts) };
  return (await recordStackFile({ ...file, values })).withSecrets;
}

function listFindings(state: PulumiStateForPolicies): string {
  const { findings } = evaluatePoliciesOnState(state, [securityEventsRaiseAlarmPolicy]);
  return findings.map(({ message }) => message).join();
}

beforeAll(async () => {
  withoutRule = await record(EXISTING, ["sign-in-forwarding"]);
});

test("without us-east-1, the gate passes, and the report assumes the sign-in alarms", () => {
  expect(withoutRule.deployment.resources.filter(({ inputs }) => inputs?.["region"] === "us-east-1")).toEqual([]);
  expect(listFindings(withoutRule)).toBe("");
  const report = buildGateReport("staging", "a test", withoutRule, evaluatePoliciesOnState(withoutRule));
  expect(report.passed).toBe(true);
  const items = buildChecklistResults(report).flatMap((section) => section.items);
  expect(items.find(({ id }) => id === "MON-07")?.result).toBe("assumed");
  const rule = report.rules.find(({ assumed }) => ASSUMPTION.test(JSON.stringify(assumed ?? [])));
  expect(rule?.id).toBe("MON-07");
});

test("the home region's rules are still required", () => {
  const stack = new EditableState(withoutRule);
  stack.remove(stack.named(RULE, "alarms-root-use"));
  expect(listFindings(stack.state)).toContain("no alarm is raised when the root user signs in");
});

test("a stack file that doesn't turn the rule off keeps it, and fails if the program removes it", async () => {
  const stack = new EditableState(await record(EXISTING, []));
  expect(listFindings(stack.state)).toBe("");
  stack.remove(stack.named(RULE, "alarms-account-sign-in-forwarding-us-east-1"));
  expect(listFindings(stack.state)).toContain("no rule there forwards it");
});

test("an own trail without sign-in alarms still needs the rule", async () => {
  expect(listFindings(await record({ mode: "own", signInAlarms: false }, ["sign-in-forwarding"]))).toContain(
    "no rule there forwards it",
  );
});
