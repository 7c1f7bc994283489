/**
 * Previews an environment's program offline, in a child process of offline-check.ts. A process can run a program only
 * once, and the program may print secrets, hang or exit.
 */
import type { PropertyMap } from "../../../model/state";
import { isHelmResource } from "../../../policy/acceptance/finding-ids";
import { isPalisadeResource } from "../../../policy/acceptance/ownership";
import { listNestedStrings } from "../../../policy/stack/value";
import { recordProgramResourcesOffline } from "../../evaluate/program";
import { listSecretTexts } from "../../evaluate/state-view";
import { readSelectedStackFile } from "../../lib/environment";
import type { StackExport } from "../../offline/deployment";
import { PreviewPrivateKeyGenerator } from "../../offline/throw-away-keys";
import { listOfflineFindings, type OfflineFinding } from "./offline-findings";

export interface OfflineResult {
  readonly findings: readonly OfflineFinding[];
  /** The texts of the secrets in the values of the team's Helm charts. They must not be printed. */
  readonly chartSecrets: readonly string[];
  /** The texts in the inputs of the team's Kubernetes resources that are no secrets. */
  readonly plainTexts: readonly string[];
}

async function previewProgram(environment: string): Promise<OfflineResult> {
  const stackFile = readSelectedStackFile({ environment });
  const keys = new PreviewPrivateKeyGenerator();
  const { withSecrets, deployment: redacted } = await recordProgramResourcesOffline(stackFile, "recorded", keys);
  const listInputs = ({ deployment }: StackExport, isSelected: (urn: string) => boolean): readonly PropertyMap[] =>
    deployment.resources.filter(({ urn }) => isSelected(urn) && !isPalisadeResource(urn)).map(({ inputs }) => inputs);
  return {
    findings: listOfflineFindings(environment, withSecrets),
    chartSecrets: listSecretTexts(listInputs(withSecrets, isHelmResource)),
    plainTexts: listNestedStrings(listInputs(redacted, (urn) => urn.includes("kubernetes:"))),
  };
}

previewProgram(process.argv[2] ?? "").then(
  (result) => process.send?.(result, () => process.exit()),
  () => process.exit(1),
);
