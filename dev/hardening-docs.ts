/** docs/reference/checklist.md: the hardening guide, measure by measure, from the same data as the preview's table. */
import { HARDENING, type HardeningRow, placeText } from "../model/machine/hardening";

const INTRODUCTION = `# Hardening of the nodes

<!-- Generated from model/machine/hardening.ts by dev/hardening-docs.ts: do not edit. -->

This page lists each measure of the hardening guide, with its document and field in the machine configuration for each Talos contract. \`v1alpha1\` is the
document without a kind. "No setting" means that Talos does this by itself, and that setting the field would have no effect or break the node. The policies
check these by their effective values. A measure followed by a configuration key is only there if that key turns it on. \`npm run preview -- --full\` prints the
same table with an environment's values. The last column has the items of the pre-production checklist. [The security baseline](../design/security-baseline.md) says why
some of the guide's examples are not used here.
`;

export function hardeningDocument(): string {
  const sections = [...new Set(HARDENING.map(({ section }) => section))];
  return [
    INTRODUCTION,
    ...sections.map((section) =>
      [
        `## ${section}`,
        "",
        "| Measure | Nodes | Contract 1.13 | Contract 1.14 | Checklist |",
        "|---|---|---|---|---|",
        ...HARDENING.filter((row) => row.section === section).map(line),
        "",
      ].join("\n"),
    ),
  ].join("\n");
}

function line({ measure, role, items, at, setting }: HardeningRow): string {
  const nodes = role === "node" ? "all" : "control planes";
  const told = setting === undefined ? measure : `${measure} (\`${setting}\`)`;
  return `| ${told} | ${nodes} | ${where(at["1.13"])} | ${where(at["1.14"])} | ${items.join(", ") || "none"} |`;
}

function where(at: HardeningRow["at"]["1.13"]): string {
  return "own" in at ? `No setting: ${at.own}` : `\`${placeText(at)}\``;
}
