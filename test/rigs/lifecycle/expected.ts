/**
 * The resources that a change may touch, each as "replace Instance control-plane-a". Written by hand from what AWS and Talos need for the change. It uses
 * only zones, pools and addresses of the plan, so that it can judge what the program does instead of copying it.
 */
import { isDeepStrictEqual } from "node:util";
import { isHelmRelease } from "../../../model/add-ons/plan";
import { getPulumiResourceKind } from "../../../model/kubernetes/object";
import type { Plan } from "../../../model/plan";

export type ExpectedChange = `${"create" | "update" | "replace" | "delete"} ${string} ${string}`;

export const groups = (plan: Plan) => plan.workers.map(({ key }) => key);

const identities = (plan: Plan) => plan.controlPlane.nodes.map(({ identity }) => identity);

/** "0.0.0.0/0" in the form for resource names. */
const cidrName = (cidr: string) => cidr.replaceAll(/[./]/g, "-");

export function controlPlanesReplaced(plan: Plan): readonly ExpectedChange[] {
  return identities(plan).flatMap(listNodeReplacement);
}

export function listNodeReplacement(identity: string): readonly ExpectedChange[] {
  return [`replace Invocation member-guard-${identity}`, `replace Instance control-plane-${identity}`];
}

export function controlPlanesUpdated(plan: Plan): readonly ExpectedChange[] {
  return identities(plan).map((identity) => `update Instance control-plane-${identity}` as const);
}

export function loadBalancersUpdated(plan: Plan): readonly ExpectedChange[] {
  return plan.apiLoadBalancers.map(({ key }) => `update LoadBalancer api-load-balancer-${key}` as const);
}

/** Another image or other user data gives each template a new version, and each group then refreshes its nodes. */
export function workersRefreshed(plan: Plan): readonly ExpectedChange[] {
  return groups(plan).flatMap((key) => [
    `update LaunchTemplate workers-${key}` as const,
    `update Group workers-${key}` as const,
  ]);
}

/** A secret's value is a version resource. Another value is a new version, which the node gets later. */
export function controlPlanesConfigured(plan: Plan): readonly ExpectedChange[] {
  return identities(plan).map((identity) => `replace SecretVersion node-secrets-machine-config-${identity}` as const);
}

const healSamePools = (before: Plan, after: Plan) =>
  isDeepStrictEqual(before.reconcile.target.autoHealPools, after.reconcile.target.autoHealPools);

export function newGroups(before: Plan, after: Plan): readonly ExpectedChange[] {
  const added = groups(after).filter((key) => !groups(before).includes(key));
  return [
    ...added.flatMap((key): readonly ExpectedChange[] => [
      `create LaunchTemplate workers-${key}`,
      `create Group workers-${key}`,
      `create LifecycleHook workers-${key}`,
      `create LifecycleHook workers-${key}-ready`,
    ]),
    // The function's settings name the pools whose unhealthy workers it replaces.
    ...(healSamePools(before, after) ? [] : (["update Function reconcile"] as const)),
    ...addOnsChanged(before, after),
  ];
}

/** What changes in the cluster: the autoscaler names all groups, and new settings bring more add-ons. */
export function addOnsChanged(before: Plan, after: Plan): readonly ExpectedChange[] {
  const former = addOnResources(before);
  return [...addOnResources(after)].flatMap(([resource, content]): readonly ExpectedChange[] => {
    const old = former.get(resource);
    if (old === undefined) return [`create ${resource}` as ExpectedChange];
    return old === content ? [] : [`update ${resource}` as ExpectedChange];
  });
}

/** "Release add-ons-cilium", with what it's made of. */
function addOnResources({ addOns }: Plan): ReadonlyMap<string, string> {
  return new Map(
    addOns.parts.flatMap((part): readonly (readonly [string, string])[] =>
      isHelmRelease(part)
        ? [[`Release add-ons-${part.name}`, JSON.stringify([part.chart, part.values])]]
        : part.objects.map((object) => [
            `${getPulumiResourceKind(object)} add-ons-${part.name}-${object.metadata.name.replaceAll(":", "-")}`,
            JSON.stringify(object),
          ]),
    ),
  );
}

/** Each new control plane has an address, an instance and a configuration. The configurations of the others and the function name its address. */
export function controlPlanesAdded(before: Plan, after: Plan): readonly ExpectedChange[] {
  const added = identities(after).filter((identity) => !identities(before).includes(identity));
  return [
    ...added.flatMap((identity): ExpectedChange[] => [
      `create NetworkInterface control-plane-${identity}`,
      `create Instance control-plane-${identity}`,
      `create Invocation member-guard-${identity}`,
      `create Secret node-secrets-machine-config-${identity}`,
      `create SecretPolicy node-secrets-machine-config-${identity}`,
      `create SecretVersion node-secrets-machine-config-${identity}`,
      ...after.apiLoadBalancers.map(
        ({ key }): ExpectedChange => `create TargetGroupAttachment api-load-balancer-${key}-${identity}`,
      ),
    ]),
    ...controlPlanesConfigured(before),
    "update Function talos-access-monitor",
    "update Function reconcile",
    ...(after.backups === undefined ? [] : (["update Function backups-etcd"] as const)),
    ...(after.access.bastion === undefined ? [] : (["update Document bastion-tunnel"] as const)),
  ];
}

/** New resources in the zone, resources that span all zones, and the control planes that move there. */
export function zoneAdded(before: Plan, after: Plan, letter: string): readonly ExpectedChange[] {
  const segments = after.network.segments.map(({ name }) => name);
  const networks = after.network.transitGateway === undefined ? [] : adminNetworks(after);
  const ownTables = ["control-plane", "worker"] as const;
  const internet = after.network.internetGateway ? ["0.0.0.0/0"] : [];
  const moved = after.controlPlane.nodes.filter(
    ({ identity, zoneKey }) =>
      before.controlPlane.nodes.find((node) => node.identity === identity)?.zoneKey !== zoneKey,
  );
  const shared = after.workers.filter(({ key, min, max }) => {
    const former = before.workers.find((group) => group.key === key);
    return former !== undefined && (former.min !== min || former.max !== max);
  });
  return [
    ...segments.flatMap((segment): ExpectedChange[] => [
      `create Subnet network-${segment}-${letter}`,
      `create RouteTableAssociation network-${segment}-${letter}`,
      `update NetworkAcl network-acls-${segment}`,
    ]),
    ...ownTables.flatMap((segment): ExpectedChange[] => [
      `create RouteTable network-${segment}-${letter}`,
      ...[...internet, ...networks].map(
        (cidr): ExpectedChange => `create Route network-${segment}-${letter}-${cidrName(cidr)}`,
      ),
    ]),
    ...after.endpoints.interfaces.map(
      ({ service }): ExpectedChange => `update VpcEndpoint interface-endpoints-${service}`,
    ),
    `create Subnet network-provisioning-${letter}`,
    `create RouteTableAssociation network-provisioning-${letter}`,
    "update VpcEndpoint network-s3",
    // One more subnet, and new addresses of the control planes that move.
    ...listFunctionUpdates(after),
    ...(after.network.transitGateway === undefined ? [] : (["update VpcAttachment network-transit"] as const)),
    ...loadBalancersUpdated(after),
    ...newGroups(before, after),
    // The pool's size is divided among one zone more.
    ...shared.map(({ key }): ExpectedChange => `update Group workers-${key}`),
    ...moved.flatMap(({ identity }): ExpectedChange[] => [
      `replace NetworkInterface control-plane-${identity}`,
      ...listNodeReplacement(identity),
      ...after.apiLoadBalancers.map(
        ({ key }): ExpectedChange => `replace TargetGroupAttachment api-load-balancer-${key}-${identity}`,
      ),
    ]),
    // Every configuration names all control planes by address, and so do tunnels.
    ...(moved.length > 0 ? controlPlanesConfigured(after) : []),
    ...(moved.length > 0 && after.access.bastion !== undefined ? (["update Document bastion-tunnel"] as const) : []),
  ];
}

/** Administrator networks that arrive through the transit gateway. */
export function adminNetworks(plan: Plan): readonly string[] {
  const table = plan.network.routeTables.find(({ segment }) => segment === "worker");
  return (table?.routes ?? []).filter(({ target }) => target.kind === "transit-gateway").map(({ cidr }) => cidr);
}

/** Callers in the network reach 6443 at the load balancer and 50000 on each node. Stateless ACLs need rules for both directions, security groups for one. */
export function adminNetworkAdded(after: Plan, cidr: string): readonly ExpectedChange[] {
  const name = cidrName(cidr);
  const zones = [...new Set(after.workers.map(({ zoneKey }) => zoneKey))];
  const acl = (segment: string, ports: string): ExpectedChange[] => [
    `create NetworkAclRule network-acls-${segment}-ingress-tcp-${name}-${ports}`,
    `create NetworkAclRule network-acls-${segment}-egress-tcp-${name}-1024-65535`,
  ];
  const rule = (role: string, service: string): ExpectedChange =>
    `create SecurityGroupIngressRule security-groups-${role}-ingress-admin-network-to-${role}-${service}-${name}`;
  return [
    ...acl("control-plane", "6443-50000"),
    ...acl("worker", "50000"),
    ...acl("endpoints", "6443"),
    ...zones.flatMap((zone): ExpectedChange[] => [
      `create Route network-control-plane-${zone}-${name}`,
      `create Route network-worker-${zone}-${name}`,
    ]),
    `create Route network-endpoints-${name}`,
    rule("api-load-balancer", "kubernetes-api"),
    rule("control-plane", "talos-api"),
    rule("worker", "talos-api"),
    ...controlPlanesReplaced(after),
    ...controlPlanesConfigured(after),
    ...workersRefreshed(after),
  ];
}

/** Between two groups inside the VPC: no ACL and no route change. Only the receiving side has a rule in its host firewall. */
export function flowAdded(after: Plan): readonly ExpectedChange[] {
  return [
    "create SecurityGroupEgressRule security-groups-control-plane-egress-control-plane-to-worker-metrics",
    "create SecurityGroupIngressRule security-groups-worker-ingress-control-plane-to-worker-metrics",
    ...workersRefreshed(after),
  ];
}

function listFunctionUpdates({ backups }: Plan): readonly ExpectedChange[] {
  const ofBackups = backups === undefined ? [] : ["backups-etcd", "backups-test"];
  return ["reconcile", "talos-access-monitor", "talos-access", ...ofBackups].map(
    (name): ExpectedChange => `update Function ${name}`,
  );
}

/** The provider can add a subnet to a network load balancer, but replaces it to remove one. The API then has another address behind the same name. */
export function loadBalancersReplaced(plan: Plan): readonly ExpectedChange[] {
  return [
    ...plan.apiLoadBalancers.flatMap(({ key }): ExpectedChange[] => [
      `replace LoadBalancer api-load-balancer-${key}`,
      `replace Listener api-load-balancer-${key}`,
    ]),
    "update Record dns-api",
  ];
}

/**
 * Reverses `added`: what was created is deleted, and nothing else happens to it; what was updated or replaced is updated or replaced again. `instead` gives another
 * change for a resource than the one in `added`.
 */
export function takenAway(
  added: readonly ExpectedChange[],
  instead: readonly ExpectedChange[],
): readonly ExpectedChange[] {
  const subject = (change: ExpectedChange) => change.slice(change.indexOf(" ") + 1);
  const gone = added.filter((change) => change.startsWith("create ")).map(subject);
  const other = new Set([...gone, ...instead.map(subject)]);
  return [
    ...instead,
    ...new Set(gone.map((name) => `delete ${name}` as ExpectedChange)),
    ...new Set(added.filter((change) => !other.has(subject(change)))),
  ];
}

export function retentionChanged(after: Plan): readonly ExpectedChange[] {
  const groupsOfLogs = after.audit.logGroups.map(({ key }) => key);
  const own = after.storage.buckets.some(({ key }) => key === "audit");
  return [
    ...groupsOfLogs.map((key): ExpectedChange => `update LogGroup log-groups-${key}`),
    ...(own
      ? ([
          "update BucketLifecycleConfiguration storage-audit",
          "update BucketObjectLockConfiguration storage-audit",
        ] as const)
      : []),
  ];
}

/** Replaces nothing: the protection against deletion is a setting of each resource. */
export function protectionLifted(before: Plan, after: Plan): readonly ExpectedChange[] {
  const locked = before.controlPlane.terminationProtection;
  const buckets = [
    ...after.storage.buckets.map(({ key }) => `storage-${key}`),
    ...after.storage.replicas.map(({ region }) => `storage-replica-${region}`),
  ];
  const secrets = ["bundle", ...identities(after).map((identity) => `machine-config-${identity}`)];
  return [
    ...(locked ? [...controlPlanesUpdated(after), ...loadBalancersUpdated(after)] : []),
    ...buckets.flatMap((name): ExpectedChange[] => [`update Bucket ${name}`, `update BucketPolicy ${name}`]),
    ...secrets.map((name): ExpectedChange => `update Secret node-secrets-${name}`),
    ...(before.storage.protect
      ? after.workers.map(({ key }): ExpectedChange => `update LifecycleHook workers-${key}`)
      : []),
    ...(before.storage.protect
      ? ([
          "update RolePolicy roles-pod-volumes-volumes",
          "update VolumeSnapshotClass add-ons-volume-classes-encrypted",
        ] as const)
      : []),
  ];
}
