/** What a report keeps about resources besides the digests of their inputs, to tell a replacement from an update. */
import { isObject } from "../../config/schema-walk";
import { CONFIGURATION_TAG } from "../../model/control-plane/cluster-target";
import { defined } from "../../model/defined";
import { resourceName, typeOf } from "../exported-state";
import type { StateResource } from "../state-view";
import { listReplacingInputs } from "./data-stores";
import { propertyDigests } from "./resource-changes";

export interface Lifecycle {
  /** Digests of replacing inputs that are inside another input, by path: "metadata.name". */
  readonly nested?: Readonly<Record<string, string>> | undefined;
  /** How long a log group keeps events. 0 is forever. */
  readonly retentionDays?: number | undefined;
  /** Its `ignoreChanges` option, if it holds data. */
  readonly ignored?: readonly string[] | undefined;
  /** Its former URNs. */
  readonly aliases?: readonly string[] | undefined;
}

/** By URN. */
export type Lifecycles = Readonly<Record<string, Lifecycle>>;

/** Has the digest of a control plane node's machine configuration, whose change replaces the node. */
export const CONFIGURATION_INPUT = `tags.${CONFIGURATION_TAG}`;

export function isControlPlaneNode(urn: string): boolean {
  return urn.includes("$palisade:aws:ControlPlane$aws:ec2/instance:Instance::");
}

export function collectLifecycles(resources: readonly StateResource[]): Lifecycles {
  const aliases = new Map<string | undefined, readonly string[]>();
  return Object.fromEntries(
    resources.flatMap((resource) => {
      const { urn, type, inputs, parent } = resource;
      const paths = isControlPlaneNode(urn)
        ? [CONFIGURATION_INPUT]
        : (listReplacingInputs(urn) ?? []).filter((path) => path.includes("."));
      const former = [
        ...((resource as { readonly aliases?: readonly string[] }).aliases ?? []),
        ...(aliases.get(parent) ?? []).map((alias) => inheritAlias(urn, parent ?? "", alias)),
      ];
      aliases.set(urn, former);
      const lifecycle = defined({
        nested:
          paths.length === 0
            ? undefined
            : propertyDigests(Object.fromEntries(paths.map((path) => [path, readPath(inputs, path) ?? null]))),
        retentionDays: type.endsWith(":LogGroup") ? Number(inputs["retentionInDays"]) || 0 : undefined,
        ignored: listReplacingInputs(urn) && resource.ignoreChanges,
        aliases: former.length === 0 ? undefined : former,
      });
      return Object.keys(lifecycle).length === 0 ? [] : [[urn, lifecycle]];
    }),
  );
}

function readPath(inputs: unknown, path: string): unknown {
  return path.split(".").reduce((value, key) => (isObject(value) ? value[key] : undefined), inputs);
}

/** As Pulumi's engine does: a child gets its parent's former type, and its former name if it has that as a prefix. */
function inheritAlias(urn: string, parent: string, parentAlias: string): string {
  const [name, prefix] = [resourceName(urn), resourceName(parent)];
  const former = name.startsWith(prefix) ? resourceName(parentAlias) + name.slice(prefix.length) : name;
  return `${parentAlias.split("::", 3).join("::")}$${typeOf(urn)}::${former}`;
}

/** Moves a baseline's entries from the former URNs of resources to their current ones. */
export function followAliases<Entry>(
  entries: Readonly<Record<string, Entry>>,
  now: Lifecycles,
): Readonly<Record<string, Entry>> {
  const moved = new Map(
    Object.entries(now).flatMap(([urn, { aliases = [] }]) =>
      urn in entries ? [] : aliases.map((alias) => [alias, urn] as const),
    ),
  );
  return Object.fromEntries(Object.entries(entries).map(([urn, entry]) => [moved.get(urn) ?? urn, entry]));
}
