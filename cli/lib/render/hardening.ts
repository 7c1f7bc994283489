/** Formats each measure of the hardening guide with its value in the machine configurations. */

import { partOf } from "../../../config/read/schema-walk";
import { grouped } from "../../../model/grouped";
import { machineDocuments } from "../../../model/machine/documents";
import { HARDENING, type HardeningRow, placeText, valueAt } from "../../../model/machine/hardening";
import type { MachinePlan } from "../../../model/machine/plan";
import { NAMED_SECRETS } from "../../../model/machine/redaction";
import { groupedTable } from "../terminal";

/**
 * A hardening measure with its value on the environment's control plane nodes. Secrets are shown by their names only.
 */
export interface Measure extends Pick<HardeningRow, "section" | "measure" | "items"> {
  /**
   * The machine configuration document and field that implement the measure. If Talos applies the measure by default,
   * this is a description instead, and `value` is empty.
   */
  readonly field: string;
  readonly value: string;
}

/** Returns every hardening measure with its value in the first control plane node's machine configuration. */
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

/** Formats the hardening measures as a table that is grouped by section. */
export function renderHardening(machines: MachinePlan): string {
  return groupedTable(
    [
      { title: "MEASURE", width: 25, grows: true },
      { title: "DOCUMENT AND FIELD", width: 35, grows: true },
      // The column is wide enough for the longest CIDR block and a comma, so that no address is split across lines.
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
  // If the value is a whole configuration document, only the document's name is shown.
  return String(partOf(value, "name") ?? value);
}
