/**
 * Reads the deployed configuration from a stack's Pulumi state. It reads the resources themselves instead of a stored
 * copy of the stack file, so that the result is also correct after a failed run, and whichever release of Palisade
 * wrote the state.
 */

import { getAtDottedPath, getOwnProperty, isObject } from "../../config/read/schema-walk";
import type { SettingValue } from "../../config/schema/change-conditions";
import { getInstanceArchitecture } from "../../config/schema/instance-type";
import { CLOUD_CONTROLLER_ADD_ON } from "../add-ons/cloud-controller";
import { MACHINE_CONFIG_DIGEST_TAG } from "../control-plane/cluster-target";
import { readImmutableNodeSettings } from "../control-plane/single-node";
import { type AwsResourceIdentity, identifyAwsResource } from "../deploy-role/creations";
import { ENVIRONMENT_TAG } from "../deploy-role/grant";
import { readSignOnIssuer } from "../machine/authentication";
import { parseDeclaredSubnet } from "../network/existing-vpc";
import { omitUndefined } from "../optional-properties";
import { listUnretainedDnsRecords, type UnretainedDnsRecord } from "../replaced-primary";
import {
  getResourceNameFromUrn,
  getResourceTypeFromUrn,
  isLive,
  type PendingStateOperation,
  type StateResource,
} from "../state";
import { readIssuerSetting } from "../token-issuer";
import { type DeployedKmsKey, type HalfMadeResources, listDeployedKmsKeys, listHalfMadeResources } from "./accidents";
import {
  type ConfigSnapshot,
  type DataStoreProtectionSnapshot,
  formatRegionalKmsKeyDisplayName,
  GENERATED_SECRETS_DISPLAY_NAME,
  type InstanceConfigSnapshot,
  type ReplicatedDataKind,
  SIGNING_KMS_KEY_DISPLAY_NAME,
} from "./config-snapshot";
import type { NodeImages } from "./kept-images";
import { computeJsonDigest } from "./settings";
import { type DeployedStandby, readDeployedStandby } from "./standby-stage";

/** A resource in the Pulumi state. It needs no `type` property, because its URN contains the type. */
export type DeployedResource = Omit<StateResource, "type" | "inputs" | "outputs"> & {
  readonly inputs?: unknown;
  readonly outputs?: unknown;
};

/** Describes a worker Auto Scaling group and its launch template, as the Pulumi state records them. */
export interface DeployedWorkerGroup {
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

/** Describes a deployed environment, as the Pulumi state records it. */
export interface DeployedEnvironment {
  readonly configuration: ConfigSnapshot;
  /**
   * The nodes' AMIs and the Talos version of the last `up`. The version is deliberately kept out of `configuration`. If
   * it were there, the comparison would reject any lower planned version as a downgrade, although users may go back to
   * the old version while an upgrade is unfinished.
   */
  readonly images: NodeImages;
  /** Whether the state has no resource of the environment. */
  readonly isEmpty: boolean;
  /** The environment names in the resources' tags. `pulumi stack rename` changes the URNs, but not these. */
  readonly names?: readonly string[];
  readonly standby?: DeployedStandby;
  /** The issuer of `access.singleSignOn` in the control plane's machine configuration. */
  readonly signOnIssuer?: string | undefined;
  /** The DNS records that Pulumi would delete although a standby may have overwritten them. */
  readonly unretainedDnsRecords?: readonly UnretainedDnsRecord[];
  /** The service accounts that `PodRole`s have created without `retainOnDelete`, each as "namespace/name". */
  readonly unretainedServiceAccounts?: readonly string[];
  /** The environment's AWS resources. */
  readonly awsResources?: readonly AwsResourceIdentity[];
  /**
   * Whether a cluster may exist: the state has a Kubernetes resource, or a control plane instance from a release of
   * Palisade that left it to users to start etcd. Otherwise there is no cluster data to lose.
   */
  readonly hasCluster: boolean;
  /**
   * The deployed image tag of the AWS cloud controller manager. It indicates the cluster's Kubernetes version, because
   * Palisade upgrades this controller to a new minor version only after all API servers run that version.
   */
  readonly cloudController?: string | undefined;
  /** The worker groups by the name of their Auto Scaling group, which is also the name of their launch template. */
  readonly workerGroups: Readonly<Record<string, DeployedWorkerGroup>>;
  readonly gatewayHealthCheck?: {
    /** Whether a load balancer checks a gateway's own port, as it does without Envoy's drain. */
    readonly usesGatewayPort: boolean;
    /** Whether a worker that is launched now passes a health check of the node port. */
    readonly isNodePortDeployed: boolean;
  };
  /** The IDs of the Client VPN endpoints that are associated with a subnet, so that clients can connect. */
  readonly associatedVpnEndpoints?: readonly string[];
  /** The Pulumi `replacementTrigger` of each control plane instance, by resource name. */
  readonly triggers?: Readonly<Record<string, string | undefined>>;
  /** The IDs of the control plane instances, including those that a run has begun to replace. */
  readonly instanceIds?: readonly string[];
  readonly kmsKeys?: readonly DeployedKmsKey[];
  /** The retention of each log group in days, by its name: the stack file's value, and the one that the state has. */
  readonly logRetentions?: Readonly<Record<string, { readonly configured: number; readonly applied: number }>>;
  /** The stack's half-made AWS resources, including a team's own. */
  readonly halfMade?: HalfMadeResources;
  /** The URNs of the stack's resources whose creation a run has begun and not finished. */
  readonly pendingCreations?: readonly string[];
}

/**
 * Reads the deployed environment from the resources in a stack's state. Resources that are marked for deletion or
 * pending replacement are ignored.
 */
export function readDeployedEnvironment(
  state: readonly DeployedResource[],
  pending: readonly PendingStateOperation[] = [],
): DeployedEnvironment {
  const live = state.filter(isLive);
  const own = live.filter(({ urn }) => urn.includes("palisade:index:Environment"));
  const select = (types: string): readonly DeployedResource[] => own.filter(({ urn }) => urn.includes(`${types}::`));
  const documents = getOwnProperty(select("palisade:talos:MachineConfigs")[0]?.outputs, "documents");
  const [existing] = select("palisade:aws:ExistingNetwork");
  const { zones, settings: vpcSettings } =
    existing === undefined
      ? readOwnVpc(select("Network$aws:ec2/vpc:Vpc")[0], select("aws:ec2/subnet:Subnet"))
      : readExistingVpc(existing);
  const recordName = readString(select("Dns$aws:route53/record:Record")[0]?.inputs, "name");
  // An instance's termination protection is reported as blocking its replacement only if the state has
  // `EtcdMemberRemovalHook` resources (of the type MemberGuard). A state without them comes from an older Palisade
  // release. There the protection blocks nothing, because the next `up` replaces no node, and sets the option that lets
  // the AWS provider turn the protection off.
  const hasMemberGuards = select("palisade:aws:MemberGuard").length > 0;
  const instances = select("ControlPlane$aws:ec2/instance:Instance");
  const templates = select("Workers$aws:ec2/launchTemplate:LaunchTemplate");
  const nodes = instances.map((node) =>
    describeNode(node, select("ControlPlane$aws:ec2/networkInterface:NetworkInterface"), hasMemberGuards),
  );
  // These are the resources of the cluster's original CAs and tokens, which exist only if the stack has no
  // `secretsBundle`. The resources of a key rotation ("talos-secrets-<number>") are left out, because they are
  // generated even with a bundle.
  const generatedKeys = own.filter(
    ({ urn }) => urn.includes("palisade:talos:Secrets$") && !/::talos-secrets-\d/.test(urn),
  );
  const bundleSetting = generatedKeys.length === 0 ? "secret" : null;
  const [first] = nodes;
  const machineConfig = readString(documents, "control-plane-a") ?? "";
  const disposable = getOwnProperty(select("palisade:index:Environment")[0]?.outputs, "disposable");
  const settings = omitUndefined({
    ...vpcSettings,
    "network.dnsZone":
      readString(select("Dns$aws:route53/zone:Zone")[0]?.inputs, "name") ?? recordName?.replace(/^api\./, ""),
    ...readImmutableNodeSettings(machineConfig),
    "access.serviceAccountIssuer": readIssuerSetting(machineConfig),
    "talos.image": first?.image,
    "talos.architecture": first?.instanceType && getInstanceArchitecture(first.instanceType),
    "controlPlane.volume.sizeGiB": first && Math.max(...nodes.map(({ volumeGiB = 0 }) => volumeGiB)),
    "applications.pool": findGatewayPool(select),
    "protection.disposable": typeof disposable === "boolean" ? disposable : undefined,
    secretsBundle: documents === undefined ? undefined : bundleSetting,
  });
  const stores = listDeployedStores(select, generatedKeys);
  const loadBalancers = select("aws:lb/loadBalancer:LoadBalancer").map(({ inputs, outputs }) => ({
    name: readString(inputs, "name") ?? "",
    zones: readList(inputs, "subnets").flatMap((id) => zones.get(String(id)) ?? []),
    // The load balancer's output is preferred to its input, because the output shows, after a refresh, that somebody
    // turned deletion protection off by hand.
    isProtected:
      (getOwnProperty(outputs, "enableDeletionProtection") ?? getOwnProperty(inputs, "enableDeletionProtection")) ===
      true,
  }));
  const controller = select(":Release").find(
    ({ inputs }) => readString(inputs, "name") === CLOUD_CONTROLLER_ADD_ON.name,
  );
  return {
    cloudController: readString(getAtDottedPath(controller?.inputs, "values.image"), "tag"),
    isEmpty: own.length === 0,
    names: [...new Set(own.flatMap(({ inputs }) => readString(getOwnProperty(inputs, "tags"), ENVIRONMENT_TAG) ?? []))],
    standby: readDeployedStandby(own),
    signOnIssuer: readSignOnIssuer(machineConfig),
    unretainedDnsRecords: listUnretainedDnsRecords(own),
    unretainedServiceAccounts: live
      .filter(
        ({ urn, retainOnDelete }) => urn.includes(":PodRole$kubernetes:core/v1:ServiceAccount::") && !retainOnDelete,
      )
      .map(({ inputs }) => ["namespace", "name"].map((key) => getAtDottedPath(inputs, `metadata.${key}`)).join("/")),
    awsResources: own.flatMap(({ urn, inputs }) => identifyAwsResource(getResourceTypeFromUrn(urn), inputs)),
    hasCluster: own.some(({ urn }) => /\$kubernetes:[^$]+::/.test(urn)) || instances.some(lacksClusterTag),
    configuration: { settings, controlPlane: nodes, loadBalancers, stores },
    workerGroups: describeGroups(templates, select("Workers$aws:autoscaling/group:Group")),
    gatewayHealthCheck: describeGatewayHealthCheck(select),
    associatedVpnEndpoints: select("aws:ec2clientvpn/networkAssociation:NetworkAssociation").flatMap(
      ({ inputs }) => readString(inputs, "clientVpnEndpointId") ?? [],
    ),
    triggers: Object.fromEntries(
      instances.map((node) => [getResourceNameFromUrn(node.urn), readString(node, "replacementTrigger")]),
    ),
    instanceIds: state.flatMap(({ urn, id }) => (urn.includes("ControlPlane$aws:ec2/instance:") ? (id ?? []) : [])),
    kmsKeys: listDeployedKmsKeys(own),
    logRetentions: readLogRetentions(
      select("palisade:aws:LogGroups")[0],
      select("LogGroups$aws:cloudwatch/logGroup:LogGroup"),
    ),
    halfMade: listHalfMadeResources(state),
    pendingCreations: pending.filter(({ type }) => type === "creating").map(({ resource }) => resource.urn),
    images: {
      talos: readString(select("palisade:index:Environment")[0]?.outputs, "talosVersion"),
      nodes: [
        ...nodes.map(({ image }) => ({ image })),
        ...templates.map(({ inputs }) => ({
          pool: readString(getOwnProperty(inputs, "tags"), "palisade:pool") ?? "",
          image: readString(inputs, "imageId"),
        })),
      ],
    },
  };
}

function describeGatewayHealthCheck(
  select: (types: string) => readonly DeployedResource[],
): NonNullable<DeployedEnvironment["gatewayHealthCheck"]> {
  const usesGatewayPort = select("WebLoadBalancer$aws:lb/targetGroup:TargetGroup").some(({ inputs }) => {
    const port = getAtDottedPath(inputs, "healthCheck.port") ?? "traffic-port";
    return port === "traffic-port" || port === String(getOwnProperty(inputs, "port"));
  });
  const hasFirewallRule = getOwnProperty(select("palisade:aws:Workers")[0]?.outputs, "allowsNodePortCheck") === true;
  const hasService = select("kubernetes:core/v1:Service").some(({ urn }) => urn.endsWith("-gateway-health"));
  const hasListeners = select(":Gateway").every(({ inputs }) =>
    readList(getOwnProperty(inputs, "spec"), "listeners").some((listener) => readString(listener, "name") === "http"),
  );
  return { usesGatewayPort, isNodePortDeployed: hasFirewallRule && hasService && hasListeners };
}

/** Returns the data stores in the state. `select` returns the environment's resources whose URN has the given type. */
function listDeployedStores(
  select: (types: string) => readonly DeployedResource[],
  generatedKeys: readonly DeployedResource[],
): DataStoreProtectionSnapshot[] {
  const stores = [
    ...select("LogGroups$aws:cloudwatch/logGroup:LogGroup").map((group) => describeStore(group, "name")),
    ...select("palisade:aws:Bucket$aws:s3/bucket:Bucket").map((bucket) => describeStore(bucket, "bucket")),
    ...select("BackupReplica$aws:kms/key:Key").map((key) => describeKey(key, "backups")),
    ...select("Backups$aws:kms/key:Key").map((key) => describeKey(key, "volume snapshots")),
    ...select("TalosAccess$aws:kms/key:Key").map(({ protect }) => ({
      name: SIGNING_KMS_KEY_DISPLAY_NAME,
      isProtected: protect === true,
    })),
  ];
  if (generatedKeys.length === 0) return stores;
  return [
    ...stores,
    { name: GENERATED_SECRETS_DISPLAY_NAME, isProtected: generatedKeys.some(({ protect }) => protect) },
  ];
}

interface DeployedVpc {
  /** The availability zone of each subnet, by subnet ID. */
  readonly zones: ReadonlyMap<string | undefined, string | undefined>;
  /** The deployed values of the stack file keys for the account and the VPC. */
  readonly settings: Readonly<Record<string, SettingValue | undefined>>;
}

function readOwnVpc(vpc: DeployedResource | undefined, subnets: readonly DeployedResource[]): DeployedVpc {
  const [, , , region, account] = (readString(vpc?.outputs, "arn") ?? "").split(":");
  return {
    zones: new Map(subnets.map(({ id, inputs }) => [id, readString(inputs, "availabilityZone")])),
    settings: {
      "account.id": account || undefined,
      "account.region": region || undefined,
      "account.zones": subnets.length === 0 ? undefined : listZones(subnets),
      "network.vpcId": vpc && null,
      "network.vpcCidr": readString(vpc?.inputs, "cidrBlock"),
    },
  };
}

/** Reads an existing VPC from the outputs of its component, because such a VPC has no resources in the state. */
function readExistingVpc({ outputs }: DeployedResource): DeployedVpc {
  const account = getOwnProperty(outputs, "account");
  const subnets = readList(outputs, "subnets").map(String);
  return {
    zones: new Map(subnets.map(parseDeclaredSubnet).map(({ id, zone }) => [id, zone])),
    settings:
      account === undefined
        ? {}
        : {
            "account.id": readString(account, "id"),
            "account.region": readString(account, "region"),
            "account.zones": readList(account, "zones").map(String),
            "network.vpcId": readString(outputs, "vpcId"),
            "network.vpcCidr": readString(outputs, "vpcCidr"),
            "network.subnets": subnets,
          },
  };
}

function describeGroups(
  templates: readonly DeployedResource[],
  groups: readonly DeployedResource[],
): DeployedEnvironment["workerGroups"] {
  // The worker groups are listed from their launch templates instead of their Auto Scaling groups, because the state
  // may have a template without its group. That happens if `up` fails between the two, for example because the AWS
  // organization requires an additional tag.
  const entries = templates.map(({ inputs }) => {
    const name = readString(inputs, "name") ?? "";
    const group = groups.find((candidate) => readString(candidate.inputs, "name") === name);
    const used = getAtDottedPath(group?.inputs, "mixedInstancesPolicy.launchTemplate.launchTemplateSpecification");
    const tags = getOwnProperty(readList(inputs, "tagSpecifications")[0], "tags");
    const described = omitUndefined({
      instanceType: readString(inputs, "instanceType"),
      imageId: readString(inputs, "imageId"),
      launchTags: isObject(tags) ? (tags as Readonly<Record<string, string>>) : undefined,
      templateId: readString(used, "launchTemplateId"),
      version: readString(used, "version"),
    });
    return [name, group === undefined ? { hasNoGroup: true } : described] as const;
  });
  return Object.fromEntries(entries);
}

/**
 * Returns whether an instance has no Kubernetes cluster tag, which means that the early Palisade release at commit
 * 27aa7bf created it. That release left it to users to start etcd, so its state doesn't show whether a cluster exists.
 */
function lacksClusterTag({ inputs }: DeployedResource): boolean {
  return !Object.keys(getOwnProperty(inputs, "tags") ?? {}).some((tag) => tag.startsWith("kubernetes.io/cluster/"));
}

/**
 * Returns the worker pool that receives the gateways' traffic, which is the pool of the first group with a target group
 * that doesn't belong to `network.loadBalancers`.
 */
function findGatewayPool(select: (types: string) => readonly DeployedResource[]): string | undefined {
  const ofTeams = select("LoadBalancerTargets$aws:lb/targetGroup:TargetGroup").map(({ outputs }) =>
    getOwnProperty(outputs, "arn"),
  );
  const serving = select("aws:autoscaling/group:Group").find(({ inputs }) =>
    readList(inputs, "targetGroupArns").some((arn) => !ofTeams.includes(arn)),
  );
  const tag = readList(serving?.inputs, "tags").find((candidate) => readString(candidate, "key") === "palisade:pool");
  return readString(tag, "value");
}

function listZones(subnets: readonly DeployedResource[]): readonly string[] {
  const controlPlaneSubnets = subnets.filter(({ urn }) => /::[^:]*control-plane-[^:]*$/.test(urn));
  return controlPlaneSubnets.flatMap(({ inputs }) => readString(inputs, "availabilityZone") ?? []).sort();
}

function describeNode(
  { urn, inputs }: DeployedResource,
  interfaces: readonly DeployedResource[],
  hasMemberGuards: boolean,
): InstanceConfigSnapshot {
  const name = getResourceNameFromUrn(urn);
  const [address] = readList(interfaces.find((candidate) => candidate.urn.endsWith(`::${name}`))?.inputs, "privateIps");
  const size = getOwnProperty(getOwnProperty(inputs, "rootBlockDevice"), "volumeSize");
  const userData = readString(inputs, "userDataBase64");
  return {
    name,
    place: String(address),
    image: readString(inputs, "ami"),
    instanceType: readString(inputs, "instanceType"),
    volumeGiB: typeof size === "number" ? size : undefined,
    configuration: readString(getOwnProperty(inputs, "tags"), MACHINE_CONFIG_DIGEST_TAG),
    userData: userData && computeJsonDigest(userData),
    isLocked:
      hasMemberGuards &&
      getOwnProperty(inputs, "disableApiTermination") === true &&
      getOwnProperty(inputs, "forceDestroy") !== true,
  };
}

function describeKey({ inputs, protect }: DeployedResource, copies: ReplicatedDataKind): DataStoreProtectionSnapshot {
  return {
    name: formatRegionalKmsKeyDisplayName(copies, readString(inputs, "region") ?? ""),
    isProtected: protect === true,
  };
}

function describeStore({ inputs, protect }: DeployedResource, input: string): DataStoreProtectionSnapshot {
  return { name: readString(inputs, input) ?? "", isProtected: protect === true };
}

/**
 * Returns a property if it is a string, and otherwise undefined. A secret yields undefined too, because it stays
 * encrypted in the state.
 */
function readString(values: unknown, name: string): string | undefined {
  const value = getOwnProperty(values, name);
  return typeof value === "string" ? value : undefined;
}

function readList(values: unknown, name: string): readonly unknown[] {
  const value = isObject(values) ? values[name] : undefined;
  return Array.isArray(value) ? value : [];
}

/** The component records the stack file's values. Until it has done so, a log group's input is that value. */
function readLogRetentions(
  component: DeployedResource | undefined,
  groups: readonly DeployedResource[],
): NonNullable<DeployedEnvironment["logRetentions"]> {
  const recorded = getOwnProperty(component?.outputs, "retentionDays");
  return Object.fromEntries(
    groups.map(({ inputs }) => {
      const name = readString(inputs, "name") ?? "";
      const applied = Number(getOwnProperty(inputs, "retentionInDays") ?? 0);
      return [name, { configured: Number(getOwnProperty(recorded, name) ?? applied), applied }];
    }),
  );
}
