/**
 * Draws an environment's network as an SVG diagram. Rows are the parts of the network, with the subnets of each zone,
 * and vertical lanes are the allowed connections. There is one wide diagram for screens and paper, and the same content
 * split into narrow diagrams for phones. The page's style sheet shows one of the two.
 */
import type { Plan } from "../../../model/plan";
import {
  type DrawnLane,
  drawLane,
  drawnLane,
  drawTitle,
  heightFor,
  type PlacedRow,
  TITLE_LINE,
  widthOf,
} from "./lane-drawing";
import { lanesOf } from "./lanes";
import { type Content, html, type Markup } from "./markup";
import { contentsOf, type PictureRow, rowsOf } from "./network-rows";

const ROW = 46;
const LINE = 14;
/** The vertical space between rows of different subnet tiers. */
const GAP = 8;
const BORDER = 26;

interface Form {
  /** The width of the column with the rows' names. */
  readonly names: number;
  /** The width of each zone's column. A width of 0 leaves out the zones. */
  readonly zone: number;
}

const WIDE: Form = { names: 180, zone: 116 };
const NARROW: Form = { names: 100, zone: 0 };
/** The width of a narrow diagram, which fits a phone screen of 320 pixels inside the page's margins. */
const NARROW_WIDTH = 292;

/** Draws the network diagram of an environment, in its wide and its narrow layout. */
export function networkPicture(plan: Plan): Markup {
  const rows = rowsOf(plan);
  const lanes = [...waysIn(plan), ...lanesOf(plan.flows).map(drawnLane)];
  return html`<div class="picture wide">${picture(plan, rows, lanes, WIDE, "picture")}</div>
<div class="picture narrow">${parts(lanes).map((some, index) => {
    const own = rows.filter(({ key }) => some.some(({ from, to }) => from.includes(key) || to.includes(key)));
    return picture(plan, own, some, NARROW, `picture-${index + 1}`);
  })}</div>`;
}

/** Divides the lanes into groups that each fit on a phone screen. */
function parts(lanes: readonly DrawnLane[]): readonly (readonly DrawnLane[])[] {
  const found: DrawnLane[][] = [];
  let left = 0;
  for (const lane of lanes) {
    const last = found.at(-1);
    if (last === undefined || left < widthOf(lane)) {
      found.push([lane]);
      left = NARROW_WIDTH - NARROW.names;
    } else last.push(lane);
    left -= widthOf(lane);
  }
  return found;
}

/**
 * Returns a lane for each of Session Manager and Client VPN that is enabled. The port matrix has no flows for them,
 * because users connect through AWS services and need no open port in the environment.
 */
function waysIn({ access }: Plan): readonly DrawnLane[] {
  const way = (title: readonly string[], label: string): DrawnLane => ({
    title,
    labels: [label],
    colour: "people",
    from: ["people"],
    to: ["admin"],
  });
  return [
    ...(access.bastion ? [way(["session", "manager"], "SSM")] : []),
    ...(access.clientVpn ? [way(["client", "vpn"], "VPN")] : []),
  ];
}

function picture(plan: Plan, rows: readonly PictureRow[], lanes: readonly DrawnLane[], form: Form, id: string): Markup {
  const zones = form.zone === 0 ? [] : (plan.network.segments[0]?.subnets ?? []);
  const head = Math.max(...lanes.map(({ title }) => title.length)) * TITLE_LINE + 12;
  const placed = place(plan, rows, lanes, form, head);
  const left = form.names + zones.length * form.zone;
  const widths = lanes.map(widthOf);
  const edge = (index: number) => left + widths.slice(0, index).reduce((sum, own) => sum + own, 0);
  const middle = (index: number) => edge(index) + (widths[index] ?? 0) / 2;
  const width = Math.ceil(edge(lanes.length)) + 8;
  const last = placed.at(-1);
  const height = (last === undefined ? head : last.top + last.height) + (last?.segment === undefined ? 4 : BORDER / 2);
  return svg(id, width, height, plan, [
    border(plan, placed, width),
    placed.map((row, index) => band(row, placed[index - 1], placed, width)),
    placed.map((row) => names(row, form)),
    zones.map(({ zoneKey, zone }, index) => {
      const x = form.names + index * form.zone;
      return [
        html`<text class="zone" x="${x + 2}" y="${head - 8}">${zone}</text>`,
        subnets(plan, placed, zoneKey, x, form),
      ];
    }),
    lanes.map((lane, index) => [drawTitle(lane, middle(index), head - 8), drawLane(lane, placed, middle(index))]),
  ]);
}

function svg(id: string, width: number, height: number, plan: Plan, content: Content): Markup {
  return html`<svg viewBox="0 0 ${width} ${height}" style="max-width:${Math.round(width * 1.15)}px" role="img" aria-labelledby="${id}-title ${id}-desc">
<title id="${id}-title">Network of ${plan.environment}: who may connect to whom, by port</title>
<desc id="${id}-desc">Rows are the peers of the port matrix, inside the VPC by subnet tier. Each vertical line is a kind of connection: a dot marks a source, and a label with the port marks a destination. The table of the port matrix has the same information as text.</desc>
${content}</svg>`;
}

/** Positions the rows from top to bottom, and makes each as high as its dots, labels and subnets need. */
function place(
  plan: Plan,
  rows: readonly PictureRow[],
  lanes: readonly DrawnLane[],
  form: Form,
  head: number,
): readonly PlacedRow[] {
  const placed: PlacedRow[] = [];
  let top = head;
  for (const row of rows) {
    top += measureGapAbove(row, placed.at(-1));
    const alike = rows.filter(({ segment }) => segment === row.segment).length;
    const lines = row.segment === undefined || form.zone === 0 ? 0 : mostLines(plan, row.segment);
    const height = Math.max(ROW, heightFor(row.key, lanes), (lines * LINE + 24) / alike);
    placed.push({ ...row, top, height });
    top += height;
  }
  return placed;
}

/** Returns the space above a row, which leaves room for the VPC's border or separates two subnet tiers. */
function measureGapAbove(row: PictureRow, above: PictureRow | undefined): number {
  const isInVpc = row.segment !== undefined;
  if (above === undefined) return isInVpc ? BORDER : 0;
  const isAboveInVpc = above.segment !== undefined;
  if (isInVpc !== isAboveInVpc) return BORDER;
  return above.segment === row.segment ? 0 : GAP;
}

/** Returns the number of text lines in the fullest subnet of a tier, including the line with the CIDR block. */
function mostLines(plan: Plan, segment: NonNullable<PictureRow["segment"]>): number {
  const tierSubnets = plan.network.segments.find(({ name }) => name === segment)?.subnets ?? [];
  return 1 + Math.max(0, ...tierSubnets.map(({ zoneKey }) => contentsOf(plan, segment, zoneKey).length));
}

/** Draws the border of the VPC. A lane that crosses the border is a connection into or out of the VPC. */
function border({ network }: Plan, rows: readonly PlacedRow[], width: number): Content {
  const inside = rows.filter(({ segment }) => segment !== undefined);
  const [first] = inside;
  const last = inside.at(-1);
  if (first === undefined || last === undefined) return [];
  const top = first.top - BORDER + 8;
  return html`<rect class="vpc" x="1" y="${top}" width="${width - 2}" height="${last.top + last.height + 8 - top}" rx="9"/>
<text class="vpc-name" x="12" y="${top + 13}">${network.vpcId ?? "VPC"} ${network.vpcCidr}</text>`;
}

/** Draws the background of a whole subnet tier if the row is the tier's first, and otherwise a line above the row. */
function band(row: PlacedRow, above: PlacedRow | undefined, rows: readonly PlacedRow[], width: number): Content {
  if (row.segment === undefined) return html`<line class="row" x1="0" x2="${width}" y1="${row.top}" y2="${row.top}"/>`;
  if (above?.segment === row.segment)
    return html`<line class="row" x1="8" x2="${width - 8}" y1="${row.top}" y2="${row.top}"/>`;
  const height = rows.filter(({ segment }) => segment === row.segment).reduce((sum, own) => sum + own.height, 0);
  const kind = row.segment === "public" ? "band public" : "band";
  return html`<rect class="${kind}" x="7" y="${row.top}" width="${width - 14}" height="${height}" rx="6"/>`;
}

function names({ title, note, top, height, segment }: PlacedRow, form: Form): Markup {
  const x = segment === undefined ? 4 : 14;
  const middle = top + height / 2;
  if (form.zone > 0) {
    return html`<text class="name" x="${x}" y="${note === "" ? middle + 4 : middle - 3}">${title}</text><text class="note" x="${x}" y="${middle + 12}">${note}</text>`;
  }
  const lines = title.split(/(?<=-)(?=[^-]+$)/);
  const texts = lines.map((line, index) => {
    const y = middle + 4 + (index - (lines.length - 1) / 2) * 13;
    return html`<text class="name" x="${x}" y="${y}">${line}</text>`;
  });
  return html`${texts}`;
}

function subnets(plan: Plan, rows: readonly PlacedRow[], zoneKey: string, x: number, form: Form): Content {
  return plan.network.segments.map(({ name, subnets: own }) => {
    const inside = rows.filter(({ segment }) => segment === name);
    const [first] = inside;
    const cidr = own.find((subnet) => subnet.zoneKey === zoneKey)?.cidr ?? "";
    if (first === undefined) return [];
    const height = inside.reduce((sum, row) => sum + row.height, 0) - 10;
    const top = first.top + 5;
    return html`<rect class="subnet" x="${x}" y="${top}" width="${form.zone - 8}" height="${height}" rx="4"/>
<text class="cidr" x="${x + 7}" y="${top + 14}">${cidr}</text>${contentsOf(plan, name, zoneKey).map(
      (line, index) => html`<text class="content" x="${x + 7}" y="${top + 30 + index * LINE}">${line}</text>`,
    )}`;
  });
}
