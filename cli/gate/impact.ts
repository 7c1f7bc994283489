/** Finds what a reviewer must not miss in a change: replaced nodes, deleted data, opened ports and the cost. */
import { contains, parseCidr } from "../../config/cidr";
import { defined } from "../../model/defined";
import { resourceName, typeOf } from "../exported-state";
import { grouped } from "../../model/grouped";
import { listReplacingInputs } from "./data-stores";
import { CONFIGURATION_INPUT, isControlPlaneNode, type Lifecycles } from "./lifecycle";
import type { MachineDifference } from "./machine-fields";
import { listDiffering, type Properties, type ResourceDifference } from "./resource-changes";

export interface NodeChange {
  /** Control plane nodes ("control-plane-a") and the Auto Scaling groups of workers ("workers-general-a"). */
  readonly names: readonly string[];
  /** "rejected": it would replace the only control plane node, so `pulumi up` stops. */
  readonly action: "replaced" | "restarted" | "removed" | "rejected";
  /** The inputs, and the fields of the machine configuration, that cause it. */
  readonly inputs: readonly string[];
  readonly fields: readonly string[];
}

export interface DataLoss {
  readonly urn: string;
  readonly action: "deleted" | "replaced" | "expires sooner";
  readonly inputs: readonly string[];
  /** Pulumi's `protect` option makes the deployment fail instead. */
  readonly protected: boolean;
}

export interface Impact {
  readonly nodes: readonly NodeChange[];
  readonly data: readonly DataLoss[];
  /** Flows that were not possible before, those from the internet first. Missing if the baseline has no flows. */
  readonly opened?: readonly string[];
  /** USD a month; an older baseline has none. `unpriced`: added and changed resources that the estimate leaves out. */
  readonly cost: { readonly before?: number; readonly after?: number; readonly unpriced: readonly string[] };
}

/** One side of a comparison. An older baseline lacks some of it. */
export interface Side {
  readonly resources: Readonly<Record<string, string>>;
  readonly properties?: Properties | undefined;
  readonly lifecycles?: Lifecycles | undefined;
  readonly flows?: readonly string[] | undefined;
  readonly monthlyCost?: number | undefined;
  readonly notEvaluated?: { readonly costs: readonly string[] };
}

export interface Changes {
  readonly resources: ResourceDifference;
  readonly flows?: { readonly added: readonly string[]; readonly removed: readonly string[] };
  readonly machines?: MachineDifference;
}

interface Comparison extends Changes {
  readonly now: Side;
  readonly before: Side;
}

export function assessImpact(now: Side, before: Side, changes: Changes): Impact {
  const comparison = { now, before, ...changes };
  const { added, changed } = changes.resources;
  const unpriced = [...added, ...changed].filter((urn) => now.notEvaluated?.costs.includes(typeOf(urn)));
  return {
    nodes: findNodeChanges(comparison),
    data: findDataLosses(comparison),
    ...defined({ opened: changes.flows && findOpened(changes.flows.added, before.flows ?? []) }),
    cost: { ...defined({ before: before.monthlyCost, after: now.monthlyCost }), unpriced },
  };
}

function listChangedInputs({ now, before, resources }: Comparison, urn: string): readonly string[] {
  const nested = listDiffering(now.lifecycles?.[urn]?.nested, before.lifecycles?.[urn]?.nested);
  return [...(resources.properties[urn] ?? []), ...nested];
}

function listChangedFields({ machines }: Comparison, isNode: (name: string) => boolean): readonly string[] {
  return (machines?.fields ?? []).filter(({ nodes }) => nodes.some(isNode)).map(({ path }) => path);
}

const WORKER_TEMPLATE = "$palisade:aws:Workers$aws:ec2/launchTemplate:LaunchTemplate::";

function findNodeChanges(comparison: Comparison): readonly NodeChange[] {
  const { now, before, resources } = comparison;
  const isNode = (urn: string) => isControlPlaneNode(urn) || urn.includes(WORKER_TEMPLATE);
  const kept = Object.keys(now.resources).filter((urn) => isNode(urn) && urn in before.resources);
  const changes: readonly NodeChange[] = [
    ...kept.filter(isControlPlaneNode).flatMap((urn) => assessControlPlaneNode(comparison, urn)),
    ...kept.filter((urn) => !isControlPlaneNode(urn)).flatMap((urn) => assessWorkers(comparison, urn)),
    ...resources.removed
      .filter(isNode)
      .map((urn) => ({ names: [resourceName(urn)], action: "removed" as const, inputs: [], fields: [] })),
  ];
  return [...grouped(changes, ({ names: _, ...why }) => JSON.stringify(why)).values()].flatMap((same) =>
    same.slice(0, 1).map((first) => ({ ...first, names: same.flatMap(({ names }) => names).sort() })),
  );
}

/** Follows `selectChanges` in components/control-plane.ts. */
function assessControlPlaneNode(comparison: Comparison, urn: string): readonly NodeChange[] {
  const { now, before } = comparison;
  const name = resourceName(urn);
  const networkInterface = urn.replace("instance:Instance", "networkInterface:NetworkInterface");
  const changed = [...listChangedInputs(comparison, urn), ...listChangedInputs(comparison, networkInterface)];
  const among = (...inputs: readonly string[]) => inputs.filter((input) => changed.includes(input));
  // More control plane nodes change the others' configurations, but not the tag.
  const isReconfigured = changed.includes(before.lifecycles === undefined ? "tags" : CONFIGURATION_INPUT);
  const fields = isReconfigured ? listChangedFields(comparison, (node) => node === name) : [];
  const [disk, restart] = [among("ami", "privateIps", "subnetId"), among("instanceType")];
  const change = (action: NodeChange["action"], inputs: readonly string[]) =>
    inputs.length + fields.length === 0 ? [] : [{ names: [name], action, inputs, fields }];
  if (Object.keys(now.resources).filter(isControlPlaneNode).length === 1) {
    const needsNewDisk = disk.length > 0 || fields.some((path) => /^VolumeConfig .*encryption/.test(path));
    return needsNewDisk ? change("rejected", disk) : change("restarted", restart);
  }
  const replaced = change("replaced", [...disk, ...among("userDataBase64")]);
  return replaced.length > 0 ? replaced : change("restarted", restart);
}

/** Every new version of a launch template starts an instance refresh. These inputs create none. */
const WITHOUT_REFRESH = /^(?:tags|description|updateDefaultVersion|option .*)$/;

function assessWorkers(comparison: Comparison, urn: string): readonly NodeChange[] {
  const name = resourceName(urn);
  const configuration = name.replace(/^workers-(.+)-[^-]+$/, "worker-$1");
  const inputs = listChangedInputs(comparison, urn).filter((input) => !WITHOUT_REFRESH.test(input));
  const fields = listChangedFields(comparison, (node) => node === configuration);
  return inputs.length + fields.length === 0 ? [] : [{ names: [name], action: "replaced", inputs, fields }];
}

function findDataLosses(comparison: Comparison): readonly DataLoss[] {
  const { now, before, resources } = comparison;
  const removed = new Set(resources.removed);
  const readDays = (side: Side, urn: string) => side.lifecycles?.[urn]?.retentionDays || Number.POSITIVE_INFINITY;
  return Object.keys(before.resources).flatMap((urn): readonly DataLoss[] => {
    const replacing = listReplacingInputs(urn);
    if (replacing === undefined) return [];
    const hasOption = (side: Side, option: string) => side.properties?.[urn]?.[`option ${option}`] !== undefined;
    const inputs = listChangedInputs(comparison, urn).filter(
      (input) => replacing.includes(input) && !now.lifecycles?.[urn]?.ignored?.includes(input),
    );
    if (removed.has(urn) || inputs.length > 0) {
      if (hasOption(before, "retainOnDelete")) return [];
      const action = removed.has(urn) ? "deleted" : "replaced";
      const isProtected = hasOption(before, "protect") && (removed.has(urn) || hasOption(now, "protect"));
      return [{ urn, action, inputs, protected: isProtected }];
    }
    if (before.lifecycles === undefined || readDays(now, urn) >= readDays(before, urn)) return [];
    return [{ urn, action: "expires sooner", inputs: ["retentionInDays"], protected: false }];
  });
}

/** Some added flows were possible before: one that lost ports or addresses, or one to a newly named part of the internet. */
function findOpened(added: readonly string[], before: readonly string[]): readonly string[] {
  const former = grouped(before.map(parseFlow), ({ path }) => path);
  const isFromInternet = (flow: string) => Number(flow.includes("internet gateway"));
  return added
    .filter((text) => {
      const flow = parseFlow(text);
      const paths = [flow.path, flow.path.replace(/ to [^:]+:/, " to internet:")];
      return !paths.some((path) => former.get(path)?.some((old) => covers(old, flow)));
    })
    .toSorted((a, b) => isFromInternet(b) - isFromInternet(a));
}

interface Flow {
  /** Everything but ports and addresses. */
  readonly path: string;
  readonly ports: readonly [number, number];
  readonly addresses: readonly string[];
}

/** Reads the text that contents.ts writes. */
function parseFlow(text: string): Flow {
  const [, path = text, addresses = ""] = /^(.+) for (.+)$/.exec(text) ?? [];
  const [range = "", first = "0", last = first] = /(?<=: (?:tcp|udp)) (\d+)(?:-(\d+))?/.exec(path) ?? [];
  return { path: path.replace(range, ""), ports: [Number(first), Number(last)], addresses: addresses.split(", ") };
}

function covers(old: Flow, flow: Flow): boolean {
  if (old.ports[0] > flow.ports[0] || old.ports[1] < flow.ports[1]) return false;
  if (old.addresses.join() === flow.addresses.join()) return true;
  // With exceptions ("not 10.0.0.0/24") it counts as opened.
  const blocks = old.addresses.flatMap((address) => parseCidr(address) ?? []);
  return (
    blocks.length === old.addresses.length &&
    flow.addresses
      .map(parseCidr)
      .every((inner) => inner !== undefined && blocks.some((outer) => contains(outer, inner)))
  );
}
