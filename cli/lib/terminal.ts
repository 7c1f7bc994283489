/** Formats and prints terminal output: tables, colours, wrapped text and progress. */

import Table from "cli-table3";
import colors from "picocolors";
import { visible } from "../../config/read/visible-text";

/** The width, in columns, of output to pipes, logs and ordinary terminals. */
export const NARROW = 80;

/**
 * The maximum width of an output line, in columns. It is the terminal's width, but at least the 80 columns that tables
 * need.
 */
export const WIDTH = process.stdout.isTTY === true ? Math.max(NARROW, process.stdout.columns ?? NARROW) : NARROW;

// Colours are used on terminals that support them, or if FORCE_COLOR is set. picocolors' own detection would also use
// them wherever CI is set.
const { NO_COLOR, FORCE_COLOR, TERM } = process.env;
const coloured = !NO_COLOR && (Boolean(FORCE_COLOR) || (process.stdout.isTTY === true && TERM !== "dumb"));
/** The functions that colour text. They return the text unchanged if colours are off. */
export const paint = colors.createColors(coloured);

export interface Column {
  readonly title: string;
  /** The column's width in characters, including padding. The widths of a table's columns add up to at most 80. */
  readonly width: number;
  /** Whether the column may grow on a wider terminal, until its cells fit. */
  readonly grows?: true;
}

/** Formats a table without borders, for terminals, logs and pipes. Long cells wrap. */
export function table(columns: readonly Column[], rows: readonly (readonly string[])[], width = WIDTH): string {
  const fitted = grown(columns, rows, width - NARROW);
  return [paint.dim(drawn(fitted, [columns.map(({ title }) => title)])), drawn(fitted, rows)].join("\n");
}

/** Formats a table with groups of rows, each group below its own title. */
export function groupedTable(
  columns: readonly Column[],
  groups: readonly (readonly [title: string, rows: readonly (readonly string[])[]])[],
): string {
  const all = groups.flatMap(([, rows]) => rows);
  const fitted = grown(columns, all, WIDTH - NARROW);
  const head = paint.dim(drawn(fitted, [columns.map(({ title }) => title)]));
  return [head, ...groups.flatMap(([title, rows]) => [paint.bold(title), drawn(fitted, rows)])].join("\n");
}

/** Distributes the terminal's spare width, from left to right, among the columns that may grow. */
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
    // Long words are split first, because cli-table3 only wraps between words, and would cut off the end of a long
    // word.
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

/**
 * Splits a long word, such as a path of fields, into lines of at most `width` columns. It prefers to split after dots
 * and similar characters.
 */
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

/** Wraps text into lines of at most `width` columns. Words that are longer than a line are split. */
export function wrapped(text: string, width: number): readonly string[] {
  return fillLines(text.match(/\S+/g) ?? [], width, " ", (word) => broken(word, width).split("\n"));
}

/**
 * Joins words with `gap` into lines, with as many words on each line as fit into `width`. `begin` formats a word that
 * starts a new line, and may return several lines for it.
 */
export function fillLines(words: readonly string[], width: number, gap: string, begin = (word: string) => [word]) {
  const lines: string[] = [];
  for (const word of words) {
    const last = lines.at(-1);
    if (last !== undefined && (last + gap + word).length <= width) lines[lines.length - 1] = last + gap + word;
    else lines.push(...begin(word));
  }
  return lines;
}

/** Prints lines on standard output. */
export function print(...lines: readonly string[]): void {
  process.stdout.write(`${lines.join("\n")}\n`);
}

export function formatJson(value: unknown): string {
  return `${JSON.stringify(value, null, 2)}\n`;
}

/** Formats text as the wrapped, indented lines of one bullet point. */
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

/** Erases the progress line from the terminal. */
export function progressDone(): void {
  if (watched) process.stderr.write("\r\u001b[2K");
}

/** Formats a command as one quoted line that can be copied into a POSIX shell. */
export function shellLine(args: readonly string[]): string {
  return args.map(shellWord).join(" ");
}

/** Quotes a word for a POSIX shell, unless it has only safe characters. */
export function shellWord(word: string): string {
  return /^[\w/:=.,@%+-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

/**
 * Prints a wrapped paragraph on standard error. `lead` is printed before the first line, and later lines are indented
 * by its length.
 */
export function tell(text: string, lead = ""): void {
  progressDone();
  process.stderr.write(`${lead}${wrapped(visible(text), WIDTH - lead.length).join(`\n${" ".repeat(lead.length)}`)}\n`);
}

/** Awaits `work`, and shows the elapsed seconds on the terminal meanwhile. */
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
