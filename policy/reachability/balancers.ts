/**
 * Finds where load balancers forward traffic: the target groups of each listener, and the network interfaces in each
 * target group.
 */
import { addressBlock, type Block, blockContains, parseBlock } from "../network/block";
import type { Interfaces } from "../network/interfaces";
import { listenersOf } from "../network/load-balancers";
import { INSTANCE, LOAD_BALANCER, NETWORK_INTERFACE, SCALING_GROUP, TARGET, TARGET_GROUP } from "../stack/aws-types";
import { oncePerStack, type ResourceView, type StackView } from "../stack/stack";
import { anyOf, at, flag, isHidden, type Known, UNKNOWN, type Value } from "../stack/value";
import { CLOSED, either, type Passage, ports, type Traffic, UNDECIDED, uncertain, union } from "./traffic";

const SCALING_ATTACHMENT = "aws:autoscaling/attachment:Attachment";

/** The properties of a group of network interfaces that decide whether it is a load balancer's target. */
interface Place extends Pick<Interfaces, "kind" | "resources" | "addresses"> {
  readonly subnet: ResourceView | undefined;
}

/** One listener of a load balancer, paired with one target group that it forwards to. */
export interface Forward {
  readonly balancer: ResourceView;
  readonly listener: ResourceView;
  readonly listens: Passage;
  /**
   * The target group, or undefined if the listener responds by itself or forwards to a group that the stack does not
   * show.
   */
  readonly targets: TargetGroup | undefined;
}

/** A load balancer's target group, with the ports on which it sends traffic to each candidate target. */
export interface TargetGroup {
  readonly resource: ResourceView;
  /** Whether the targets see the client's IP address instead of the load balancer's. */
  readonly preserves: Known<boolean>;
  /** Returns the ports on which a candidate target receives forwarded requests. */
  to(place: Place): Passage;
  /** Returns the ports on which a candidate target receives health checks. */
  checks(place: Place): Passage;
}

/**
 * Returns every pair of a listener and a target group in the stack. `fixedAddresses` has the IP addresses that are
 * assigned to one specific network interface.
 */
export function forwardsOf(stack: StackView, fixed: ReadonlySet<string>): readonly Forward[] {
  const groups = new Map(stack.ofType(TARGET_GROUP).map((group) => [group, targetGroup(stack, group, fixed)]));
  return listenersOf(stack).flatMap(({ resource: listener, balancer, port, groups: sent }) => {
    if (balancer === undefined) return [];
    const listens = passageAt(listener.props["protocol"], port);
    const targets = sent.length === 0 ? [undefined] : sent.map((group) => groups.get(group));
    return targets.map((group) => ({ balancer, listener, listens, targets: group }));
  });
}

/**
 * Returns the traffic for the protocol and port of a listener or target. If either is not known, any traffic may pass.
 */
function passageAt(protocol: Value | undefined, port: Value | undefined): Passage {
  const name = typeof protocol === "string" ? protocol.toUpperCase() : "";
  const number = typeof port === "number" || typeof port === "string" ? Number(port) : Number.NaN;
  if (isHidden(protocol) || !Number.isInteger(number) || number < 0 || number > 65535) return UNDECIDED;
  const traffic = toListenerTraffic(name, number);
  return { sure: traffic, maybe: traffic };
}

/** Returns the traffic for one port of a load balancer protocol, such as "TLS" or "TCP_UDP". */
function toListenerTraffic(protocol: string, port: number): Traffic {
  const tcp = ports("tcp", port, port);
  const udp = ports("udp", port, port);
  if (protocol === "UDP" || protocol === "QUIC") return udp;
  return /^TCP_(?:UDP|QUIC)$/.test(protocol) ? union(tcp, udp) : tcp;
}

/**
 * A target that is registered with a target group: a test for the network interfaces that it means, and its own port.
 */
interface Target {
  is(place: Place): Known<boolean>;
  readonly port: Value | undefined;
}

function targetGroup(stack: StackView, group: ResourceView, fixed: ReadonlySet<string>): TargetGroup {
  const { props } = group;
  const targets = registered(stack, group, fixed);
  const check = at(props, "healthCheck", "port");
  const sum = (place: Place, portOf: (target: Target) => Passage) =>
    targets.reduce<Passage>((all, target) => {
      const isTarget = target.is(place);
      if (isTarget === false) return all;
      return either(all, isTarget === true ? portOf(target) : uncertain(portOf(target)));
    }, CLOSED);
  const portOf = (target: Target) => target.port ?? props["port"];
  return {
    resource: group,
    preserves: preservesClients(props),
    to: (place) => sum(place, (target) => passageAt(props["protocol"], portOf(target))),
    checks: (place) =>
      sum(place, (target) =>
        passageAt("TCP", check === undefined || check === "traffic-port" ? portOf(target) : check),
      ),
  };
}

/**
 * Returns whether a target group preserves client IP addresses. AWS does so by default for instance targets, and for IP
 * targets only with UDP or QUIC. HTTP and HTTPS target groups don't.
 */
function preservesClients(props: ResourceView["props"]): Known<boolean> {
  const said = flag(props["preserveClientIp"]);
  if (isHidden(said)) return UNKNOWN;
  const protocol = String(props["protocol"] ?? "");
  return said ?? (!protocol.startsWith("HTTP") && (props["targetType"] !== "ip" || /UDP|QUIC/.test(protocol)));
}

/**
 * Returns the targets that are registered with a target group. If the stack registers none, something else does, so any
 * instance may be a target.
 */
function registered(stack: StackView, group: ResourceView, fixed: ReadonlySet<string>): readonly Target[] {
  const attachments = ["lbTargetGroupArn", "albTargetGroupArn"].flatMap(
    (property) => stack.referrers(group, SCALING_ATTACHMENT, property).resources,
  );
  const scaled = [
    ...stack.referrers(group, SCALING_GROUP, "targetGroupArns").resources,
    ...attachments.flatMap((one) => stack.refer(one, ["autoscalingGroupName"], SCALING_GROUP).resources),
  ];
  const found: readonly Target[] = [
    ...stack
      .referrers(group, TARGET, "targetGroupArn")
      .resources.map((target): Target => ({ is: testOf(stack, target, fixed), port: target.props["port"] })),
    ...scaled.map((one) => ({ is: (place: Place) => place.resources.includes(one), port: undefined })),
  ];
  const anybody: Target = { is: (place) => (place.kind === "node" ? UNKNOWN : false), port: undefined };
  return found.length === 0 ? [anybody] : found;
}

const TARGET_TYPES = [NETWORK_INTERFACE, INSTANCE, LOAD_BALANCER] as const;

/** Returns a function that tests whether network interfaces are the target that a target group attachment names. */
function testOf(stack: StackView, target: ResourceView, fixed: ReadonlySet<string>): Target["is"] {
  const id = target.props["targetId"];
  const address = typeof id === "string" ? addressBlock(id) : undefined;
  if (address !== undefined) return (place) => hasAddress(place, address, fixed);
  const { resources, unknown, external } = stack.refer(target, ["targetId"], ...TARGET_TYPES);
  return (place) =>
    anyOf([
      place.resources.some((one) => resources.includes(one)),
      (unknown || external) && place.kind === "node" ? UNKNOWN : false,
    ]);
}

/**
 * Returns whether network interfaces have a target's IP address. An address that is not fixed to any interface may
 * belong to any interface without a fixed address in its subnet, so the answer is then unknown.
 */
function hasAddress(place: Place, address: Block, fixed: ReadonlySet<string>): Known<boolean> {
  if (place.addresses.some(({ text }) => text === address.text)) return true;
  if (place.addresses.length > 0 || fixed.has(address.text) || place.kind === "vpn-clients") return false;
  const range = parseBlock(String(place.subnet?.props["cidrBlock"]));
  return range !== undefined && !blockContains(range, address) ? false : UNKNOWN;
}

/**
 * Returns the resources and IP addresses that are registered individually as load balancer targets. Their network
 * interfaces must not be grouped with similar ones.
 */
export const singleTargets = oncePerStack((stack): ReadonlySet<unknown> => {
  const targets = stack.ofType(TARGET);
  return new Set<unknown>([
    ...targets.flatMap((one) => stack.refer(one, ["targetId"], ...TARGET_TYPES).resources),
    ...targets.flatMap(({ props }) => addressBlock(String(props["targetId"]))?.text ?? []),
  ]);
});
