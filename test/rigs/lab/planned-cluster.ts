/** Plans an environment's nodes for the lab: planned addresses, real configurations, throw-away secrets. */

import type { ClusterTarget } from "../../../model/control-plane/cluster-target";
import { buildMachineConfigDocuments, renderMachineConfig } from "../../../model/machine/documents";
import { getEc2PrivateDnsDomain } from "../../../model/names";
import { getAddressAtOffset } from "../../../model/network/cidr";
import { getTierPlan } from "../../../model/network/network";
import type { SubnetTier } from "../../../model/network/subnet-tiers";
import { encodeControlPlaneUserData } from "../../../model/nodes";
import type { Plan } from "../../../model/plan";
import { encodeUserData, renderCanonicalDocuments } from "../../../model/user-data";
import type { SecretsBundle } from "../../../pki/bundle";
import { renderConfigWithControlPlaneToken } from "../../../pki/join-tokens";
import type { LabNetwork, LabNode } from "./lab";

/** Plain data, with secrets in it. */
export interface PlannedCluster {
  readonly network: LabNetwork;
  /** The control planes and one worker of each pool. */
  readonly nodes: readonly LabNode[];
  /** The function reconcile's view of the plan. */
  readonly target: ClusterTarget;
  /** Machine configurations of the control planes, by the ARN of their secret. */
  readonly configs: Readonly<Record<string, string>>;
}

/** Position in the subnet of an address that AWS would choose. */
const FIRST_FREE = 20;

export function plannedCluster(plan: Plan, secrets: SecretsBundle): PlannedCluster {
  const { cluster, controlPlanes, workers } = plan.machines;
  const { talos } = plan.versions;
  const firewall = encodeControlPlaneUserData(plan);
  const arn = (name: string) => `arn:aws:secretsmanager:${plan.account.region}:${plan.account.id}:secret:lab/${name}`;
  return {
    network: plannedNetwork(plan),
    nodes: [
      ...controlPlanes.map(({ name, address }) => ({
        name,
        address: `${address}/${prefixOf(plan, "control-plane")}`,
        userData: firewall,
        talos,
      })),
      ...workers.map((node, index) => ({
        name: node.name,
        address: `${freeAddress(plan, "worker", index)}/${prefixOf(plan, "worker")}`,
        userData: encodeUserData(
          renderCanonicalDocuments(buildMachineConfigDocuments(cluster, node, secrets)),
          node.name,
        ),
        talos,
      })),
    ],
    target: {
      version: 1,
      environment: plan.environment,
      region: plan.account.region,
      clusterName: cluster.name,
      endpoint: cluster.endpoint,
      controlPlanes: controlPlanes.map(({ identity, name, address }) => ({
        identity,
        name,
        address,
        configSecret: arn(name),
      })),
      markerBucket: "lab",
      markerPrefix: "cluster/",
    },
    configs: Object.fromEntries(
      controlPlanes.map((node) => [
        arn(node.name),
        renderConfigWithControlPlaneToken(secrets, (own) => renderMachineConfig(cluster, node, own)),
      ]),
    ),
  };
}

export function plannedNetwork(plan: Plan): LabNetwork {
  const [balancer] = plan.apiLoadBalancers;
  if (balancer === undefined) throw new Error("the plan has no load balancer for the Kubernetes API");
  return {
    // The reconcile function's, which alone reaches nodes in maintenance mode.
    management: getAddressAtOffset(plan.network.provisioning.subnets[0]?.cidr ?? "", 4),
    domain: getEc2PrivateDnsDomain(plan.account.region),
    podCidr: plan.machines.cluster.podCidr,
    api: {
      name: plan.dns.apiName,
      address: freeAddress(plan, balancer.segment, 1),
      port: balancer.port,
      targets: plan.machines.controlPlanes.map(({ address }) => address),
    },
  };
}

export function freeAddress(plan: Plan, segment: SubnetTier, index: number): string {
  return getAddressAtOffset(firstSubnet(plan, segment), FIRST_FREE + index);
}

export function prefixOf(plan: Plan, segment: SubnetTier): string {
  return firstSubnet(plan, segment).split("/")[1] ?? "";
}

function firstSubnet({ network }: Plan, segment: SubnetTier): string {
  const [subnet] = getTierPlan(network, segment).subnets;
  if (subnet === undefined) throw new Error(`the ${segment} segment has no subnet`);
  return subnet.cidr;
}
