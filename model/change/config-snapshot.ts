/**
 * Builds a `ConfigSnapshot`, which describes an environment before or after a change. It holds the stack file's values,
 * and the results of planning that depend on several of those values. The `gate` command stores the snapshot in its
 * report, so the snapshots before and after a change can come from different versions of Palisade. A property that a
 * snapshot lacks is treated as unknown.
 */
import { z } from "zod";
import type { SettingValue } from "../../config/schema/change-conditions";
import { getCustomAmiContents } from "../../config/schema/image-contents";
import type { StackConfig } from "../../config/schema/schema";
import { computeControlPlaneConfigDigests, computeMachineConfigDigest } from "../machine/digests";
import { encodeControlPlaneUserData } from "../nodes";
import { omitUndefined } from "../optional-properties";
import type { Plan } from "../plan";
import { toIssuerSetting } from "../token-issuer";
import { iamStatementSummarySchema, listBootstrapIamStatements } from "./permissions";
import { computeJsonDigest, formatImageName, normalizeSettingsForComparison } from "./settings";

const instanceSchema = z.object({
  name: z.string(),
  /** The instance's location: the IP address of a control plane node, or the zone of a bastion. */
  place: z.string(),
  image: z.string().optional(),
  /** The AMI's Talos release, if the stack file records its `contents`. */
  imageVersion: z.string().optional(),
  instanceType: z.string().optional(),
  volumeGiB: z.number().optional(),
  /** The digest of the node's Talos machine configuration. */
  configuration: z.string().optional(),
  /** The digest of the instance's user data. */
  userData: z.string().optional(),
  /** Whether the instance is in `account.unavailableZone`, where `up` neither replaces nor restarts it. */
  isHeld: z.boolean().optional(),
  /** Whether the instance has termination protection that the AWS provider is not allowed to turn off. */
  isLocked: z.boolean().optional(),
});
/** The properties of a control plane node or bastion that decide whether a change replaces or restarts it. */
export type InstanceConfigSnapshot = z.infer<typeof instanceSchema>;

const groupSchema = z.object({
  name: z.string(),
  pool: z.string(),
  zone: z.string(),
  image: z.string(),
  /** The AMI's Talos release, if the stack file records its `contents`. */
  imageVersion: z.string().optional(),
  /** A digest of the launch template's image, instance type, volume and machine configuration. */
  template: z.string(),
  /** The digest of the group's instance types and its share of Spot Instances. */
  mix: z.string(),
  min: z.number(),
  size: z.number(),
  max: z.number(),
  surge: z.number().optional(),
});
/** The properties of a worker Auto Scaling group that show whether a change replaces or removes its nodes. */
export type WorkerGroupConfigSnapshot = z.infer<typeof groupSchema>;

const protectableSchema = z.object({ name: z.string(), isProtected: z.boolean() });
/** A resource that stores data, such as a bucket or a log group, and whether Pulumi protects it from deletion. */
export type DataStoreProtectionSnapshot = z.infer<typeof protectableSchema>;

export const configSnapshotSchema = z.object({
  settings: z.record(z.string(), z.custom<SettingValue>()),
  controlPlane: z.array(instanceSchema).optional(),
  bastions: z.array(instanceSchema).optional(),
  groups: z.array(groupSchema).optional(),
  loadBalancers: z.array(protectableSchema.extend({ zones: z.array(z.string()) })).optional(),
  /**
   * The resources whose deletion loses data: log groups and buckets by their names in AWS, the KMS keys of other
   * regions, the signing key, and the cluster's generated keys.
   */
  stores: z.array(protectableSchema).optional(),
  permissions: z.array(iamStatementSummarySchema).optional(),
});
/**
 * An environment before or after a change: the stack file's values, and a summary of the planned or deployed resources.
 */
export type ConfigSnapshot = z.infer<typeof configSnapshotSchema>;

/**
 * The label under which a `ConfigSnapshot` lists the CAs and tokens that Pulumi generates if the stack has no
 * `secretsBundle`.
 */
export const GENERATED_SECRETS_DISPLAY_NAME = "the generated keys of the cluster";
/** The label under which a `ConfigSnapshot` lists the KMS key that signs users' certificates. */
export const SIGNING_KMS_KEY_DISPLAY_NAME = "the KMS key that signs users' certificates";

/** The kind of data that is copied to another region. */
export type ReplicatedDataKind = "backups" | "volume snapshots";

/**
 * Returns the label under which a `ConfigSnapshot` lists the KMS key that encrypts the copies of backups or volume
 * snapshots in another region.
 */
export function formatRegionalKmsKeyDisplayName(copies: ReplicatedDataKind, region: string): string {
  return `the KMS key of the ${copies} in ${region}`;
}

/**
 * Returns the stack file key that decides whether a data store exists, for stores that have a label instead of an AWS
 * name, such as "the generated keys of the cluster". Returns undefined for other names, and for the KMS keys of volume
 * snapshots, which depend on two stack file keys.
 *
 * The `gate` reports of earlier Palisade releases identify these stores only by their labels. So the labels have to be
 * parsed, and their wording must not change.
 */
export function findStackFileKeyForDataStore(name: string): string | undefined {
  if (name === GENERATED_SECRETS_DISPLAY_NAME) return "secretsBundle";
  if (name === SIGNING_KMS_KEY_DISPLAY_NAME) return "disabledParts";
  return name.startsWith(formatRegionalKmsKeyDisplayName("backups", "")) ? "account.backupRegions" : undefined;
}

/** The data that `buildConfigSnapshot` needs besides the stack's configuration and its plan. */
export interface ConfigSnapshotInputs {
  /** A digest of the ciphertext of each secret value in the stack file, by stack file key. */
  readonly secrets: Readonly<Record<string, string>>;
  /** The types of the program's resources, which decide the deploy role's IAM permissions. */
  readonly types: readonly string[];
}

/** Builds the complete snapshot of a configuration and its plan. */
export function buildConfigSnapshot(
  config: StackConfig,
  plan: Plan,
  { secrets, types }: ConfigSnapshotInputs,
): ConfigSnapshot {
  return {
    ...buildConfigSnapshotFromPlan(plan, secrets["secretsBundle"] !== undefined),
    settings: normalizeSettingsForComparison(config, plan, secrets),
    bastions: listBastions(plan),
    groups: listGroups(plan),
    permissions: listBootstrapIamStatements(config, types),
  };
}

/**
 * Builds a partial `ConfigSnapshot` with the properties that `up` compares with the deployed Pulumi state. It takes the
 * plan instead of the stack's configuration, because a Pulumi program may have only the plan.
 */
export function buildConfigSnapshotFromPlan(plan: Plan, hasSecretsBundle: boolean): ConfigSnapshot {
  const { account, audit, controlPlane, machines, storage } = plan;
  const digests = computeControlPlaneConfigDigests(machines);
  const userData = computeJsonDigest(encodeControlPlaneUserData(plan));
  const buckets = [...storage.buckets, ...storage.replicas.map(({ bucket }) => bucket)];
  const stores = [
    ...[...audit.logGroups, ...buckets].map(({ name }) => name),
    ...(plan.disabledParts.includes("talos-access") ? [] : [SIGNING_KMS_KEY_DISPLAY_NAME]),
    ...storage.replicas.map(({ region }) => formatRegionalKmsKeyDisplayName("backups", region)),
    ...(plan.backups?.volumes.copies ?? []).map(({ region }) =>
      formatRegionalKmsKeyDisplayName("volume snapshots", region),
    ),
  ];
  return {
    settings: {
      "account.id": account.id,
      "account.region": account.region,
      "account.zones": account.zones,
      "network.vpcCidr": machines.cluster.vpcCidr,
      "network.vpcId": plan.network.vpcId ?? null,
      "network.subnets": plan.network.declaredSubnets ?? null,
      "network.podCidr": machines.cluster.podCidr,
      "network.serviceCidr": machines.cluster.serviceCidr,
      "network.dnsZone": plan.dns.zone,
      "access.serviceAccountIssuer": toIssuerSetting(machines.cluster.issuer),
      "talos.version": plan.versions.talos,
      "talos.image": formatImageName(controlPlane.image),
      "talos.architecture": controlPlane.architecture,
      "controlPlane.volume.sizeGiB": controlPlane.volume.sizeGiB,
      "encryption.diskKey": machines.cluster.diskKey,
      "applications.pool": plan.applications?.pool ?? null,
      "protection.disposable": plan.facts.disposable,
      "protection.confirmRemoval": plan.facts.confirmRemoval ?? null,
      backups: plan.backups !== undefined || null,
      secretsBundle: hasSecretsBundle ? "secret" : null,
    },
    controlPlane: controlPlane.nodes.map(({ identity, address, isUnavailable }) => ({
      name: `control-plane-${identity}`,
      place: address,
      image: formatImageName(controlPlane.image),
      ...omitUndefined({ imageVersion: getCustomAmiContents(controlPlane.image)?.version }),
      instanceType: controlPlane.instanceType,
      volumeGiB: controlPlane.volume.sizeGiB,
      configuration: digests[identity],
      userData,
      isHeld: isUnavailable === true,
      isLocked: controlPlane.terminationProtection && controlPlane.liftsProtection !== true,
    })),
    loadBalancers: [...plan.apiLoadBalancers, ...plan.gateways.map(({ loadBalancer }) => loadBalancer)].map(
      ({ name, deletionProtection }) => ({ name, zones: [...account.zones], isProtected: deletionProtection }),
    ),
    stores: [...stores, ...(hasSecretsBundle ? [] : [GENERATED_SECRETS_DISPLAY_NAME])].map((name) => ({
      name,
      isProtected: storage.protect,
    })),
  };
}

/**
 * Returns a copy of a `ConfigSnapshot` in which the control plane's image is `ami`, the AMI ID that an image lookup
 * found. If `ami` is undefined, the AMI ID from the stack file is used. If the stack file gives only an image name, the
 * image is left undefined, which comparisons treat as unknown.
 */
export function withResolvedControlPlaneAmi(planned: ConfigSnapshot, ami: string | undefined): ConfigSnapshot {
  const { "talos.image": named, ...settings } = planned.settings;
  const image = ami ?? (/^ami-\w+$/.test(String(named)) ? String(named) : undefined);
  return {
    ...planned,
    settings: image === undefined ? settings : { ...settings, "talos.image": image },
    controlPlane: planned.controlPlane?.map((node) => ({ ...node, image })),
  };
}

function listBastions({ access: { bastion } }: Plan): InstanceConfigSnapshot[] {
  if (bastion === undefined) return [];
  const zones = { bastion: bastion.zoneKey, "bastion-standby": bastion.standbyZoneKey };
  return Object.entries(zones).flatMap(([name, place]) => {
    if (place === undefined) return [];
    const { image, instanceType, unavailableZoneKey } = bastion;
    return [{ name, place, image: formatImageName(image), instanceType, isHeld: place === unavailableZoneKey }];
  });
}

function listGroups({ machines, workers }: Plan): WorkerGroupConfigSnapshot[] {
  // Each registry password is replaced by a constant (the registry's name) before the digest of the workers' machine
  // configuration is computed. Otherwise the digest would depend on the login's revision number, and raising that
  // number alone would be reported as a change of the workers. That would be wrong, because a worker's user data
  // contains the password, but not the revision number.
  const logins = machines.cluster.logins?.map((login) => ({ ...login, password: login.registry }));
  const cluster = { ...machines.cluster, ...(logins && { logins }) };
  const userData = new Map(machines.workers.map((node) => [node.pool, computeMachineConfigDigest(cluster, node)]));
  return workers.map(({ key, pool, zone, min, size, max, image, instanceType, volume, ...otherKeys }) => ({
    name: `workers-${key}`,
    pool,
    zone,
    image: formatImageName(image),
    template: computeJsonDigest([formatImageName(image), instanceType, volume, userData.get(pool)]),
    mix: computeJsonDigest([instanceType, otherKeys.additionalInstanceTypes ?? [], otherKeys.spotPercent]),
    min,
    size,
    max,
    ...omitUndefined({ surge: otherKeys.surge, imageVersion: getCustomAmiContents(image)?.version }),
  }));
}
