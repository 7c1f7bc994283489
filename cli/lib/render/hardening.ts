/** Prints each measure of the hardening guide with its value in the machine configurations. */

import { partOf } from "../../../config/read/schema-walk";
import { grouped } from "../../../model/grouped";
import { machineDocuments } from "../../../model/machine/documents";
import { HARDENING, type HardeningRow, placeText, valueAt } from "../../../model/machine/hardening";
import type { MachinePlan } from "../../../model/machine/plan";
import { NAMED_SECRETS } from "../../../model/machine/redaction";
import { groupedTable } from "../terminal";

/** A measure with its value on the environment's control planes. Secrets are shown by name. */
export interface Measure extends Pick<HardeningRow, "section" | "measure" | "items"> {
  /** Document and field. For things that Talos does by default, a description, and no value. */
  readonly field: string;
  readonly value: string;
}

export function measuresOf({ cluster, controlPlanes }: MachinePlan): readonly Measure[] {
  const [node] = controlPlanes;
  if (node === undefined) throw new Error("the plan has no control plane");
  const documents = machineDocuments(cluster, node, NAMED_SECRETS);
  return HARDENING.map((row) => {
    const { section, measure, items } = row;
    const at = row.at[cluster.contract];
    const own = "own" in at;
    const field = own ? `No setting: ${at.own}` : placeText(at);
    return { section, measure, items, field, value: own ? "" : shown(valueAt(documents, at), row) };
  });
}

/** The measures as a table, by section. */
export function renderHardening(machines: MachinePlan): string {
  return groupedTable(
    [
      { title: "MEASURE", width: 25, grows: true },
      { title: "DOCUMENT AND FIELD", width: 35, grows: true },
      // Wide enough for the longest network with a comma, so that no address is broken.
      { title: "VALUE", width: 20, grows: true },
    ],
    [...grouped(measuresOf(machines), ({ section }) => section)].map(([section, measures]) => [
      section,
      measures.map(({ measure, field, value }) => [measure, field, value]),
    ]),
  );
}

function shown(value: unknown, { setting }: HardeningRow): string {
  if (value === undefined && setting !== undefined) return `off: ${setting}`;
  if (Array.isArray(value)) {
    const words = value.map((item: unknown) => partOf(item, "subnet") ?? item);
    if (words.length === 0) return "none";
    return words.every((item) => typeof item === "string") ? words.join(", ") : `${value.length} rules`;
  }
  // A whole document is shown by its name.
  return String(partOf(value, "name") ?? value);
}
