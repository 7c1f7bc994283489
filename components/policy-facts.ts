import { groupByKey } from "../model/grouping";
import { listAllMachinePlans } from "../model/machine/plan";
import { hasCentralEgress } from "../model/network/central-egress";
import { toPortMatrixPeer } from "../model/network/destinations";
import type { Plan } from "../model/plan";
import type { EnvironmentSettingsForPolicies } from "../policy/stack/environment";

/**
 * Returns the values from the plan that the CrossGuard policies need. `Environment` registers them as outputs, because
 * a stack policy sees a component's outputs but never its arguments.
 */
export function policyFacts(plan: Plan): EnvironmentSettingsForPolicies {
  const { disabledParts, networks, pins, scraper, segments, shortName, ...unchanged } = plan.facts;
  return {
    ...unchanged,
    environment: plan.environment,
    shortName: shortName === plan.environment ? undefined : shortName,
    vpcCidr: plan.network.vpcCidr,
    existingVpc: describeExistingVpc(plan),
    hasCentralEgress: hasCentralEgress(plan.network) || undefined,
    isolated: plan.network.mode === "isolated",
    talosVersion: plan.versions.talos,
    kubernetesVersion: plan.versions.kubernetes,
    workerPools: describeWorkerPools(plan),
    apiEndpoint: plan.machines.cluster.endpoint,
    portMatrix: describePortMatrix(plan),
    disabledParts: disabledParts.length === 0 ? undefined : disabledParts,
    pins: pins && describePins(pins),
    nodeAgents: plan.facts.nodeAgents,
    advice: plan.facts.advice,
    confirmRemoval: plan.facts.confirmRemoval,
    hasOwnBackend: plan.facts.hasOwnBackend,
    hasScraper: plan.flows.some(({ service }) => service === "node-exporter") || undefined,
    componentScraper: describeComponentScraper(plan),
    backupCopy: plan.storage.secondAccount,
    trail: plan.audit.trail.mode,
    assumesGlobalAlarms:
      (plan.audit.trail.mode === "existing" && plan.disabledParts.includes("sign-in-forwarding")) || undefined,
    machineConfigNames: listAllMachinePlans(plan.machines).map(({ name }) => name),
  };
}

function describeExistingVpc({
  network: { vpcId, segments, provisioning },
}: Plan): EnvironmentSettingsForPolicies["existingVpc"] {
  if (vpcId === undefined) return undefined;
  const entries = [
    ...segments.flatMap(({ name, subnets }) => subnets.map((subnet) => ({ ...subnet, tier: name }))),
    ...provisioning.subnets.map((subnet) => ({ ...subnet, tier: "provisioning" })),
  ];
  // Several tiers may share a subnet, which is then listed once with all its tiers.
  const entriesBySubnetId = groupByKey(entries, ({ id = "" }) => id);
  const subnets = [...entriesBySubnetId].flatMap(([id, subnetEntries]) =>
    subnetEntries
      .slice(0, 1)
      .map(({ cidr, zone }) => ({ id, cidr, zone, tiers: subnetEntries.map(({ tier }) => tier) })),
  );
  return { id: vpcId, subnets, provisioningCidrs: provisioning.cidrs };
}

/** Describes each pool's nodes, with the labels that the kubelet and the AWS cloud controller give them. */
function describeWorkerPools({ workers, account }: Plan): EnvironmentSettingsForPolicies["workerPools"] {
  const groupsByPool = groupByKey(
    workers.filter(({ max }) => max > 0),
    ({ pool }) => pool,
  );
  return [...groupsByPool].flatMap(([name, groups]) =>
    groups.slice(0, 1).map(({ instanceType, additionalInstanceTypes = [], maxAllocatable: most, ...group }) => ({
      name,
      labels: {
        ...Object.fromEntries(Object.entries(group.labels).map(([key, value]) => [key, [value]])),
        "kubernetes.io/arch": [group.architecture],
        "kubernetes.io/os": ["linux"],
        "node.kubernetes.io/instance-type": [instanceType, ...additionalInstanceTypes],
        "topology.kubernetes.io/region": [account.region],
        "topology.kubernetes.io/zone": groups.map(({ zone }) => zone),
      },
      taints: group.taints,
      hasAccelerator: group.hasAccelerator === true,
      maxNodes: groups.reduce((sum, { max }) => sum + max, 0),
      ...(most && { allocatable: { cpu: most.cpu / 1000, memory: most.memory * 2 ** 20 } }),
    })),
  );
}

function describePins({
  images = [],
  charts = [],
}: NonNullable<Plan["facts"]["pins"]>): EnvironmentSettingsForPolicies["pins"] {
  return Object.fromEntries([
    ...images.map((image, index) => [`pins.images[${index}]`, image]),
    ...charts.filter(({ name }) => name === "etcd").map(({ digest }) => ["pins.charts[etcd]", digest]),
  ]);
}

function describeComponentScraper({ facts: { scraper } }: Plan): EnvironmentSettingsForPolicies["componentScraper"] {
  const components = scraper?.components ?? [];
  return scraper === undefined || components.length === 0 ? undefined : { ...scraper, components };
}

/**
 * Returns the port matrix (the allowed network flows) for the CrossGuard policies. The form is compact, because every
 * saved Pulumi state of the stack contains it.
 */
function describePortMatrix({ flows, facts, loadBalancers }: Plan): EnvironmentSettingsForPolicies["portMatrix"] {
  const destinations = [...new Set(flows.flatMap(({ destination }) => destination ?? []))];
  const networks = destinations.filter(({ segment, cidrs }) => segment === undefined && cidrs.length > 0);
  const segments = destinations.flatMap((entry) =>
    entry.segment === undefined ? [] : [[toPortMatrixPeer(entry), entry.segment] as const],
  );
  const listed = loadBalancers.filter(({ clients, cidrs }) => clients !== "internet" && cidrs.length > 0);
  const declared = destinations.map((entry) => ({
    name: entry.name,
    peer: toPortMatrixPeer(entry),
    protocol: entry.protocol,
    ports: entry.ports,
  }));
  return {
    flows: flows.map(({ from, to, protocol, fromPort, toPort }) => [from, to, protocol, fromPort, toPort]),
    networks: {
      ...facts.networks,
      ...Object.fromEntries(networks.map((entry) => [toPortMatrixPeer(entry), entry.cidrs])),
      ...Object.fromEntries(listed.map(({ clients, cidrs }) => [clients, cidrs])),
    },
    segments: {
      ...facts.segments,
      ...Object.fromEntries(segments),
      ...Object.fromEntries(loadBalancers.map(({ role, segment }) => [role, segment])),
    },
    ...(declared.length === 0 ? {} : { destinations: declared }),
  };
}
