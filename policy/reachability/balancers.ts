/** What load balancers send where: listeners with their target groups, and which places those lead to. */
import { addressBlock, type Block, blockContains, parseBlock } from "../network/block";
import type { Interfaces } from "../network/interfaces";
import { listenersOf } from "../network/load-balancers";
import { INSTANCE, LOAD_BALANCER, NETWORK_INTERFACE, SCALING_GROUP, TARGET, TARGET_GROUP } from "../stack/aws-types";
import { oncePerStack, type ResourceView, type StackView } from "../stack/stack";
import { anyOf, at, flag, isHidden, type Known, UNKNOWN, type Value } from "../stack/value";
import { CLOSED, either, type Passage, ports, UNDECIDED, uncertain, union } from "./traffic";

const SCALING_ATTACHMENT = "aws:autoscaling/attachment:Attachment";

/** The part of a place in the network that decides whether it is a target. */
interface Place extends Pick<Interfaces, "kind" | "resources" | "addresses"> {
  readonly subnet: ResourceView | undefined;
}

/** One listener with one target group. */
export interface Forward {
  readonly balancer: ResourceView;
  readonly listener: ResourceView;
  readonly listens: Passage;
  /** Undefined: the listener answers by itself, or sends to a group that the stack does not show. */
  readonly targets: TargetGroup | undefined;
}

export interface TargetGroup {
  readonly resource: ResourceView;
  /** Whether targets see the client's address. */
  readonly preserves: Known<boolean>;
  /** Ports on which a place receives forwarded requests and health checks. */
  to(place: Place): Passage;
  checks(place: Place): Passage;
}

/** `fixed`: addresses that an interface has for itself. */
export function forwardsOf(stack: StackView, fixed: ReadonlySet<string>): readonly Forward[] {
  const groups = new Map(stack.ofType(TARGET_GROUP).map((group) => [group, targetGroup(stack, group, fixed)]));
  return listenersOf(stack).flatMap(({ resource: listener, balancer, port, groups: sent }) => {
    if (balancer === undefined) return [];
    const listens = passageAt(listener.props["protocol"], port);
    const targets = sent.length === 0 ? [undefined] : sent.map((group) => groups.get(group));
    return targets.map((group) => ({ balancer, listener, listens, targets: group }));
  });
}

/** One port of a listener or target. */
function passageAt(protocol: Value | undefined, port: Value | undefined): Passage {
  const name = typeof protocol === "string" ? protocol.toUpperCase() : "";
  const number = typeof port === "number" || typeof port === "string" ? Number(port) : Number.NaN;
  if (isHidden(protocol) || !Number.isInteger(number) || number < 0 || number > 65535) return UNDECIDED;
  const [tcp, udp] = [ports("tcp", number, number), ports("udp", number, number)];
  const all = name === "UDP" || name === "QUIC" ? udp : /^TCP_(?:UDP|QUIC)$/.test(name) ? union(tcp, udp) : tcp;
  return { sure: all, maybe: all };
}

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
      const is = target.is(place);
      return is === false ? all : either(all, is === true ? portOf(target) : uncertain(portOf(target)));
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

/** AWS' defaults: instances see their clients, addresses only those that speak UDP. */
function preservesClients(props: ResourceView["props"]): Known<boolean> {
  const said = flag(props["preserveClientIp"]);
  if (isHidden(said)) return UNKNOWN;
  const protocol = String(props["protocol"] ?? "");
  return said ?? (!protocol.startsWith("HTTP") && (props["targetType"] !== "ip" || /UDP|QUIC/.test(protocol)));
}

/** Without any registration in the stack, something else makes them: every node may be one. */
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

/** An address that no interface has for itself may be that of any one in its subnet. */
function hasAddress(place: Place, address: Block, fixed: ReadonlySet<string>): Known<boolean> {
  if (place.addresses.some(({ text }) => text === address.text)) return true;
  if (place.addresses.length > 0 || fixed.has(address.text) || place.kind === "vpn-clients") return false;
  const range = parseBlock(String(place.subnet?.props["cidrBlock"]));
  return range !== undefined && !blockContains(range, address) ? false : UNKNOWN;
}

/** Resources and addresses that are targets of balancers: their interfaces are places of their own. */
export const singleTargets = oncePerStack((stack): ReadonlySet<unknown> => {
  const targets = stack.ofType(TARGET);
  return new Set<unknown>([
    ...targets.flatMap((one) => stack.refer(one, ["targetId"], ...TARGET_TYPES).resources),
    ...targets.flatMap(({ props }) => addressBlock(String(props["targetId"]))?.text ?? []),
  ]);
});
