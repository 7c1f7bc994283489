/** The `doctor` checks of the local tools, of the caller's identity, and of the resources that `bootstrap` creates. */
import { IAM } from "@aws-sdk/client-iam";
import type { StackConfig } from "../../../config/schema/schema";
import type { Plan } from "../../../model/plan";
import { waysBesidesBastion } from "../../../operations/access/routes";
import { missingTools } from "../../../operations/access/session";
import type { Caller } from "../../../operations/aws-identity";
import { spellCommand } from "../../../policy/spelling";
import { connect } from "../../lib/aws/client";
import { describeUnfinished } from "../bootstrap/backend";
import type { RenderPolicies } from "../bootstrap/documents";
import { planIam } from "../bootstrap/iam";
import type { Step } from "../bootstrap/step";
import type { BackendSurvey } from "../bootstrap/survey";
import { describeUntestedPulumi, requirePulumi } from "../up/pulumi";
import { listCodeDevices, NO_MFA_DEVICE, requireRoleCapable } from "../up/role-session";
import { gather, type Results, report } from "./result";

function reportPulumi(version: string): Results {
  const warning = describeUntestedPulumi(version);
  return warning === undefined ? report("pass", `pulumi ${version}`) : report("warn", warning);
}

/** Checks the Pulumi CLI's version and, if the plan has a bastion, that the tools for Session Manager are installed. */
export async function checkTools(plan: Plan): Promise<Results> {
  const pulumi = await gather([requirePulumi().then(reportPulumi)]);
  if (plan.access.bastion === undefined) return pulumi;
  const missing = missingTools();
  if (missing.length === 0) return [...pulumi, ...report("pass", "aws and session-manager-plugin are on PATH")];
  const others = waysBesidesBastion(plan);
  const fixes = [`install ${missing.join(" and ")}`, ...others].join(", or ");
  return [...pulumi, ...report(others.length > 0 ? "warn" : "fail", `up must reach the Kubernetes API; ${fixes}`)];
}

/** Checks that the caller is of a kind that can assume a role, and warns if an IAM user has no MFA device for codes. */
export async function checkIdentity({ account }: StackConfig, caller: Caller): Promise<Results> {
  requireRoleCapable(caller);
  const lacksMfa = caller.type === "user" && (await listCodeDevices(connect(IAM, account), caller)).length === 0;
  return lacksMfa ? report("warn", `${caller.arn} ${NO_MFA_DEVICE}`) : report("pass", caller.arn);
}

/** Checks that `bootstrap` has nothing left to change in the deploy roles and their IAM policies. */
export async function checkDeployRole(
  config: StackConfig,
  { stateKey, configKey }: BackendSurvey,
  render: RenderPolicies,
): Promise<Results> {
  const steps = await planIam(config, () => render(stateKey.arn, configKey.arn), {
    named: [],
    findDefault: async () => [],
  });
  return reportSteps(config, steps, "its policies are current");
}

/**
 * Converts pending `bootstrap` steps to results: one failure for all required steps, and a warning for each optional
 * step. If no required step is pending, the results include a pass with `passMessage`.
 */
export function reportSteps({ environment }: StackConfig, steps: readonly Step[], otherwise: string): Results {
  const warnings = steps.flatMap(({ text, isOptional }) =>
    isOptional ? report("warn", `${text}; run ${spellCommand("bootstrap", environment)}`) : [],
  );
  const [first, ...rest] = steps.filter(({ isOptional }) => !isOptional);
  if (first === undefined) return [...report("pass", otherwise), ...warnings];
  const more = rest.length === 0 ? "" : `, and ${rest.length} more`;
  return [...report("fail", describeUnfinished(environment, `left to do: ${first.text}${more}`)), ...warnings];
}
