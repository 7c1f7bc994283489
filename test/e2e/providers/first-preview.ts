/** The first `pulumi preview --policy-pack policy` in an empty account, with all four real providers. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { validateAndPlanEnvironment } from "../../../cli/lib/environment";
import type { StackFile } from "../../../config/read/stack-file";
import { ADD_ON_CHARTS } from "../../../model/add-ons/catalog";
import { getLocalChartPath } from "../../../model/add-ons/release";
import type { Moto } from "../../rigs/drills/moto";
import type { EngineRun, EngineStack } from "../../rigs/engine/engine-stack";
import { PROVIDERS } from "../../rigs/engine/mock-plugins";
import { startAwsEmulator } from "../../rigs/providers/aws-emulator";
import { onEngine, removeStacks, succeeded } from "../engine/engine-run";

let moto: Moto | undefined;

export function removeAccount(): void {
  moto?.stop();
  removeStacks();
}

export async function createStack(stackFile: StackFile): Promise<EngineStack> {
  moto = await startAwsEmulator(validateAndPlanEnvironment(stackFile).plan.account);
  const { stack } = await onEngine(stackFile, { real: PROVIDERS, awsEndpoint: moto.address });
  // The Kubernetes provider loads each chart, and tests download nothing. Helm takes a folder in place of an archive.
  for (const chart of ADD_ON_CHARTS) {
    const text = `apiVersion: v2\nname: ${chart.name}\nversion: ${chart.version}\n`;
    write(join(stack.folder, "project", getLocalChartPath(chart), "Chart.yaml"), text);
  }
  return stack;
}

export function write(file: string, text: string): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}

/** A message has the policy's statement, the finding, and sometimes advice. */
export function listViolations({ log }: EngineRun): readonly string[] {
  return log.violations
    .filter(({ level }) => level === "mandatory")
    .map(({ policy, urn, message }) => `${policy} ${urn.split("::").at(-1)}: ${message.trim().split("\n")[1]}`)
    .sort();
}

export function expectPassed(run: EngineRun): void {
  expect(listViolations(run)).toEqual([]);
  expect(succeeded(run).log.policyPacks).toEqual(["palisade"]);
  // A default that no mock returns.
  expect(run.log.returned.find(({ type }) => type === "aws:ec2/vpc:Vpc")?.outputs["instanceTenancy"]).toBe("default");
}
