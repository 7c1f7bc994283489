/** Formats the resource tree: a line for each component, followed by the number of its resources of each type. */

import { grouped } from "../../../model/grouped";
import { resourceName } from "../../../model/state";
import type { DeploymentResource } from "../../offline/deployment";
import { fillLines, paint, WIDTH } from "../terminal";

const INDENT = 2;

export function renderTree(resources: readonly DeploymentResource[]): string {
  const children = grouped(resources, ({ parent }) => parent ?? "");
  const lines: string[] = [];
  const visit = (resource: DeploymentResource, depth: number) => {
    const below = children.get(resource.urn) ?? [];
    const own = below.filter((child) => child.custom);
    const indent = " ".repeat(depth * INDENT);
    const name = resourceName(resource.urn);
    lines.push(`${indent}${paint.bold(name)}  ${paint.dim(resource.type)}${own.length > 0 ? `  ${own.length}` : ""}`);
    for (const line of fillLines(countsByType(own), WIDTH - indent.length - INDENT, ", ")) {
      lines.push(`${indent}${" ".repeat(INDENT)}${line}`);
    }
    for (const child of below.filter((candidate) => !candidate.custom)) visit(child, depth + 1);
  };
  for (const root of children.get("") ?? []) visit(root, 0);
  return lines.join("\n");
}

function countsByType(resources: readonly DeploymentResource[]): readonly string[] {
  return [...grouped(resources, ({ type }) => type.split(":").at(-1))].map(([type, all]) => `${all.length} ${type}`);
}
