/** Creates Helm resources, and lists the policy pack's findings for them. */
import { judge } from "../../../../cli/evaluate/judge";
import type { StateResource } from "../../../../cli/evaluate/state-view";
import type { Finding } from "../../../../cli/evaluate/verdict";
import { RULES } from "../../../../policy/catalogue";
import { HELM_RELEASE } from "../../../../policy/kubernetes/helm-render";
import { readSuppressions } from "../../../../policy/suppressions";
import { type Inputs, resource, stateOf } from "../fixture";

export function createRelease(inputs: Inputs, type: string = HELM_RELEASE): StateResource {
  return resource(type, "shop", { namespace: "shop", ...inputs });
}

/** Returns the findings of the Kubernetes checklist items (K8S-) that these suppressions don't cover. */
export function listOpenFindings(
  resources: readonly StateResource[],
  ...entries: readonly object[]
): readonly Finding[] {
  const common = { id: "K8S-10", reason: "the platform team has read it", owner: "platform" };
  const suppressions = entries.map((entry) => ({ ...common, created: "2026-12-01", expires: "2027-02-28", ...entry }));
  const accepted = readSuppressions(JSON.stringify({ suppressions }), RULES, "2026-12-02");
  const { findings } = judge(stateOf(...resources), RULES, accepted);
  return findings.filter(({ id, suppression }) => id.startsWith("K8S-") && suppression === undefined);
}
