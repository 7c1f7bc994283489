/** Records resources of every AWS type that the program creates. */
import { ROOT } from "../../../cli/lib/root";
import type { DeploymentResource } from "../../../cli/offline/deployment";
import { readStackFile } from "../../../config/read/stack-file";
import { changed } from "./changed-settings";
import { ENVIRONMENTS, recordedResources, recordedStack } from "./recorded-environment";

export async function recordAwsResources(): Promise<readonly DeploymentResource[]> {
  // The environments are recorded one after the other, because a recording uses the SDK's global state.
  const resources: DeploymentResource[] = [];
  for (const name of ENVIRONMENTS) resources.push(...(await recordedResources(name)));
  // Neither environment creates the account's GuardDuty detector.
  const guarded = await recordedStack(changed(readStackFile(ROOT, "staging"), "logs", { threatDetection: "own" }));
  resources.push(...guarded.deployment.deployment.resources.filter(({ type }) => type.startsWith("aws:guardduty/")));
  // Neither environment creates a weighted DNS record.
  const shared = await recordedStack(changed(readStackFile(ROOT, "prod"), "applications", { dnsRecord: "shared" }));
  resources.push(...shared.deployment.deployment.resources.filter(({ inputs }) => "setIdentifier" in inputs));
  return resources.filter(({ type, custom }) => custom && type.startsWith("aws:"));
}
