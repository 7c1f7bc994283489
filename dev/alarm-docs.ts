/** Generates the tables of docs/reference/alarms.md. The rest of that page is written by hand. */

import { formatFirstCommand, URGENCY_LABELS } from "../model/monitoring/alarm-messages";
import { ALARM_GROUPS, ALARM_TABLE, type AlarmKey } from "../model/monitoring/alarm-table";
import { renderMarkdownTable } from "./markdown";

const EXAMPLE = { environment: "prod", account: { region: "REGION" } };

/** Returns the page with a current table below each group's marker. */
export function updateAlarmTables(page: string): string {
  return Object.entries(ALARM_GROUPS).reduce((text, [group, entries]) => {
    const marker = `<!-- Generated from model/monitoring/alarm-table.ts: ${group} -->\n\n`;
    const [before, after] = text.split(marker);
    if (after === undefined) throw new Error(`docs/reference/alarms.md lacks the line ${marker.trim()}`);
    const rows = (Object.keys(entries) as AlarmKey[]).map(renderRow);
    const table = renderMarkdownTable(["Name", "What happened", "Urgency", "First command", "Page"], rows).join("");
    return `${before}${marker}${table}\n${after.replace(/^(?:\|.*\n)+/, "")}`;
  }, page);
}

function renderRow(key: AlarmKey): readonly string[] {
  const { what, urgency, page, isRule } = ALARM_TABLE[key];
  const title = (page.split("#")[1] ?? page.replace(/^.*\/|\.md$/g, "")).replaceAll("-", " ");
  return [
    `\`${key}\`${isRule ? " (rule)" : ""}`,
    what.replaceAll(/<\w+>/g, "`$&`"),
    URGENCY_LABELS[urgency],
    `\`${formatFirstCommand(EXAMPLE, key)}\``,
    `[${title}](../${page})`,
  ];
}
