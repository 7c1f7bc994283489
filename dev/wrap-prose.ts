/** Wraps the paragraphs and list items of a Markdown page. Code blocks, tables, headings and HTML stay as they are. */

export const MARKDOWN_LINE_WIDTH = 120;

const FENCE = /^\s*```/;
const NOT_PROSE = /^\s*(?:$|[#|<]|\[[^\]]+\]: )/;
const LIST_MARKER = /^\s*(?:-|\d+\.) /;
/**
 * Matches a word that is never broken. Code spans and link texts count as one word, so that a search finds them on one
 * line.
 */
const WORD = /(?:`[^`]*`|\[[^\]]*\]|\S)+/g;

export function wrapMarkdownProse(page: string): string {
  const blocks: { text: string; readonly isProse: boolean }[] = [];
  let isCode = false;
  for (const line of page.split("\n")) {
    const isProse = !isCode && !FENCE.test(line) && !NOT_PROSE.test(line);
    if (FENCE.test(line)) isCode = !isCode;
    const last = blocks.at(-1);
    if (isProse && last?.isProse === true && !LIST_MARKER.test(line)) last.text += ` ${line.trim()}`;
    else blocks.push({ text: line, isProse });
  }
  return blocks.map(({ text, isProse }) => (isProse ? wrapParagraph(text) : text)).join("\n");
}

function wrapParagraph(text: string): string {
  const [start = ""] = LIST_MARKER.exec(text) ?? /^\s*/.exec(text) ?? [];
  const [first = "", ...words] = text.slice(start.length).match(WORD) ?? [];
  const lines: string[] = [];
  let line = start + first;
  for (const word of words) {
    if (line.length + 1 + word.length <= MARKDOWN_LINE_WIDTH) line += ` ${word}`;
    else {
      lines.push(line);
      line = " ".repeat(start.length) + word;
    }
  }
  return [...lines, line].join("\n");
}
