/**
 * Tells a reworded finding from a changed one. Each release may word its findings differently, so against the baseline
 * of another release, a new message alone doesn't show that the problem is new.
 */
import { listSettingChanges } from "../../model/change/settings";
import { getResourceNameFromUrn } from "../../model/state";
import { isFromStackFile } from "../../policy/stack/origin";
import type { MachineConfigDifference } from "./machine-fields";
import type { GateReport, ReportedFinding } from "./report";
import type { ResourceDifference } from "./resource-changes";

/** Returns whether only its wording can make a finding's message differ from the baseline's. */
export type RewordingTest = (finding: Pick<ReportedFinding, "urn" | "message">) => boolean;

interface ComparedReport {
  readonly release?: string | undefined;
  readonly configuration?: GateReport["configuration"] | undefined;
  readonly resources: GateReport["resources"];
}

/**
 * Returns a test that is true if another release wrote the baseline, and the change leaves alone what the finding is
 * about: its resource, and the team's resources that its message names, such as the binding of a role.
 *
 * A release also changes Palisade's own resources. Those count as changed only if the stack file has changed too, apart
 * from the version of its format.
 *
 * @param now The current report, with the objects of its changed Helm charts as resources.
 */
export function createRewordingTest(
  now: ComparedReport,
  before: ComparedReport,
  { resources, machines }: { readonly resources: ResourceDifference; readonly machines?: MachineConfigDifference },
): RewordingTest {
  if (now.release === before.release) return () => false;
  const changed = new Set([...resources.added, ...resources.changed, ...resources.removed]);
  const ofTeam = [...changed].filter((urn) => !isFromStackFile(urn));
  // An object of a chart is named "<chart>:<namespace>/<name>", and a message has only the last part.
  const changedNames = new Set(ofTeam.map((urn) => getResourceNameFromUrn(urn).replace(/^.*[:/]/, "")));
  const hasChangedKeys =
    now.configuration === undefined ||
    before.configuration === undefined ||
    listSettingChanges(before.configuration.settings, now.configuration.settings).some(
      ({ key }) => key !== "requirements.version",
    );
  const isChanged = (urn: string): boolean => {
    // Machine configurations are secrets, so their resources don't show as changed.
    if (isFromStackFile(urn)) return hasChangedKeys && (changed.has(urn) || (machines?.fields.length ?? 0) > 0);
    // An object that isn't among the compared resources counts as changed if its chart is.
    return changed.has(urn in now.resources ? urn : toChartUrn(urn));
  };
  return ({ urn, message }) => !isChanged(urn) && !message.split(/[\s,;:]+/).some((word) => changedNames.has(word));
}

/** Returns the URN of the Helm resource from which an object was rendered. */
function toChartUrn(urn: string): string {
  const [stack, project, types = "", name = ""] = urn.split("::");
  return [stack, project, types.replace(/\$[^$]*$/, ""), name.split(":")[0]].join("::");
}
