/**
 * The configuration that a stack's state shows. It is read from the resources themselves, and from no stored copy of the
 * stack file, so it also holds after a failed run and for the state of every release.
 */
import { architectureOf } from "../../config/instance-type";
import { isObject, partOf } from "../../config/schema-walk";
import { CONFIGURATION_TAG } from "../control-plane/cluster-target";
import { readFixedSettings } from "../control-plane/single-node";
import { defined } from "../defined";
import { type Configuration, GENERATED_KEYS, type Instance } from "./configuration";
import { digestValue } from "./settings";

/** As `pulumi stack export` writes it. */
export interface DeployedResource {
  readonly urn: string;
  readonly id?: string;
  readonly inputs?: unknown;
  readonly outputs?: unknown;
  readonly protect?: boolean;
  /** It has been replaced, and waits for its deletion. */
  readonly delete?: boolean;
  /** It has been deleted, and waits for its replacement. */
  readonly pendingReplacement?: boolean;
}

export interface Deployed {
  readonly configuration: Configuration;
  /** The Kubernetes API has answered once. Until then there is nothing to lose, and every change is possible. */
  readonly hasCluster: boolean;
}

export function readDeployed(state: readonly DeployedResource[]): Deployed {
  const live = state.filter((resource) => resource.delete !== true && resource.pendingReplacement !== true);
  const own = live.filter(({ urn }) => urn.includes("palisade:index:Environment"));
  const select = (types: string): readonly DeployedResource[] => own.filter(({ urn }) => urn.includes(`${types}::`));
  const [vpc] = select("Network$aws:ec2/vpc:Vpc");
  const [, , , region, account] = (readText(vpc?.outputs, "arn") ?? "").split(":");
  const documents = partOf(select("palisade:talos:MachineConfigs")[0]?.outputs, "documents");
  const zones = new Map(
    select("aws:ec2/subnet:Subnet").map(({ id, inputs }) => [id, readText(inputs, "availabilityZone")]),
  );
  // Only a run that has member guards replaces nodes; an earlier state first gets the option that lifts the protection.
  const isGuarded = select("palisade:aws:MemberGuard").length > 0;
  const nodes = select("ControlPlane$aws:ec2/instance:Instance").map((node) =>
    describeNode(node, select("ControlPlane$aws:ec2/networkInterface:NetworkInterface"), isGuarded),
  );
  const keys = own.filter(({ urn }) => urn.includes("palisade:talos:Secrets$"));
  const [first] = nodes;
  const settings = defined({
    "account.id": account || undefined,
    "account.region": region || undefined,
    "account.zones": zones.size === 0 ? undefined : listZones(select("aws:ec2/subnet:Subnet")),
    "network.vpcCidr": readText(vpc?.inputs, "cidrBlock"),
    "network.dnsZone": readText(select("Dns$aws:route53/zone:Zone")[0]?.inputs, "name"),
    ...readFixedSettings(readText(documents, "control-plane-a") ?? ""),
    "talos.image": first?.image,
    "talos.architecture": first?.instanceType && architectureOf(first.instanceType),
    "controlPlane.volume.sizeGiB": first && Math.max(...nodes.map(({ volumeGiB = 0 }) => volumeGiB)),
    secretsBundle: documents === undefined ? undefined : keys.length === 0 ? "secret" : null,
  });
  const stores = [
    ...select("LogGroups$aws:cloudwatch/logGroup:LogGroup").map((group) => describeStore(group, "name")),
    ...select("palisade:aws:Bucket$aws:s3/bucket:Bucket").map((bucket) => describeStore(bucket, "bucket")),
    ...(keys.length === 0 ? [] : [{ name: GENERATED_KEYS, isProtected: keys.some(({ protect }) => protect) }]),
  ];
  const loadBalancers = select("aws:lb/loadBalancer:LoadBalancer").map(({ inputs, outputs }) => ({
    name: readText(inputs, "name") ?? "",
    zones: readList(inputs, "subnets").flatMap((id) => zones.get(String(id)) ?? []),
    // A refresh finds a protection that was turned off by hand.
    isProtected: (partOf(outputs, "enableDeletionProtection") ?? partOf(inputs, "enableDeletionProtection")) === true,
  }));
  return {
    hasCluster: live.some(({ urn }) => /[$:]kubernetes:[^$]+::/.test(urn)),
    configuration: { settings, controlPlane: nodes, loadBalancers, stores },
  };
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
  const name = urn.split("::").at(-1) ?? "";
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

function describeStore({ inputs, protect }: DeployedResource, input: string): { name: string; isProtected: boolean } {
  return { name: readText(inputs, input) ?? "", isProtected: protect === true };
}

/** Undefined also for a secret, which stays encrypted. */
function readText(values: unknown, name: string): string | undefined {
  const value = partOf(values, name);
  return typeof value === "string" ? value : undefined;
}

function readList(values: unknown, name: string): readonly unknown[] {
  const value = isObject(values) ? values[name] : undefined;
  return Array.isArray(value) ? value : [];
}
