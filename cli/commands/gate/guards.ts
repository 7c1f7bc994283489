/**
 * Works out the effects that depend on how an input's value changes, such as a shorter retention period or a smaller
 * volume.
 */
import type { SettingChange } from "../../../config/schema/change";
import type { Effect } from "../../../model/change/effect";
import { parseQuantity } from "../../../policy/admission/quantity";
import { shortenType } from "./resource-types";
import type { Values } from "./values";

/** A check that turns the change of a matching input into an effect. */
interface Guard {
  /** Matches the input's path. The providers use the same names for most of these inputs in all resource types. */
  readonly path: RegExp;
  readonly type?: RegExp;
  readonly kind: Effect["kind"];
  /** Returns the text of the effect, or undefined if the change is harmless. */
  describe(change: SettingChange, type: string, now: Values): string | undefined;
  readonly fix?: string;
}

const BLOCKS_DELETION = /^(?:(?:enable)?deletionProtection(?:Enabled)?|disableApiTermination)$/i;
const RDS = /^aws:rds\/(?:instance:Instance|cluster:Cluster)$/;

function isLower({ before, after }: SettingChange): boolean {
  const oldQuantity = parseQuantity(before);
  const newQuantity = parseQuantity(after);
  return oldQuantity !== undefined && newQuantity !== undefined && newQuantity < oldQuantity;
}

/**
 * Describes how a changed retention period loses data, if it does. A log group without a period keeps its events
 * forever, while other types have a default, which may be anything.
 */
function describeRetention(change: SettingChange, type: string): string | undefined {
  const { before, after } = change;
  if (type.endsWith(":LogGroup")) {
    const oldDays = Number(before) || Infinity;
    const newDays = Number(after) || Infinity;
    return newDays < oldDays ? "older data expires" : undefined;
  }
  if (after === 0) return "nothing is retained any more";
  if (before === null || after === null) return "older data may expire, depending on the default";
  return isLower(change) ? "older data expires" : undefined;
}

/**
 * Compares the first `parts` numbers of two versions, and returns a negative number for a downgrade and a positive one
 * for an upgrade. Only numbers that both versions have are compared, because "16" and "6.x" stand for several versions.
 */
function compareVersions({ before, after }: SettingChange, parts = Infinity): number {
  const old: readonly string[] = String(before).match(/\d+/g) ?? [];
  const now: readonly string[] = String(after).match(/\d+/g) ?? [];
  return now.slice(0, parts).reduce((order, part, index) => order || Number(part) - Number(old[index] ?? part), 0);
}

const isOlder = (change: SettingChange): boolean => compareVersions(change) < 0;

/**
 * Checks whether a database engine's major version rises. PostgreSQL's major version has one part since version 10, and
 * that of the other engines has two.
 */
function isMajorUpgrade(change: SettingChange, { engine }: Values): boolean {
  return compareVersions(change, String(engine).includes("postgres") ? 1 : 2) > 0;
}

function describeEngineVersion(change: SettingChange, _: string, now: Values): string | undefined {
  if (isOlder(change)) return "RDS cannot return to an earlier version";
  const isAllowed = !isMajorUpgrade(change, now) || now["allowMajorVersionUpgrade"];
  return isAllowed ? undefined : "RDS needs allowMajorVersionUpgrade";
}

const weaker = (isWeaker: boolean): string | undefined => (isWeaker ? "less protected" : undefined);

const GUARDS: readonly Guard[] = [
  { path: /^(?!performanceInsights)(?:\w+\.)?\w*retention\w*(?:\.\w+)?$/i, kind: "data", describe: describeRetention },
  { path: BLOCKS_DELETION, kind: "protection", describe: ({ before }) => weaker(before === true) },
  {
    path: /^(?:pointInTimeRecovery\.enabled|versioning\.enabled|multiAz(?:Enabled)?|automaticFailoverEnabled|skipDestroy|finalSnapshot)$/,
    kind: "protection",
    describe: ({ before }) => weaker(before === true),
  },
  {
    path: /^(?:forceDestroy|forceDelete|skipFinalSnapshot|skipFinalBackup|deleteAutomatedBackups)$/,
    kind: "protection",
    describe: ({ after }) => weaker(after === true),
  },
  {
    path: /^(?:allocatedStorage|size|storageCapacity|rootBlockDevice\.volumeSize|spec\.resources\.requests\.storage)$/,
    type: /^aws:(?:rds\/instance|ebs\/volume|fsx\/\w+FileSystem|ec2\/instance):|:PersistentVolumeClaim$/,
    kind: "rejected",
    // With storage autoscaling (`maxAllocatedStorage`), the provider ignores a lower value.
    describe: (change, _, now) =>
      isLower(change) && !now["maxAllocatedStorage"] ? "storage can only grow" : undefined,
    fix: "restore the value, or move the data to a new resource",
  },
  { path: /^engineVersion$/, type: RDS, kind: "rejected", describe: describeEngineVersion, fix: "correct it" },
  {
    path: /^(?:engineVersion|instanceClass|instanceType|nodeType)$/,
    type: /^aws:.*(?:Instance|Cluster|ReplicationGroup|Domain|Broker)$/,
    kind: "capacity",
    describe: (change, type, now) =>
      RDS.test(type) && change.key === "engineVersion" && isMajorUpgrade(change, now)
        ? "down during this major upgrade"
        : "may restart",
  },
  {
    path: /^spec\.replicas$/,
    type: /^kubernetes:apps\//,
    kind: "capacity",
    describe: ({ after }) => (after === 0 ? "all pods stop" : undefined),
  },
  {
    path: /^spec\.hard\./,
    type: /:ResourceQuota$/,
    kind: "capacity",
    describe: (change) => (isLower(change) ? "pods above the quota cannot be created again" : undefined),
  },
];

/** Returns the input that turns on a resource's deletion protection in AWS, or undefined if none is on. */
export function findDeletionBlock(guards: Values = {}): string | undefined {
  return Object.keys(guards).find((path) => guards[path] === true && BLOCKS_DELETION.test(path));
}

/** Returns the effects of one input's changed value. `now` holds the resource's values after the change. */
export function applyGuards(type: string, change: SettingChange, now: Values = {}): readonly Effect[] {
  return GUARDS.filter((guard) => guard.path.test(change.key) && guard.type?.test(type) !== false).flatMap((guard) => {
    const text = guard.describe(change, type, now);
    return text === undefined
      ? []
      : [{ kind: guard.kind, causes: [change], text, ...(guard.fix && { fix: guard.fix }) }];
  });
}

/**
 * The conditions under which the AWS provider replaces a resource, by "type input". `npm run test:providers --
 * change-tables` plans each change in both directions with the real provider.
 */
export const REPLACES_IF: Readonly<Record<string, (change: SettingChange, now: Values) => boolean | undefined>> = {
  "ec2:Instance enablePrimaryIpv6": ({ after }) => !after,
  "elasticache:Cluster engineVersion": isOlder,
  "elasticache:Cluster nodeType": (_, { engine }) => engine === "memcached",
  "elasticache:ReplicationGroup engine": ({ after }) => after === "redis",
  "elasticache:ReplicationGroup engineVersion": isOlder,
  "elasticache:ServerlessCache engine": ({ before, after }) => before === "memcached" || after === "memcached",
  "elasticache:ServerlessCache majorEngineVersion": isOlder,
  "fsx:LustreFileSystem fileSystemTypeVersion": isOlder,
  "fsx:LustreFileSystem storageCapacity": (change, now) =>
    isLower(change) || (now["deploymentType"] ?? "SCRATCH_1") === "SCRATCH_1",
  "msk:Cluster kafkaVersion": isOlder,
  "opensearch:Domain advancedSecurityOptions.enabled": ({ after }) => !after,
  "opensearch:Domain encryptAtRest.enabled": ({ after }) => !after || undefined,
  "opensearch:Domain ipAddressType": ({ before }) => before === "dualstack",
  "opensearch:Domain nodeToNodeEncryption.enabled": ({ after }) => !after || undefined,
  "rds:Cluster storageType": (_, { engine }) => !String(engine).startsWith("aurora"),
  "ssm:Parameter tier": ({ before, after }) => before === "Advanced" && after === "Standard",
};

/**
 * Checks whether the change of a value replaces the resource. Returns undefined if that is not known, for example
 * because it depends on a value that the program doesn't set.
 */
export function isReplacedBy(type: string, change: SettingChange | undefined, now: Values = {}): boolean | undefined {
  if (change === undefined || change.before === null || change.after === null) return undefined;
  return REPLACES_IF[`${shortenType(type)} ${change.key}`]?.(change, now);
}
