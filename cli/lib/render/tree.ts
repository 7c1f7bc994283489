/** Formats the resource tree: a line for each component, followed by the number of its resources of each type. */

import { groupByKey } from "../../../model/grouping";
import { getResourceNameFromUrn } from "../../../model/state";
import type { RecordedResource } from "../../offline/deployment";
import { joinWordsIntoLines, OUTPUT_COLUMNS, terminalColors } from "../terminal";

const INDENT = 2;

export function renderResourceTree(resources: readonly RecordedResource[]): string {
  const children = groupByKey(resources, ({ parent }) => parent ?? "");
  const lines: string[] = [];
  const visit = (resource: RecordedResource, depth: number) => {
    const below = children.get(resource.urn) ?? [];
    const customResources = below.filter((child) => child.custom);
    const indent = " ".repeat(depth * INDENT);
    const name = getResourceNameFromUrn(resource.urn);
    lines.push(
      `${indent}${terminalColors.bold(name)}  ${terminalColors.dim(resource.type)}${customResources.length > 0 ? `  ${customResources.length}` : ""}`,
    );
    for (const line of joinWordsIntoLines(
      formatCountsByType(customResources),
      OUTPUT_COLUMNS - indent.length - INDENT,
      ", ",
    )) {
      lines.push(`${indent}${" ".repeat(INDENT)}${line}`);
    }
    for (const child of below.filter((candidate) => !candidate.custom)) visit(child, depth + 1);
  };
  for (const root of children.get("") ?? []) visit(root, 0);
  return lines.join("\n");
}

function formatCountsByType(resources: readonly RecordedResource[]): readonly string[] {
  return [...groupByKey(resources, ({ type }) => type.split(":").at(-1))].map(([type, all]) => `${all.length} ${type}`);
}
