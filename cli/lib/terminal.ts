/** Tables, colours and line breaks for the terminal. */

import Table from "cli-table3";
import colors from "picocolors";
import { visible } from "../../config/read/visible-text";

/** Columns of pipes, logs and ordinary terminals. */
export const NARROW = 80;

/** The widest line of the output. It fits the terminal, but tables need at least `NARROW` columns. */
export const WIDTH = process.stdout.isTTY === true ? Math.max(NARROW, process.stdout.columns ?? NARROW) : NARROW;

/** Colours are for terminals that support them, or if FORCE_COLOR is set. The library itself would also use them wherever CI is set. */
const { NO_COLOR, FORCE_COLOR, TERM } = process.env;
const coloured = !NO_COLOR && (Boolean(FORCE_COLOR) || (process.stdout.isTTY === true && TERM !== "dumb"));
export const paint = colors.createColors(coloured);

export interface Column {
  readonly title: string;
  /** Characters, including padding. The widths of a table add up to at most `NARROW`. */
  readonly width: number;
  /** On a wider terminal, the column gets as wide as its cells need. */
  readonly grows?: true;
}

/** A table without borders, for terminals, logs and pipes. Long cells wrap. */
export function table(columns: readonly Column[], rows: readonly (readonly string[])[], width = WIDTH): string {
  const fitted = grown(columns, rows, width - NARROW);
  return [paint.dim(drawn(fitted, [columns.map(({ title }) => title)])), drawn(fitted, rows)].join("\n");
}

/** A table with groups of rows, each below its own title. */
export function groupedTable(
  columns: readonly Column[],
  groups: readonly (readonly [title: string, rows: readonly (readonly string[])[]])[],
): string {
  const all = groups.flatMap(([, rows]) => rows);
  const fitted = grown(columns, all, WIDTH - NARROW);
  const head = paint.dim(drawn(fitted, [columns.map(({ title }) => title)]));
  return [head, ...groups.flatMap(([title, rows]) => [paint.bold(title), drawn(fitted, rows)])].join("\n");
}

function grown(columns: readonly Column[], rows: readonly (readonly string[])[], spare: number): readonly Column[] {
  let left = spare;
  return columns.map((column, index) => {
    if (column.grows !== true) return column;
    const needed = Math.max(0, ...rows.map((row) => (row[index] ?? "").length + 1)) - column.width;
    const more = Math.max(0, Math.min(left, needed));
    left -= more;
    return { ...column, width: column.width + more };
  });
}

function drawn(columns: readonly Column[], rows: readonly (readonly string[])[]): string {
  const grid = new Table({
    colWidths: columns.map((column) => column.width),
    wordWrap: true,
    chars: NO_LINES,
    style: { head: [], border: [], "padding-left": 0, "padding-right": 1, compact: true },
  });
  for (const row of rows) {
    // The library only wraps between words, and would cut off the end of a long word.
    grid.push(row.map((cell, index) => fittedWords(cell, (columns[index]?.width ?? WIDTH) - 1)));
  }
  return grid
    .toString()
    .split("\n")
    .map((line) => line.trimEnd())
    .join("\n");
}

const NO_LINES = Object.fromEntries(
  [
    ...["top", "bottom"].flatMap((edge) => [edge, `${edge}-mid`, `${edge}-left`, `${edge}-right`]),
    ...["left", "left-mid", "right", "right-mid", "mid", "mid-mid", "middle"],
  ].map((part) => [part, ""]),
);

function fittedWords(text: string, width: number): string {
  return text.replace(/\S+/g, (word) => (word.length > width ? broken(word, width) : word));
}

/** Breaks a long word, such as a path of fields, into lines of at most `width` columns. It prefers to break after dots and similar characters. */
export function broken(text: string, width: number): string {
  const lines: string[] = [];
  let line = "";
  for (const part of text.match(/[^.,=/:;\s[-]*[.,=/:;\s[-]?/g) ?? []) {
    if (line !== "" && line.length + part.trimEnd().length > width) {
      lines.push(line.trimEnd());
      line = "";
    }
    line += part;
    while (line.trimEnd().length > width) {
      lines.push(line.slice(0, width));
      line = line.slice(width);
    }
  }
  return [...lines, line.trimEnd()].join("\n");
}

/** Wraps text into lines of at most `width` columns. Longer words are broken. */
export function wrapped(text: string, width: number): readonly string[] {
  return fillLines(text.match(/\S+/g) ?? [], width, " ", (word) => broken(word, width).split("\n"));
}

/** Joins as many words as fit on each line. `begin` returns the lines for a word that starts one. */
export function fillLines(words: readonly string[], width: number, gap: string, begin = (word: string) => [word]) {
  const lines: string[] = [];
  for (const word of words) {
    const last = lines.at(-1);
    if (last !== undefined && (last + gap + word).length <= width) lines[lines.length - 1] = last + gap + word;
    else lines.push(...begin(word));
  }
  return lines;
}

export function print(...lines: readonly string[]): void {
  process.stdout.write(`${lines.join("\n")}\n`);
}

export function formatJson(value: unknown): string {
  return `${JSON.stringify(value, null, 2)}\n`;
}

export function renderBullet(text: string): readonly string[] {
  return wrapped(visible(text), WIDTH - 4).map((line, index) => `${index === 0 ? "  - " : "    "}${line}`);
}

export function heading(text: string): string {
  return `\n${paint.bold(text)}`;
}

/** Whether standard error is a terminal on which a line can be replaced. */
const watched = process.stderr.isTTY === true && TERM !== "dumb";

/** Shows one line of progress on standard error. In logs and pipes it does nothing. */
export function progress(message: string): void {
  if (watched) process.stderr.write(`\r\u001b[2K${message}`);
}

export function progressDone(): void {
  if (watched) process.stderr.write("\r\u001b[2K");
}

/** Writes a command for a POSIX shell on one line, ready to be copied. */
export function shellLine(args: readonly string[]): string {
  return args.map(shellWord).join(" ");
}

export function shellWord(word: string): string {
  return /^[\w/:=.,@%+-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

/** Prints a paragraph on standard error. `lead` stands before its first line. */
export function tell(text: string, lead = ""): void {
  progressDone();
  process.stderr.write(`${lead}${wrapped(visible(text), WIDTH - lead.length).join(`\n${" ".repeat(lead.length)}`)}\n`);
}

/** Counts the seconds while `work` runs. */
export async function withProgress<T>(work: Promise<T>): Promise<T> {
  const start = Date.now();
  const timer = setInterval(() => progress(`${Math.round((Date.now() - start) / 1000)} s`), 1000);
  try {
    return await work;
  } finally {
    clearInterval(timer);
    progressDone();
  }
}
