/**
 * Reads the deployed configuration from a stack's Pulumi state. It uses the resources themselves instead of a stored
 * copy of the stack file, so that the result is also correct after a failed run, and for the state of every release.
 */

import { isObject, partOf, readPath } from "../../config/read/schema-walk";
import type { Setting } from "../../config/schema/change";
import { architectureOf } from "../../config/schema/instance-type";
import { CONFIGURATION_TAG } from "../control-plane/cluster-target";
import { readFixedSettings } from "../control-plane/single-node";
import { defined } from "../defined";
import { resourceName, type StateResource } from "../state";
import {
  type Configuration,
  type Copies,
  GENERATED_KEYS,
  type Instance,
  nameRegionalKey,
  SIGNING_KEY,
  type Store,
} from "./configuration";
import type { NodeImages } from "./kept-images";
import { digestValue } from "./settings";

/** A resource in the Pulumi state. It needs no `type` property, because its URN contains the type. */
export type DeployedResource = Omit<StateResource, "type" | "inputs" | "outputs"> & {
  readonly inputs?: unknown;
  readonly outputs?: unknown;
};

/** What the state records about a worker Auto Scaling group and its launch template. */
export interface DeployedGroup {
  /** The instance type in the group's launch template. */
  readonly instanceType?: string;
  readonly imageId?: string;
  /** The tags that the group's launch template puts on volumes and network interfaces. */
  readonly launchTags?: Readonly<Record<string, string>>;
  /** The ID of the launch template that the group uses. */
  readonly templateId?: string;
  /** The version of the launch template that the group uses. */
  readonly version?: string;
  /** Whether only the launch template exists, without its group. Changing the template then replaces no node. */
  readonly hasNoGroup?: boolean;
}

/** What the Pulumi state records about a deployed environment. */
export interface Deployed {
  readonly configuration: Configuration;
  /**
   * The nodes' AMIs and the Talos version of the last run. They are kept apart from `configuration`, because a revert
   * may go back from that version.
   */
  readonly images: NodeImages;
  /** Whether the state has no resource of the environment. */
  readonly isEmpty: boolean;
  /**
   * Whether the Kubernetes API has answered at least once, or may have. Until then, the cluster has no data to lose.
   */
  readonly hasCluster: boolean;
  /**
   * The image tag of the AWS cloud controller manager. It moves to a new Kubernetes minor version only after every API
   * server has.
   */
  readonly cloudController?: string | undefined;
  /** The worker groups by the name of their Auto Scaling group, which is also the name of their launch template. */
  readonly workerGroups: Readonly<Record<string, DeployedGroup>>;
  /** The Pulumi `replacementTrigger` of each control plane instance, by resource name. */
  readonly triggers?: Readonly<Record<string, string | undefined>>;
}

/**
 * Reads the deployed environment from the resources in a stack's state. Resources that are marked for deletion or
 * pending replacement are ignored.
 */
export function readDeployed(state: readonly DeployedResource[]): Deployed {
  const live = state.filter((resource) => resource.delete !== true && resource.pendingReplacement !== true);
  const own = live.filter(({ urn }) => urn.includes("palisade:index:Environment"));
  const select = (types: string): readonly DeployedResource[] => own.filter(({ urn }) => urn.includes(`${types}::`));
  const documents = partOf(select("palisade:talos:MachineConfigs")[0]?.outputs, "documents");
  const [existing] = select("palisade:aws:ExistingNetwork");
  const { zones, place } =
    existing === undefined
      ? readOwnVpc(select("Network$aws:ec2/vpc:Vpc")[0], select("aws:ec2/subnet:Subnet"))
      : readExistingVpc(existing);
  const recordName = readText(select("Dns$aws:route53/record:Record")[0]?.inputs, "name");
  // Nodes count as locked by termination protection only if the state has `MemberGuard` resources, because only a run
  // with those guards replaces nodes. An older state first gets the option that lifts the protection.
  const isGuarded = select("palisade:aws:MemberGuard").length > 0;
  const instances = select("ControlPlane$aws:ec2/instance:Instance");
  const templates = select("Workers$aws:ec2/launchTemplate:LaunchTemplate");
  const nodes = instances.map((node) =>
    describeNode(node, select("ControlPlane$aws:ec2/networkInterface:NetworkInterface"), isGuarded),
  );
  // Only the cluster's first keys can be imported from a secrets bundle, so the keys of a rotation, whose names have
  // its number, are left out.
  const keys = own.filter(({ urn }) => urn.includes("palisade:talos:Secrets$") && !/::talos-secrets-\d/.test(urn));
  const bundleSetting = keys.length === 0 ? "secret" : null;
  const [first] = nodes;
  const settings = defined({
    ...place,
    "network.dnsZone":
      readText(select("Dns$aws:route53/zone:Zone")[0]?.inputs, "name") ?? recordName?.replace(/^api\./, ""),
    ...readFixedSettings(readText(documents, "control-plane-a") ?? ""),
    "talos.image": first?.image,
    "talos.architecture": first?.instanceType && architectureOf(first.instanceType),
    "controlPlane.volume.sizeGiB": first && Math.max(...nodes.map(({ volumeGiB = 0 }) => volumeGiB)),
    "applications.pool": findGatewayPool(select("aws:autoscaling/group:Group")),
    secretsBundle: documents === undefined ? undefined : bundleSetting,
  });
  const stores = listDeployedStores(select, keys);
  const loadBalancers = select("aws:lb/loadBalancer:LoadBalancer").map(({ inputs, outputs }) => ({
    name: readText(inputs, "name") ?? "",
    zones: readList(inputs, "subnets").flatMap((id) => zones.get(String(id)) ?? []),
    // The output takes precedence over the input, because a refresh records there that deletion protection was turned
    // off by hand.
    isProtected: (partOf(outputs, "enableDeletionProtection") ?? partOf(inputs, "enableDeletionProtection")) === true,
  }));
  const controller = select(":Release").find(
    ({ inputs }) => readText(inputs, "name") === "aws-cloud-controller-manager",
  );
  return {
    cloudController: readText(readPath(controller?.inputs, "values.image"), "tag"),
    isEmpty: own.length === 0,
    hasCluster: own.some(({ urn }) => /\$kubernetes:[^$]+::/.test(urn)) || instances.some(isUnmanaged),
    configuration: { settings, controlPlane: nodes, loadBalancers, stores },
    workerGroups: describeGroups(templates, select("Workers$aws:autoscaling/group:Group")),
    triggers: Object.fromEntries(
      instances.map((node) => [resourceName(node.urn), readText(node, "replacementTrigger")]),
    ),
    images: {
      talos: readText(select("palisade:index:Environment")[0]?.outputs, "talosVersion"),
      nodes: [
        ...nodes.map(({ image }) => ({ image })),
        ...templates.map(({ inputs }) => ({
          pool: readText(partOf(inputs, "tags"), "palisade:pool") ?? "",
          image: readText(inputs, "imageId"),
        })),
      ],
    },
  };
}

/** Returns the data stores in the state. `select` returns the environment's resources whose URN has the given type. */
function listDeployedStores(
  select: (types: string) => readonly DeployedResource[],
  generatedKeys: readonly DeployedResource[],
): Store[] {
  const stores = [
    ...select("LogGroups$aws:cloudwatch/logGroup:LogGroup").map((group) => describeStore(group, "name")),
    ...select("palisade:aws:Bucket$aws:s3/bucket:Bucket").map((bucket) => describeStore(bucket, "bucket")),
    ...select("BackupReplica$aws:kms/key:Key").map((key) => describeKey(key, "backups")),
    ...select("Backups$aws:kms/key:Key").map((key) => describeKey(key, "volume snapshots")),
    ...select("TalosAccess$aws:kms/key:Key").map(({ protect }) => ({
      name: SIGNING_KEY,
      isProtected: protect === true,
    })),
  ];
  if (generatedKeys.length === 0) return stores;
  return [...stores, { name: GENERATED_KEYS, isProtected: generatedKeys.some(({ protect }) => protect) }];
}

interface DeployedVpc {
  /** The availability zone of each subnet, by subnet ID. */
  readonly zones: ReadonlyMap<string | undefined, string | undefined>;
  /** The deployed values of the stack file keys for the account and the VPC. */
  readonly place: Readonly<Record<string, Setting | undefined>>;
}

function readOwnVpc(vpc: DeployedResource | undefined, subnets: readonly DeployedResource[]): DeployedVpc {
  const [, , , region, account] = (readText(vpc?.outputs, "arn") ?? "").split(":");
  return {
    zones: new Map(subnets.map(({ id, inputs }) => [id, readText(inputs, "availabilityZone")])),
    place: {
      "account.id": account || undefined,
      "account.region": region || undefined,
      "account.zones": subnets.length === 0 ? undefined : listZones(subnets),
      "network.vpcId": vpc && null,
      "network.vpcCidr": readText(vpc?.inputs, "cidrBlock"),
    },
  };
}

/** Reads an existing VPC from the outputs of its component, because such a VPC has no resources in the state. */
function readExistingVpc({ outputs }: DeployedResource): DeployedVpc {
  const account = partOf(outputs, "account");
  const subnets = readList(outputs, "subnets").map(String);
  return {
    zones: new Map(subnets.map((subnet) => subnet.split(" ")).map(([, zone, id]) => [id, zone])),
    place:
      account === undefined
        ? {}
        : {
            "account.id": readText(account, "id"),
            "account.region": readText(account, "region"),
            "account.zones": readList(account, "zones").map(String),
            "network.vpcId": readText(outputs, "vpcId"),
            "network.vpcCidr": readText(outputs, "vpcCidr"),
            "network.subnets": subnets,
          },
  };
}

function describeGroups(
  templates: readonly DeployedResource[],
  groups: readonly DeployedResource[],
): Deployed["workerGroups"] {
  // The entries come from the launch templates, because a run can fail before the group exists, as when the AWS
  // organization requires another tag.
  const entries = templates.map(({ inputs }) => {
    const name = readText(inputs, "name") ?? "";
    const group = groups.find((one) => readText(one.inputs, "name") === name);
    const used = readPath(group?.inputs, "mixedInstancesPolicy.launchTemplate.launchTemplateSpecification");
    const tags = partOf(readList(inputs, "tagSpecifications")[0], "tags");
    const described = defined({
      instanceType: readText(inputs, "instanceType"),
      imageId: readText(inputs, "imageId"),
      launchTags: isObject(tags) ? (tags as Readonly<Record<string, string>>) : undefined,
      templateId: readText(used, "launchTemplateId"),
      version: readText(used, "version"),
    });
    return [name, group === undefined ? { hasNoGroup: true } : described] as const;
  });
  return Object.fromEntries(entries);
}

/**
 * Returns whether an instance has no Kubernetes cluster tag, which means that release 27aa7bf created it. That release
 * left it to users to start etcd, so its state doesn't show whether a cluster exists.
 */
function isUnmanaged({ inputs }: DeployedResource): boolean {
  return !Object.keys(partOf(inputs, "tags") ?? {}).some((tag) => tag.startsWith("kubernetes.io/cluster/"));
}

/**
 * Returns the worker pool that receives application traffic, which is the pool of the first group with load balancer
 * target groups.
 */
function findGatewayPool(groups: readonly DeployedResource[]): string | undefined {
  const serving = groups.find(({ inputs }) => readList(inputs, "targetGroupArns").length > 0);
  const tag = readList(serving?.inputs, "tags").find((one) => readText(one, "key") === "palisade:pool");
  return readText(tag, "value");
}

function listZones(subnets: readonly DeployedResource[]): readonly string[] {
  const ofNodes = subnets.filter(({ urn }) => /::[^:]*control-plane-[^:]*$/.test(urn));
  return ofNodes.flatMap(({ inputs }) => readText(inputs, "availabilityZone") ?? []).sort();
}

function describeNode(
  { urn, inputs }: DeployedResource,
  interfaces: readonly DeployedResource[],
  isGuarded: boolean,
): Instance {
  const name = resourceName(urn);
  const [address] = readList(interfaces.find((one) => one.urn.endsWith(`::${name}`))?.inputs, "privateIps");
  const size = partOf(partOf(inputs, "rootBlockDevice"), "volumeSize");
  const userData = readText(inputs, "userDataBase64");
  return {
    name,
    place: String(address),
    image: readText(inputs, "ami"),
    instanceType: readText(inputs, "instanceType"),
    volumeGiB: typeof size === "number" ? size : undefined,
    configuration: readText(partOf(inputs, "tags"), CONFIGURATION_TAG),
    userData: userData && digestValue(userData),
    isLocked: isGuarded && partOf(inputs, "disableApiTermination") === true && partOf(inputs, "forceDestroy") !== true,
  };
}

function describeKey({ inputs, protect }: DeployedResource, copies: Copies): Store {
  return { name: nameRegionalKey(copies, readText(inputs, "region") ?? ""), isProtected: protect === true };
}

function describeStore({ inputs, protect }: DeployedResource, input: string): Store {
  return { name: readText(inputs, input) ?? "", isProtected: protect === true };
}

/**
 * Returns a property if it is a string, and otherwise undefined. A secret yields undefined too, because it stays
 * encrypted in the state.
 */
function readText(values: unknown, name: string): string | undefined {
  const value = partOf(values, name);
  return typeof value === "string" ? value : undefined;
}

function readList(values: unknown, name: string): readonly unknown[] {
  const value = isObject(values) ? values[name] : undefined;
  return Array.isArray(value) ? value : [];
}
