/** Records resources of every AWS type that the program creates. */
import { join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import type { RecordedResource } from "../../../cli/offline/deployment";
import { readStackFile } from "../../../config/read/stack-file";
import { changeStackFileSection } from "./changed-settings";
import { getRedactedResources, recordStackFile, TEST_ENVIRONMENT_NAMES } from "./recorded-environment";
import { readReleasedSample } from "./released-samples";

export async function recordAwsResources(): Promise<readonly RecordedResource[]> {
  // The environments are recorded one after the other, because a recording uses the SDK's global state.
  const resources: RecordedResource[] = [];
  for (const name of TEST_ENVIRONMENT_NAMES) resources.push(...(await getRedactedResources(name)));
  // Neither environment creates the account's GuardDuty detector, or a metric filter.
  const guarded = await recordStackFile(
    changeStackFileSection(readReleasedSample("staging"), "logs", {
      threatDetection: "own",
      trail: { mode: "own", signInAlarms: true },
    }),
  );
  resources.push(
    ...guarded.deployment.deployment.resources.filter(({ type }) => /:(?:Detector|LogMetricFilter)$/.test(type)),
  );
  // Neither environment creates a weighted DNS record.
  const shared = await recordStackFile(
    changeStackFileSection(readReleasedSample("prod"), "applications", { dnsRecord: "shared" }),
  );
  resources.push(...shared.deployment.deployment.resources.filter(({ inputs }) => "setIdentifier" in inputs));
  resources.push(...(await recordDnsFirewall()));
  return resources.filter(({ type, custom }) => custom && type.startsWith("aws:"));
}

/** Records the DNS Firewall of the air-gapped example, in the order of registration. Only an isolated VPC has one. */
export async function recordDnsFirewall(): Promise<readonly RecordedResource[]> {
  const { deployment } = await recordStackFile(readStackFile(join(PALISADE_ROOT, "examples/air-gapped"), "prod"));
  return deployment.deployment.resources.filter(({ type }) => type.startsWith("aws:route53/resolverFirewall"));
}
