/**
 * Draws each lane (a group of port matrix flows) as a vertical line through the rows of the network diagram. A dot
 * marks a source, and a label with the port marks a destination.
 */
import { type Lane, portText } from "./lanes";
import { html, type Markup } from "./markup";
import type { PictureRow } from "./network-rows";

/**
 * A vertical line in the network diagram. It shows flows of the port matrix, or an access method for users, which needs
 * no open port in the environment.
 */
export interface DrawnLane {
  readonly title: readonly string[];
  readonly labels: readonly string[];
  readonly colour: "people" | "kubernetes" | "talos" | "cluster" | "overlay" | "services";
  readonly from: readonly PictureRow["key"][];
  readonly to: readonly PictureRow["key"][];
}

/** A row of the network diagram with its vertical position and height, in SVG units. */
export interface PlacedRow extends PictureRow {
  readonly top: number;
  readonly height: number;
}

const LINE = 13;
const DOT = 18;
const PADDING = 14;
/** The height of one line of a lane's title, in SVG units. */
export const TITLE_LINE = 12;

const COLOURS: Readonly<Record<string, DrawnLane["colour"]>> = {
  "kubernetes-api": "kubernetes",
  "talos-api": "talos",
  trustd: "cluster",
  etcd: "cluster",
  kubelet: "cluster",
  "cilium-health": "overlay",
  vxlan: "overlay",
  "cilium-wireguard": "overlay",
  kubespan: "overlay",
};

/** Chooses the title, port labels and colour with which a lane is drawn. */
export function drawnLane({ from, to, services }: Lane): DrawnLane {
  const [first] = services;
  const names = services.map(({ service }) => service);
  return {
    // The title of a lane with several services has room only for the first word of each service.
    title:
      names.length === 1 ? (names[0] ?? "").split("-") : [...new Set(names.map((name) => name.split("-")[0] ?? ""))],
    labels: services.map(portText),
    colour: COLOURS[first?.service ?? ""] ?? "services",
    from,
    to,
  };
}

/** Returns the height that a row needs for its dots and port labels in these lanes. */
export function heightFor(key: PictureRow["key"], lanes: readonly DrawnLane[]): number {
  const heights = lanes.map(({ from, to, labels }) => {
    const label = to.includes(key) ? labels.length * LINE + 6 : 0;
    return label + (from.includes(key) ? DOT : 0);
  });
  return Math.max(0, ...heights) + PADDING;
}

/** The width of a character in the widest font that a reader may have, in SVG units. */
const CHARACTER = 6.8;
/** The space beside a label's text, and between lanes. */
const ROOM = 8;
const NARROWEST = 48;

/** Returns the width that a lane needs for its title and its port labels. */
export function widthOf({ title, labels }: DrawnLane): number {
  const words = Math.max(...title.map(({ length }) => length)) * CHARACTER;
  return Math.max(NARROWEST, words + ROOM, markWidth(labels) + ROOM);
}

function markWidth(labels: readonly string[]): number {
  return Math.max(NARROWEST - ROOM, Math.max(...labels.map(({ length }) => length)) * CHARACTER + ROOM);
}

/** Draws a lane's line with its dots and port labels. `x` is the horizontal center of the lane. */
export function drawLane(lane: DrawnLane, rows: readonly PlacedRow[], x: number): Markup {
  const own = rows.filter(({ key }) => lane.from.includes(key) || lane.to.includes(key));
  const marks = own.map((row) => marksOf(lane, row));
  const ends = marks.flatMap(({ dot, label }) => [dot, label]).filter((y) => y !== undefined);
  const line = html`<line x1="${x}" x2="${x}" y1="${Math.min(...ends)}" y2="${Math.max(...ends)}"/>`;
  const shapes = marks.map(({ dot, label }) => [
    ...(dot === undefined ? [] : [html`<circle cx="${x}" cy="${dot}" r="4.5"/>`]),
    ...(label === undefined ? [] : [labelMark(lane.labels, x, label)]),
  ]);
  return html`<g class="lane ${lane.colour}">${line}${shapes}</g>`;
}

/** Draws a lane's title, one word on each line, with the last line at `bottom`. */
export function drawTitle({ title, colour }: DrawnLane, x: number, bottom: number): Markup {
  return html`<g class="title ${colour}">${title.map(
    (word, place) => html`<text x="${x}" y="${bottom - (title.length - 1 - place) * TITLE_LINE}">${word}</text>`,
  )}</g>`;
}

/**
 * Returns the vertical positions of a lane's dot and label in one row. If the row has both, the dot is above the label.
 */
function marksOf({ from, to, labels }: DrawnLane, { key, top, height }: PlacedRow) {
  const middle = top + height / 2;
  const isSource = from.includes(key);
  const isDestination = to.includes(key);
  if (isSource && isDestination) {
    const labelHeight = labels.length * LINE + 6;
    return { dot: middle - labelHeight / 2, label: middle + DOT / 2 };
  }
  return { dot: isSource ? middle : undefined, label: isDestination ? middle : undefined };
}

function labelMark(labels: readonly string[], x: number, middle: number): Markup {
  const width = markWidth(labels);
  const height = labels.length * LINE + 6;
  const top = middle - height / 2;
  return html`<rect x="${x - width / 2}" y="${top}" width="${width}" height="${height}" rx="5"/>${labels.map(
    (label, place) => html`<text x="${x}" y="${top + 3 + LINE * place + 10}">${label}</text>`,
  )}`;
}
