/** Where the packets of a subnet go: its route table, and the narrowest route that holds the address. */
import type { Addresses, Kind } from "../reachability/addresses";
import { PREFIX_LIST, VPC } from "../stack/aws-types";
import { policyFactsOf } from "../stack/environment";
import { isInTier } from "../stack/existing-vpc";
import { cached, oncePerStack, type Path, push, type ResourceView, type StackView } from "../stack/stack";
import { at, elements, isHidden, isSet, type Value } from "../stack/value";
import { type Block, blocksIn, EVERY_ADDRESS } from "./block";
import { listedBlocks } from "./security-group-rules";

export const ROUTE_TABLE = "aws:ec2/routeTable:RouteTable";
const DEFAULT_TABLE = "aws:ec2/defaultRouteTable:DefaultRouteTable";
const TABLE_TYPES = [ROUTE_TABLE, DEFAULT_TABLE] as const;
export const ROUTE_TABLE_ASSOCIATION = "aws:ec2/routeTableAssociation:RouteTableAssociation";
const MAIN_ASSOCIATION = "aws:ec2/mainRouteTableAssociation:MainRouteTableAssociation";
const ROUTE = "aws:ec2/route:Route";
const INTERNET_GATEWAY = "aws:ec2/internetGateway:InternetGateway";
const VPN_GATEWAY = "aws:ec2/vpnGateway:VpnGateway";
export const NAT_GATEWAY = "aws:ec2/natGateway:NatGateway";
const GATEWAY_TYPES = [INTERNET_GATEWAY, VPN_GATEWAY, NAT_GATEWAY] as const;

/**
 * What a route leads to. "network": other networks, by a transit gateway, a VPN or a peering. "local": other hosts of an
 * existing VPC. "anywhere": the owner of an existing VPC decides. "unknown": also what others' appliances decide.
 */
export type Exit = "internet" | "nat" | "network" | "local" | "anywhere" | "nowhere" | "unknown";

export interface Hop {
  readonly exit: Exit;
  /** The route, or the table that holds it; undefined where there is none. */
  readonly route: ResourceView | undefined;
  /** Gateway, where it is in the stack. */
  readonly gateway: ResourceView | undefined;
  /** Property of the route that names what it leads to. */
  readonly by: string;
  /**
   * Others manage it, or what lies behind it. It counts as leading to every address: that is the worst case for what
   * must be closed, and the assumption for what must be open.
   */
  readonly isAssumed?: boolean;
}

interface Route extends Hop {
  /** Undefined: not known. */
  readonly blocks: readonly Block[] | undefined;
}

const GATEWAYS: Readonly<Record<string, Exit>> = {
  gatewayId: "internet",
  natGatewayId: "nat",
  transitGatewayId: "network",
  vpcPeeringConnectionId: "network",
};
/** A route that leads anywhere else, to an appliance for example: its owner decides. */
const ELSEWHERE = ["", "unknown"] as const;

const ASSUMED: Hop = { exit: "anywhere", route: undefined, gateway: undefined, by: "", isAssumed: true };

/** Route tables of a subnet; `hidden`: another one may decide, which the stack does not show. */
interface Tables {
  readonly tables: readonly ResourceView[];
  readonly hidden: boolean;
}

export class Routes {
  private readonly stack: StackView;
  private readonly byTable = new Map<ResourceView, Route[]>();
  /** Routes whose table is not known: they may be part of any. */
  private readonly anywhere: Route[] = [];
  private readonly defaultTables = new Map<ResourceView, ResourceView>();
  private readonly bySubnet = new Map<ResourceView, Tables>();
  private readonly hops = new Map<ResourceView, Map<Kind, readonly Hop[]>>();

  constructor(stack: StackView) {
    this.stack = stack;
    for (const table of stack.ofType(DEFAULT_TABLE)) {
      const vpc = this.vpcOfDefault(table, "defaultRouteTableId");
      if (vpc !== undefined) this.defaultTables.set(vpc, table);
    }
    for (const table of stack.ofType(...TABLE_TYPES)) {
      const inline = elements(at(table.props, "routes"));
      const unknown = { exit: "unknown", route: table, gateway: undefined, by: "routes", blocks: undefined } as const;
      const routes = isHidden(inline) ? [unknown] : inline.map((_, index) => this.read(table, ["routes", index]));
      this.byTable.set(table, routes);
    }
    for (const route of stack.ofType(ROUTE)) {
      const table = this.tableOf(route);
      if (table !== undefined) push(this.byTable, table, this.read(route, []));
      else if (isHidden(route.props["routeTableId"])) this.anywhere.push(this.read(route, []));
    }
  }

  /** The VPC whose default table a value names: AWS makes that with the VPC, and its id is an output of it. */
  private vpcOfDefault(from: ResourceView, property: string): ResourceView | undefined {
    const id = from.props[property];
    return typeof id === "string"
      ? this.stack
          .ofType(VPC)
          .find(({ props }) => id === props["defaultRouteTableId"] || id === props["mainRouteTableId"])
      : this.stack.refer(from, [property], VPC).resources[0];
  }

  private tableOf(from: ResourceView): ResourceView | undefined {
    const [table] = this.stack.refer(from, ["routeTableId"], ...TABLE_TYPES).resources;
    if (table !== undefined) return table;
    const vpc = this.vpcOfDefault(from, "routeTableId");
    return vpc && this.defaultTables.get(vpc);
  }

  private read(from: ResourceView, path: Path): Route {
    const value = (key: string) => at(from.props, ...path, key);
    const list = value("destinationPrefixListId");
    const [by, exit] = Object.entries(GATEWAYS).find(([key]) => isSet(value(key))) ?? ELSEWHERE;
    const [gateway] = by === "" ? [] : this.stack.refer(from, [...path, by], ...GATEWAY_TYPES).resources;
    const texts = ["destinationCidrBlock", "cidrBlock"].map(value).filter(isSet);
    const lists = this.stack.refer(from, [...path, "destinationPrefixListId"], PREFIX_LIST).resources;
    const isCentral = by === "transitGatewayId" && texts.includes(EVERY_ADDRESS.text);
    const target = by === "gatewayId" ? gatewayExit(value(by), gateway, from) : exit;
    return {
      exit: from.isExisting && value("state") === "blackhole" ? "nowhere" : target,
      route: from,
      gateway,
      by,
      isAssumed: isCentral && policyFactsOf(this.stack).hasCentralEgress === true,
      blocks: isSet(list) ? listedBlocks(this.stack, lists[0]) : blocksIn(texts),
    };
  }

  /** Some route leads to other networks, which can then send packets too. */
  get leadToNetworks(): boolean {
    return [...this.byTable.values(), this.anywhere].some((routes) => routes.some(({ exit }) => exit === "network"));
  }

  blocks(): readonly Block[] {
    return [...this.byTable.values(), this.anywhere].flat().flatMap(({ blocks }) => blocks ?? []);
  }

  /** The associated table, else the main one of the VPC. */
  private tablesOf(subnet: ResourceView): Tables {
    return cached(this.bySubnet, subnet, () => {
      const [vpc] = this.stack.refer(subnet, ["vpcId"], VPC).resources;
      const own = this.associated(subnet, ROUTE_TABLE_ASSOCIATION, "subnetId");
      const main = own ?? (vpc && this.associated(vpc, MAIN_ASSOCIATION, "vpcId"));
      const standard = vpc && this.defaultTables.get(vpc);
      return main ?? { tables: standard === undefined ? [] : [standard], hidden: standard === undefined };
    });
  }

  /** Undefined where nothing is associated with the target. */
  private associated(target: ResourceView, type: string, property: string): Tables | undefined {
    const { resources, unknown } = this.stack.referrers(target, type, property);
    if (resources.length === 0) return unknown ? { tables: [], hidden: true } : undefined;
    const tables = resources.map((association) => this.tableOf(association));
    return { tables: tables.filter((table) => table !== undefined), hidden: tables.includes(undefined) };
  }

  /** Whether it is a subnet of an existing VPC, and nobody has read its route table. */
  isAssumed(subnet: ResourceView | undefined): boolean {
    return subnet?.isExisting === true && this.associated(subnet, ROUTE_TABLE_ASSOCIATION, "subnetId") === undefined;
  }

  /** Whether a subnet has a route to an internet gateway; undefined where the stack does not tell. */
  leadsToInternet(subnet: ResourceView): boolean | undefined {
    if (this.isAssumed(subnet)) return isInTier(subnet, "public");
    const { tables, hidden } = this.tablesOf(subnet);
    const routes = tables.flatMap((table) => this.byTable.get(table) ?? []);
    if (routes.some(({ exit }) => exit === "internet")) return true;
    const isUnclear = routes.some(({ exit, by }) => exit === "unknown" && by !== "");
    return hidden || isUnclear || this.anywhere.some(({ exit }) => exit === "internet") ? undefined : false;
  }

  /** Whether packets to any address leave a subnet by a NAT gateway or central egress, as far as the stack shows it. */
  hasEgress(subnet: ResourceView): boolean {
    const { tables, hidden } = this.tablesOf(subnet);
    const isWayOut = ({ exit, isAssumed, blocks }: Route) =>
      (exit === "nat" || isAssumed === true) && blocks?.some(({ prefix }) => prefix === 0) === true;
    return !hidden && tables.length > 0 && tables.every((table) => this.byTable.get(table)?.some(isWayOut) === true);
  }

  /** Where packets to an address outside the VPC may go: one way where everything is known. */
  from(subnet: ResourceView | undefined, addresses: Addresses, to: Kind): readonly Hop[] {
    const unknown: Hop = { exit: "unknown", route: subnet, gateway: undefined, by: "" };
    if (subnet === undefined) return [unknown];
    if (this.isAssumed(subnet))
      return [isInTier(subnet, "public") && addresses.isPublic(to) ? { ...ASSUMED, exit: "internet" } : ASSUMED];
    const { tables, hidden } = this.tablesOf(subnet);
    const hops = tables.flatMap((table) => this.hopsOf(table, addresses, to));
    return hidden ? [...hops, unknown] : hops;
  }

  private hopsOf(table: ResourceView, addresses: Addresses, to: Kind): readonly Hop[] {
    const known = cached(this.hops, table, () => new Map());
    return cached(known, to, () => this.narrowest(table, addresses, to));
  }

  private narrowest(table: ResourceView, addresses: Addresses, to: Kind): readonly Hop[] {
    let best: Route = { exit: "nowhere", route: table, gateway: undefined, by: "", blocks: [] };
    let narrowest = -1;
    const routes = [...(this.byTable.get(table) ?? []), ...this.anywhere];
    for (const route of routes) {
      for (const block of route.blocks ?? []) {
        if (!addresses.has(block, to) || block.prefix <= narrowest) continue;
        best = route;
        narrowest = block.prefix;
      }
    }
    const perhaps = routes.filter((route) => route.blocks === undefined || this.anywhere.includes(route));
    return [best, ...perhaps.filter((route) => route !== best)];
  }

  /** Whether a gateway endpoint is among the routes of a subnet; undefined: not known. */
  leadsTo(endpoint: ResourceView, subnet: ResourceView | undefined): boolean | undefined {
    if (subnet === undefined) return undefined;
    const { tables, hidden } = this.tablesOf(subnet);
    const listed = this.stack.refer(endpoint, ["routeTableIds"], ...TABLE_TYPES);
    if (tables.some((table) => listed.resources.includes(table))) return true;
    return hidden || listed.unknown ? undefined : false;
  }
}

export const routesOf = oncePerStack((stack) => new Routes(stack));

/** An internet gateway and a VPN gateway share a property; an id that is not of the stack still tells its kind. */
function gatewayExit(value: Value | undefined, gateway: ResourceView | undefined, table: ResourceView): Exit {
  if (gateway !== undefined) return gateway.type === VPN_GATEWAY ? "network" : "internet";
  if (typeof value !== "string") return "unknown";
  if (value === "local") return table.isExisting ? "local" : "nowhere";
  return value.startsWith("igw-") ? "internet" : value.startsWith("vgw-") ? "network" : "unknown";
}
