/** Markdown that the generated references share. */

/** One block, or none for a table without rows. */
export function renderTable(head: readonly string[], rows: readonly (readonly string[])[]): readonly string[] {
  const toLine = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll("|", "\\|").replaceAll("\n", " ")).join(" | ")} |`;
  return rows.length === 0 ? [] : [[toLine(head), `|${"---|".repeat(head.length)}`, ...rows.map(toLine)].join("\n")];
}

/** The anchor that GitHub derives from a heading. */
export function toAnchor(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
    .replaceAll(" ", "-");
}
