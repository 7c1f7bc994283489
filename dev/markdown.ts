/** Renders Markdown tables and anchors for the generated reference pages. */

/** Returns a Markdown table as a list of one block, or an empty list if the table has no rows. */
export function renderMarkdownTable(head: readonly string[], rows: readonly (readonly string[])[]): readonly string[] {
  const toLine = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll("|", "\\|").replaceAll("\n", " ")).join(" | ")} |`;
  return rows.length === 0 ? [] : [[toLine(head), `|${"---|".repeat(head.length)}`, ...rows.map(toLine)].join("\n")];
}

/** Returns the anchor that GitHub derives from a heading. */
export function toHeadingAnchor(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
    .replaceAll(" ", "-");
}
