import { evaluatePoliciesOnState } from "../../cli/evaluate/evaluator";
import { validateAndPlanEnvironment } from "../../cli/lib/environment";
import type { StackFile } from "../../config/read/stack-file";
import {
  findOptionalPartByUrn,
  OPTIONAL_ADD_ONS,
  OPTIONAL_AWS_PARTS,
  OPTIONAL_PARTS,
  type OptionalPartName,
} from "../../config/schema/optional-parts";
import { listAlarmNames } from "../../model/monitoring/alarm-names";
import { EVERY_FEATURE } from "../e2e/providers/every-feature";
import { changeStackFileSection } from "../support/stack/changed-settings";
import { getLogicalResourceName, getRecordedEnvironment, recordStackFile } from "../support/stack/recorded-environment";
import { readTestStackFile } from "../support/stack/test-environments";

const SWITCHED = Object.keys({ ...OPTIONAL_AWS_PARTS, ...OPTIONAL_ADD_ONS }) as OptionalPartName[];

/** The rule in us-east-1 exists only without the alarms on the trail. */
const WITH_FORWARDING = changeStackFileSection(readTestStackFile("staging"), "logs", {
  trail: { mode: "own", signInAlarms: false },
});

function turnOff(file: StackFile, names: readonly OptionalPartName[]): StackFile {
  const addOns = names.filter((name) => name in OPTIONAL_ADD_ONS).map((name) => [name, { enabled: false }]);
  const values = {
    ...file.values,
    "palisade:disabledParts": JSON.stringify(names.filter((name) => name in OPTIONAL_AWS_PARTS)),
  };
  return changeStackFileSection({ ...file, values }, "addOns", Object.fromEntries(addOns));
}

test("only guards depend on an optional resource without being optional", async () => {
  const { resources } = (await recordStackFile(EVERY_FEATURE)).deployment.deployment;
  const dependents = resources.filter(
    ({ urn, dependencies = [] }) => !findOptionalPartByUrn(urn) && dependencies.some(findOptionalPartByUrn),
  );
  expect(dependents.map(getLogicalResourceName).sort()).toEqual(["destroy-guard", "volume-guard"]);
  expect(new Set(resources.flatMap(({ urn }) => findOptionalPartByUrn(urn) ?? []))).toEqual(
    new Set(Object.keys(OPTIONAL_PARTS)),
  );
});

test("IRSA cannot be turned off under cert-manager", () => {
  expect(() => validateAndPlanEnvironment(turnOff(EVERY_FEATURE, ["irsa"]))).toThrow(
    "has irsa, which cert-manager needs",
  );
});

test.each([...SWITCHED.map((name) => [name, [name]] as const), ["all of them", SWITCHED] as const])(
  "turning off %s removes only optional resources, changes no node, and has only suppressible findings",
  async (_, names) => {
    const hasForwarding = names.includes("sign-in-forwarding");
    const file = turnOff(hasForwarding ? WITH_FORWARDING : readTestStackFile("staging"), names);
    const { plan } = validateAndPlanEnvironment(file);
    const [before, { withSecrets: judged }] = [
      (await (hasForwarding ? recordStackFile(WITH_FORWARDING) : getRecordedEnvironment("staging"))).withSecrets,
      await recordStackFile(file),
    ];
    const left = judged.deployment.resources.filter(({ custom }) => custom);
    const gone = before.deployment.resources.filter(
      ({ urn, custom }) => custom && !left.some((one) => one.urn === urn),
    );
    expect(gone.map(({ urn }) => findOptionalPartByUrn(urn))).toEqual(expect.arrayContaining([...names]));
    expect(gone.filter(({ urn }) => !findOptionalPartByUrn(urn)).map(getLogicalResourceName)).toEqual([]);
    // up names a part's own protected resources.
    expect(
      gone.filter(({ urn, protect }) => protect && !names.some((name) => name === findOptionalPartByUrn(urn))),
    ).toEqual([]);
    const remains = left
      .filter(({ urn }) => plan.disabledParts.some((name) => name === findOptionalPartByUrn(urn)))
      .map(getLogicalResourceName);
    // The bucket becomes private.
    expect(remains.filter((name) => name !== "storage-issuer")).toEqual([]);
    expect(left.filter(({ type }) => type.endsWith(":MetricAlarm"))).toHaveLength(listAlarmNames(plan).length);
    expect(plan.machines).toEqual(validateAndPlanEnvironment(readTestStackFile("staging")).plan.machines);

    const known = new Set(evaluatePoliciesOnState(before).findings.map(({ policy, message }) => policy + message));
    const findings = evaluatePoliciesOnState(judged).findings.filter(
      ({ policy, message }) => !known.has(policy + message),
    );
    // Other policies report exactly the parts that CMP-11 leaves out.
    expect(findings.some(({ id }) => id !== "CMP-11")).toBe(names.some((name) => !OPTIONAL_PARTS[name].hasNoPolicy));
    expect(findings).not.toEqual([]);
    expect(findings.filter(({ severity }) => severity === "critical")).toEqual([]);
  },
);
