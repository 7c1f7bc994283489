/** What `protection.functionBoundRoles` changes. runtime.providers.ts evaluates the functions' recorded requests. */
import { getLambdaFunctionArn } from "../../model/arns";
import { planRoles } from "../../model/iam/roles";
import { planEventRules } from "../../model/monitoring/event-rules";
import { listEffectsOfEdits } from "../support/model/change/edited-configs";
import { prodConfig } from "../support/model/environments";
import { simulateSinglePolicy } from "../support/model/iam-evaluator";

const bound = { ...prodConfig, protection: { ...prodConfig.protection, functionBoundRoles: true } };
const [READ, SIGN] = ["secretsmanager:GetSecretValue", "kms:Sign"];

it.each([
  ["provisioning", "reconcile"],
  ["etcd-backup", "etcd-backup"],
  ["talosconfig", "talosconfig"],
  ["certificate-monitor", "certificate-monitor"],
] as const)("%s uses the keys only in its own function", (role, name) => {
  const own = getLambdaFunctionArn(bound, name);
  const decide = (action: string, source?: string, config = bound) => {
    const { policies = [] } = planRoles(config).find(({ key }) => key === role) ?? {};
    const attached = { Effect: "Allow", Action: "*", Resource: "*" } as const;
    const Statement = [attached, ...policies.flatMap(({ document }) => document.Statement)];
    const context: Record<string, string> = source === undefined ? {} : { "lambda:SourceFunctionArn": source };
    return simulateSinglePolicy({ Statement }, { action, resource: "*", context });
  };
  const unbound = { ...bound, protection: { ...bound.protection, functionBoundRoles: false } };
  for (const action of [READ, SIGN]) {
    for (const source of [own, `${own}:$LATEST`]) expect(decide(action, source)).toBe("allowed");
    for (const source of [`${own}2`, `${own}2:$LATEST`, undefined]) expect(decide(action, source)).toBe("denied");
    expect(decide(action, `${own}2`, unbound)).toBe("allowed");
  }
  expect(decide("ec2:CreateNetworkInterface", `${own}:$LATEST`)).toBe("denied");
  // Lambda's own calls have no source function.
  expect([decide("kms:Decrypt"), decide("ec2:CreateNetworkInterface")]).toEqual(["allowed", "allowed"]);
});

it.each([
  [110, true],
  [190, false],
])(
  "the rule fits the quota with five deploy roles' ARNs of %i characters, and matches errors: %s",
  (length, errors) => {
    const deployRoleArns = [..."abcde"].map((letter) => "arn:aws:iam::111122223333:role/".padEnd(length, letter));
    const rules = planEventRules({ ...bound, account: { ...bound.account, deployRoleArns } });
    const pattern = JSON.stringify(rules.find(({ key }) => key === "secret-read")?.pattern);
    expect(pattern.length).toBeLessThanOrEqual(2048);
    expect([pattern.includes("errorMessage"), pattern.includes("errorCode")]).toEqual([errors, true]);
  },
);

it("the gate describes both directions, and neither needs bootstrap", () => {
  const base = { "account.permissionsBoundaryArn": "arn:aws:iam::111122223333:policy/boundary" };
  const set = (value: boolean) => ({ "protection.functionBoundRoles": value });
  expect(listEffectsOfEdits(set(true), { ...base, ...set(false) })).toMatchObject([{ kind: "access" }]);
  expect(listEffectsOfEdits(set(false), base)).toMatchObject([{ kind: "protection" }]);
  expect(listEffectsOfEdits(set(true), base)).toEqual([]);
});
