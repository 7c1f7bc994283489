/** Renders the version table, paragraphs and lists that the `upgrade` command prints. */

import { visible } from "../../../config/read/visible-text";
import type { SettingChange } from "../../../config/schema/change";
import { describeSupport, PRODUCT_NAMES } from "../../../config/schema/releases";
import { type Available, readRunning, type Versions } from "../../../model/change/next-step";
import { byRelease, type ClusterStatus } from "../../../model/control-plane/cluster-target";
import { heading, renderBullet, table, WIDTH, wrapped } from "../../lib/terminal";

const COLUMNS = [
  { title: "COMPONENT", width: 12 },
  { title: "VERSION", width: 10 },
  { title: "STATE", width: 21 },
  { title: "SUPPORT", width: 37, grows: true },
] as const;

/** Renders a table of the running, configured and newer versions of Talos and Kubernetes, with their support status. */
export function renderVersions(planned: Versions, available: Available, status: ClusterStatus | undefined): string {
  const rows = (["talos", "kubernetes"] as const).flatMap((product) => {
    const running = status && readRunning(status)[product];
    const newer = available[product].filter((version) => byRelease(version, planned[product]) > 0);
    const versions = new Set([running ?? [], planned[product], newer].flat().toSorted(byRelease));
    return [...versions].map((version, index) => [
      index === 0 ? PRODUCT_NAMES[product] : "",
      visible(version),
      [version === running && "running", version === planned[product] && "stack file"].filter(Boolean).join(", ") ||
        "available",
      describeSupport(product, version, new Date())?.text ?? "unknown",
    ]);
  });
  return table(COLUMNS, rows);
}

export function renderParagraph(text: string): string {
  return `\n${wrapped(visible(text), WIDTH).join("\n")}`;
}

/** Renders a heading with a bulleted list. Returns no lines if there are no items. */
export function renderList(title: string, items: readonly string[]): readonly string[] {
  const lines = items.flatMap(renderBullet);
  return lines.length === 0 ? [] : [heading(title), ...lines];
}

/** Describes a changed setting as "key: old → new". */
export function describeChange({ key, before, after }: SettingChange): string {
  return `${key}: ${formatSettingValue(before)} → ${formatSettingValue(after)}`;
}

function formatSettingValue(value: unknown): string {
  // The account ID of an AMI's owner is left out, because the owner doesn't change.
  if (typeof value === "string") return value.replace(/ of \d{12}$/, "");
  return value === null ? "not set" : JSON.stringify(value);
}
