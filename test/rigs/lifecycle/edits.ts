/** Changes in the life of a cluster, each made as a person would make it in the stack file or in the program. */

import type { StackFile } from "../../../config/read/stack-file";
import { listRegionZones } from "../../../config/schema/regions";
import type { StackConfig } from "../../../config/schema/schema";
import type { Plan } from "../../../model/plan";
import type { SourceEdit } from "../engine/project";
import {
  addOnsChanged,
  adminNetworkAdded,
  adminNetworks,
  controlPlanesAdded,
  controlPlanesConfigured,
  controlPlanesReplaced,
  controlPlanesUpdated,
  type ExpectedChange,
  flowAdded,
  loadBalancersReplaced,
  loadBalancersUpdated,
  newGroups,
  protectionLifted,
  retentionChanged,
  takenAway,
  workersRefreshed,
  zoneAdded,
} from "./expected";

export interface Situation {
  readonly stackFile: StackFile;
  readonly config: StackConfig;
  readonly plan: Plan;
  /** The settings of the environment's own stack file, because a later edit may restore them. */
  readonly first: { readonly stackFile: StackFile; readonly config: StackConfig };
}

/** A change, or the reason why this environment can't have it. */
export type Prepared = { readonly stackFile: StackFile; readonly source?: SourceEdit } | { readonly notHere: string };

export interface Edit {
  readonly name: string;
  prepare(now: Situation): Prepared;
  expected(before: Plan, after: Plan): readonly ExpectedChange[];
}

type Section = Readonly<Record<string, unknown>>;

/** The stack file with changed settings in one section, which may be new. */
function withSection(stackFile: StackFile, name: string, change: (section: Section) => unknown): StackFile {
  const key = `palisade:${name}`;
  const section = JSON.parse(stackFile.values[key] ?? "{}") as Section;
  return { ...stackFile, values: { ...stackFile.values, [key]: JSON.stringify(change(section)) } };
}

function withSettings(stackFile: StackFile, name: string, settings: Section): StackFile {
  return withSection(stackFile, name, (section) => ({ ...section, ...settings }));
}

/** The stack file with some sections taken from another one, or removed if that one lacks them. */
function withSectionsOf(other: StackFile, stackFile: StackFile, names: readonly string[]): StackFile {
  const keys = names.map((name) => `palisade:${name}`);
  const pick = (values: StackFile["values"], wanted: (key: string) => boolean) =>
    Object.entries(values).filter(([key]) => wanted(key));
  return {
    ...stackFile,
    values: Object.fromEntries([
      ...pick(stackFile.values, (key) => !keys.includes(key)),
      ...pick(other.values, (key) => keys.includes(key)),
    ]),
  };
}

/** An image that no stack file uses. */
const NEW_IMAGE = { id: "ami-00000000000000001" };
const NEW_NETWORK = "10.200.77.0/24";
const NEW_POOL = { name: "batch", instanceType: "m7i.large", size: 1, min: 1, max: 2 };

const NOT_LOCKED = { notHere: "nothing in it is locked" };

const unlock: Edit = {
  name: "deletion lock off",
  prepare: ({ stackFile, config }) =>
    config.protection.deletionProtection
      ? { stackFile: withSettings(stackFile, "protection", { deletionProtection: false }) }
      : NOT_LOCKED,
  expected: (_, after) => [...controlPlanesUpdated(after), ...loadBalancersUpdated(after)],
};

export const image: Edit = {
  name: "a new AMI",
  prepare: ({ stackFile }) => ({ stackFile: withSettings(stackFile, "talos", { image: NEW_IMAGE }) }),
  expected: (_, after) => [...controlPlanesReplaced(after), ...workersRefreshed(after)],
};

/** Adds two members, one after the other. */
const five: Edit = {
  name: "five control planes",
  prepare: ({ stackFile, config }) => ({
    stackFile: withSettings(stackFile, "controlPlane", {
      count: 5,
      placement: Array.from({ length: 5 }, (_, index) => config.account.zones[index % config.account.zones.length]),
    }),
  }),
  expected: controlPlanesAdded,
};

/** These members leave etcd before their instances are deleted. */
const three: Edit = {
  name: "back to three",
  prepare: ({ stackFile, first }) => ({
    stackFile: withSectionsOf(first.stackFile, stackFile, ["controlPlane"]),
  }),
  expected: (before, after) => takenAway(controlPlanesAdded(after, before), []),
};

/** For the run that finds a lost control plane. */
export const thirdImage: Edit = {
  ...image,
  prepare: ({ stackFile }) => ({
    stackFile: withSettings(stackFile, "talos", { image: { id: "ami-00000000000000003" } }),
  }),
};

/** For the run in which the engine is killed. */
export const anotherImage: Edit = {
  ...image,
  prepare: ({ stackFile }) => ({
    stackFile: withSettings(stackFile, "talos", { image: { id: "ami-00000000000000002" } }),
  }),
};

const lock: Edit = {
  name: "deletion lock on",
  prepare: ({ stackFile, first }) =>
    first.config.protection.deletionProtection
      ? { stackFile: withSettings(stackFile, "protection", { deletionProtection: true }) }
      : NOT_LOCKED,
  expected: (_, after) => [...controlPlanesUpdated(after), ...loadBalancersUpdated(after)],
};

const zone: Edit = {
  name: "one more zone",
  prepare: ({ stackFile, config, plan }) => {
    const { region, zones } = config.account;
    const more = listRegionZones(region).find((name) => !zones.includes(name));
    if (more === undefined) return { notHere: `${region} has no further zone` };
    const all = [...zones, more].sort();
    const placement = plan.controlPlane.nodes.map((_, index) => all[index % all.length]);
    const zoned = withSettings(withSettings(stackFile, "account", { zones: all }), "controlPlane", { placement });
    return {
      stackFile: withSection(zoned, "workers", (pools) => grown(Object.values(pools), zones.length, all.length)),
    };
  },
  expected: (before, after) => {
    const [letter = ""] = zoneKeys(after).filter((key) => !zoneKeys(before).includes(key));
    return zoneAdded(before, after, letter);
  },
};

/**
 * A pool's numbers are divided among its zones. With another zone and the same numbers the existing groups would shrink, and Auto Scaling terminates at once what
 * exceeds a group's maximum. So the numbers grow in proportion, and no zone gets fewer.
 */
function grown(pools: readonly unknown[], zones: number, after: number): readonly unknown[] {
  const share = (value: unknown) => Math.ceil(Number(value) / zones) * after;
  return pools.map((pool) => {
    const { size, min, max, ...others } = pool as Section;
    return { ...others, size: share(size), min: share(min), max: share(max) };
  });
}

const pool: Edit = {
  name: "one more pool",
  prepare: ({ stackFile }) => ({
    stackFile: withSection(stackFile, "workers", (pools) => [...Object.values(pools), NEW_POOL]),
  }),
  expected: newGroups,
};

const adminNetwork: Edit = {
  name: "an admin CIDR",
  prepare: ({ stackFile, config }) =>
    config.access.adminCidrs.length === 0
      ? { notHere: "it has no transit gateway" }
      : {
          stackFile: withSettings(stackFile, "access", { adminCidrs: [...config.access.adminCidrs, NEW_NETWORK] }),
        },
  expected: (_, after) => adminNetworkAdded(after, NEW_NETWORK),
};

const FLOW: SourceEdit = {
  file: "model/network/ports.ts",
  find: '  { from: "control-plane", to: "endpoint", ...https,',
  replace:
    '  { from: "control-plane", to: "worker", service: "metrics", protocol: "tcp", ports: [9100, 9100], reason: "Rehearsal" },\n  { from: "control-plane", to: "endpoint", ...https,',
};

const flow: Edit = {
  name: "a flow of the matrix",
  prepare: ({ stackFile }) => ({ stackFile, source: FLOW }),
  expected: (_, after) => flowAdded(after),
};

const sysctl: Edit = {
  name: "a sysctl",
  prepare: ({ stackFile }) => ({
    stackFile,
    source: {
      file: "model/machine/host.ts",
      find: '  "kernel.dmesg_restrict": "1",',
      replace: '  "fs.protected_fifos": "2",\n  "kernel.dmesg_restrict": "1",',
    },
  }),
  expected: (_, after) => [
    ...controlPlanesConfigured(after),
    ...controlPlanesReplaced(after),
    ...workersRefreshed(after),
  ],
};

const retention: Edit = {
  name: "log retention",
  prepare: ({ stackFile, config }) => ({
    stackFile: withSettings(stackFile, "logs", { retentionDays: config.logs.retentionDays === 365 ? 400 : 365 }),
  }),
  expected: (_, after) => retentionChanged(after),
};

/** Installs Flux, and the namespace of a team. */
const repository: Edit = {
  name: "a team's repository",
  prepare: ({ stackFile, config }) =>
    config.network.mode === "isolated"
      ? { notHere: "Git hosts cannot be reached" }
      : {
          stackFile: withSettings(withSettings(stackFile, "applications", { images: ["ghcr.io/example/"] }), "gitOps", {
            repositories: [{ namespace: "shop", url: "https://git.example.com/shop" }],
          }),
        },
  expected: (before, after) => [
    ...addOnsChanged(before, after),
    "create MetricAlarm health-alarms-alert-flux",
    "update Dashboard dashboard",
  ],
};

/** Undoes the additions of the earlier edits in one change, as when an environment is cut back. */
const cutBack: Edit = {
  name: "zone to flow removed",
  prepare: ({ stackFile, first }) => ({
    stackFile: withSectionsOf(first.stackFile, stackFile, ["account", "controlPlane", "workers", "access"]),
    source: { file: FLOW.file, find: FLOW.replace, replace: FLOW.find },
  }),
  expected: (before, after) => {
    const letters = zoneKeys(before).filter((key) => !zoneKeys(after).includes(key));
    const network = adminNetworks(before).includes(NEW_NETWORK);
    const added = [
      ...letters.flatMap((letter) => zoneAdded(after, before, letter)),
      ...newGroups(after, before),
      ...(network ? adminNetworkAdded(before, NEW_NETWORK) : []),
      ...flowAdded(before),
    ];
    return takenAway(added, letters.length > 0 ? loadBalancersReplaced(after) : []);
  },
};

/** In the order of the rehearsal. Each edit builds on the one before. */
export const EDITS: readonly Edit[] = [
  image,
  five,
  three,
  unlock,
  zone,
  pool,
  adminNetwork,
  flow,
  sysctl,
  retention,
  repository,
  cutBack,
  lock,
];

/** Runs on its own, before everything is destroyed. */
export const liftProtection: Edit = {
  name: "protection lifted",
  prepare: ({ stackFile }) => ({
    stackFile: withSettings(stackFile, "protection", {
      confirmRemoval: stackFile.environment,
      deletionProtection: false,
      disposable: true,
    }),
  }),
  expected: protectionLifted,
};

function zoneKeys(plan: Plan): readonly string[] {
  return plan.network.segments[0]?.subnets.map(({ zoneKey }) => zoneKey) ?? [];
}
