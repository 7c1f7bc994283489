/** Lists the rows of the network diagram, and the contents of each subnet. */

import { hasCentralEgress } from "../../../model/network/central-egress";
import { ROLE_SEGMENTS, type Role } from "../../../model/network/ports";
import type { SegmentName } from "../../../model/network/segments";
import type { Plan } from "../../../model/plan";
import { firstNames } from "../../lib/render/findings";
import type { Peer } from "./lanes";

/** A horizontal row of the network diagram, which stands for a source or destination of traffic. */
export interface PictureRow {
  /** Identifies the row: a peer of the port matrix, "people" for users, or a subnet tier that contains no peer. */
  readonly key: Peer | "people" | SegmentName;
  readonly title: string;
  readonly note: string;
  /** The subnet tier that the row belongs to. It is missing for rows outside the VPC. */
  readonly segment?: SegmentName;
}

const NOTES: Readonly<Record<Role, string>> = {
  admin: "users inside the VPC",
  "api-load-balancer": "internal",
  "api-public-load-balancer": "internet-facing",
  "web-load-balancer": "applications, internal",
  "web-public-load-balancer": "applications, internet-facing",
  "control-plane": "",
  worker: "",
  "management-function": "backups, certificates",
  endpoint: "AWS services",
};

/**
 * Lists the rows of the network diagram from top to bottom: the clients outside the VPC, then the VPC by subnet tier,
 * then the destinations outside the VPC.
 */
export function rowsOf(plan: Plan): readonly PictureRow[] {
  const { flows, facts, access, network } = plan;
  const gateway = hasCentralEgress(network) ? "transit gateway" : "NAT";
  const has = (peer: Peer) => flows.some(({ from, to }) => from === peer || to === peer);
  const outside = (key: Peer, note: string): readonly PictureRow[] => (has(key) ? [{ key, title: key, note }] : []);
  const ways = [...(access.bastion ? ["Session Manager"] : []), ...(access.clientVpn ? ["VPN"] : [])];
  const usersRow: PictureRow = { key: "people", title: "users", note: `by ${ways.join(" and ")}` };
  return [
    ...(ways.length === 0 ? [] : [usersRow]),
    ...outside("admin-network", firstNames(facts.adminCidrs, 1)),
    ...outside("api-client", firstNames(facts.apiAllowListCidrs, 1)),
    ...outside("web-client", "applications only"),
    ...outside("web-public-client", "applications only"),
    ...SEGMENT_ORDER.flatMap((segment) => [...segmentRows(plan, segment, has), ...listDestinationRows(plan, segment)]),
    ...listDestinationRows(plan, "database"),
    ...outside("s3", "gateway endpoint"),
    ...outside("existing-endpoint", firstNames(facts.networks["existing-endpoint"] ?? [], 1)),
    ...outside("internet", `egress only, by ${network.vpcId === undefined ? gateway : "the VPC's routes"}`),
    ...outside("siem", "log collector"),
    ...outside("registry-mirror", "images"),
    ...listDestinationRows(plan, undefined),
  ];
}

/**
 * Lists a row for each of the stack file's destinations in a subnet tier, or outside the VPC if the tier is undefined.
 * Destinations that are host names get no row, because they belong to the internet's row.
 */
function listDestinationRows({ flows }: Plan, segment: SegmentName | undefined): readonly PictureRow[] {
  return [...new Map(flows.map(({ to, destination }) => [to, destination]))].flatMap(([key, destination]) =>
    destination === undefined || key === "internet" || destination.segment !== segment
      ? []
      : { key, title: destination.name, note: firstNames(destination.cidrs, 1), ...(segment && { segment }) },
  );
}

const SEGMENT_ORDER: readonly SegmentName[] = [
  "transit",
  "management",
  "endpoints",
  "control-plane",
  "worker",
  "public",
];

function segmentRows(
  { network, controlPlane, workers }: Plan,
  segment: SegmentName,
  has: (peer: Peer) => boolean,
): readonly PictureRow[] {
  if (!network.segments.some(({ name }) => name === segment)) return [];
  const notes: Readonly<Record<string, string>> = {
    ...NOTES,
    "control-plane": `${controlPlane.nodes.length} nodes`,
    worker: `${workers.reduce((sum, { size }) => sum + size, 0)} nodes`,
  };
  const roles = Object.entries(ROLE_SEGMENTS)
    .filter(([role, own]) => own === segment && has(role as Role))
    .map(([role]) => ({ key: role as Role, title: role, note: notes[role] ?? "", segment }));
  if (roles.length > 0) return roles;
  return [{ key: segment, title: segment, note: segment === "public" ? "no node" : "gateway's interfaces", segment }];
}

/** Lists what is in a tier's subnet in one zone, such as nodes or a NAT gateway, with one line for each entry. */
export function contentsOf(plan: Plan, segment: SegmentName, zoneKey: string): readonly string[] {
  const { network, controlPlane, workers, access, endpoints, apiLoadBalancers } = plan;
  switch (segment) {
    case "public":
      return network.natZoneKeys.includes(zoneKey) ? ["NAT gateway"] : [];
    case "management":
      return [
        ...([access.bastion?.zoneKey, access.bastion?.standbyZoneKey].includes(zoneKey) ? ["bastion"] : []),
        ...(access.clientVpn?.zoneKeys.includes(zoneKey) ? ["VPN"] : []),
      ];
    case "endpoints":
      return [
        ...apiLoadBalancers.filter((balancer) => balancer.segment === segment).map(() => "API NLB"),
        ...(network.vpcId === undefined ? [`${endpoints.interfaces.length} endpoints`] : []),
      ];
    case "control-plane":
      return controlPlane.nodes
        .filter((node) => node.zoneKey === zoneKey)
        .map(({ identity, address }) => `${identity}  ${address}`);
    case "worker":
      return workers.filter((group) => group.zoneKey === zoneKey).map(({ pool, size }) => `${pool}  ${size}`);
    case "transit":
      return ["attachment"];
    case "database":
      return [];
  }
}
