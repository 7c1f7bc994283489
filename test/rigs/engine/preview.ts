/** `npx palisade preview <environment> --engine pulumi`: a preview by the real engine, with the policy pack and simulated providers. */

import { loadEnforcementLevels } from "../../../cli/evaluate/policy-settings";
import { type EnvironmentSelection, loadEnvironment } from "../../../cli/lib/environment";
import { ExitCode, ExpectedError } from "../../../cli/lib/exit";
import { cleanUpOnSignal } from "../../../cli/lib/run-command";
import { clearProgressLine, showProgressLine } from "../../../cli/lib/terminal";
import { POLICIES } from "../../../policy/catalog";
import { getEnforcementLevel, isEnforcementLevelLowered } from "../../../policy/levels";
import { fillInIssuerUrl } from "../../support/stack/changed-settings";
import { EngineStack, engineFailure } from "./engine-stack";
import { netChanges } from "./operations";
import { type EnginePreview, renderEnginePreview } from "./preview-table";
import { findPulumi } from "./pulumi-command";
import { previewFolder } from "./stack-folder";

export async function enginePreview(
  selection: EnvironmentSelection & { readonly json: boolean; readonly download: boolean },
): Promise<number> {
  const { plan, stackFile } = loadEnvironment(selection);
  const levels = loadEnforcementLevels(plan.environment);
  const pulumi = await findPulumi("PATH", selection.download).finally(clearProgressLine);
  const stack = await EngineStack.create(previewFolder(plan.environment), pulumi, fillInIssuerUrl(stackFile));
  const takeBack = cleanUpOnSignal(async () => {
    clearProgressLine();
    await stack.stop();
    stack.remove();
  });
  try {
    let operations = 0;
    const run = await stack
      .preview({
        onStep: () => {
          operations++;
          showProgressLine(`previewing on Pulumi ${pulumi.version}: ${operations} resources ...`);
        },
      })
      .finally(clearProgressLine);
    const violations = run.log.violations;
    const refused = violations.some(({ level }) => level === "mandatory");
    // If a preview fails for another reason than a policy, it says nothing about the environment.
    if (!run.succeeded && !refused) throw engineFailure(run);
    if (!run.log.policyPacks.includes("palisade")) throw new ExpectedError("the engine did not run the policy pack");
    const result: EnginePreview = {
      environment: plan.environment,
      engine: "pulumi",
      version: pulumi.version,
      passed: run.succeeded && !refused,
      resources: netChanges(run.log.changes).length,
      rules: POLICIES.length,
      lowered: POLICIES.filter((rule) => isEnforcementLevelLowered(rule, getEnforcementLevel(levels, rule))).map(
        ({ name }) => name,
      ),
      violations,
      milliseconds: Math.round(run.milliseconds),
    };
    process.stdout.write(selection.json ? `${JSON.stringify(result, null, 2)}\n` : renderEnginePreview(result, pulumi));
    for (const notice of run.printed.match(/Not evaluated by Palisade: .*/) ?? []) process.stderr.write(`${notice}\n`);
    return result.passed ? ExitCode.passed : ExitCode.failed;
  } finally {
    takeBack();
    stack.remove();
  }
}
