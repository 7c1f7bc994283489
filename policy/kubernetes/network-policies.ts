/**
 * Reads Kubernetes and Cilium network policies as flows, and decides whether a network policy denies or may allow a
 * flow.
 */
import { type Block, blockContains, parseBlock } from "../network/block";
import { at, hasHidden, isObject, listOf, type Value } from "../stack/value";
import { isKind, type KubernetesObject } from "./kubernetes-objects";

export type Direction = "ingress" | "egress";

/** The set of all pods in a namespace that have the given labels. The pods may have other labels too. */
export interface Pods {
  readonly namespace: string;
  readonly labels: Readonly<Record<string, Value>>;
}

/** One port that a network policy opens between the pods that it selects and one peer. */
export interface Flow {
  readonly direction: Direction;
  readonly own: Pods;
  /** The other end of the flow: pods, a CIDR block, "world" for hosts named by DNS, or the API server. */
  readonly peer: Pods | Block | "world" | "kube-apiserver";
  /** The name of the peer's entry in the stack file's `network.destinations`, if the peer is such a destination. */
  readonly destination?: string;
  readonly port: number;
  readonly protocol: string;
}

/** A flow whose peer may also be a node: "host" is the pod's own node, and "remote-node" is any other. */
type AnyFlow = Omit<Flow, "peer"> & { readonly peer: Flow["peer"] | "host" | "remote-node" };

export const NETWORK_POLICY = "networking.k8s.io/NetworkPolicy";
export const CILIUM_POLICIES = ["cilium.io/CiliumNetworkPolicy", "cilium.io/CiliumClusterwideNetworkPolicy"];
export const DIRECTIONS = ["ingress", "egress"] as const;
const PEERS = { ingress: "from", egress: "to" } as const;
const NAMESPACE_NAME = "kubernetes.io/metadata.name";
const NAMESPACE_KEY =
  /^io\.(?:kubernetes\.pod\.namespace|cilium\.k8s\.namespace\.labels\.kubernetes\.io\/metadata\.name)$/;

export function isPods(peer: AnyFlow["peer"]): peer is Pods {
  return typeof peer === "object" && "namespace" in peer;
}

function listSpecs({ body }: KubernetesObject): readonly Value[] {
  return [...listOf(body["spec"]), ...listOf(body["specs"])];
}

function readLabels(selector: Value | undefined): Pods["labels"] {
  const labels = at(selector, "matchLabels");
  return isObject(labels) ? labels : {};
}

function listCiliumPorts(rule: Value): readonly Value[] {
  return listOf(at(rule, "toPorts")).flatMap((entry) => listOf(at(entry, "ports")));
}

/**
 * Returns the flows that a network policy allows. It reads only the forms that Palisade writes for a namespace's
 * `allow`.
 */
export function listFlows(policy: KubernetesObject): readonly Flow[] {
  const namespace = String(policy.namespace);
  const { spec } = policy.body;
  const own = { namespace, labels: readLabels(at(spec, "podSelector") ?? at(spec, "endpointSelector")) };
  const destination = at(policy.body, "metadata", "annotations", "palisade/destination");
  const named = typeof destination === "string" ? { destination } : {};
  const readPeer = (peer: Value): Flow["peer"] =>
    parseBlock(at(peer, "ipBlock", "cidr")) ?? {
      namespace: String(readLabels(at(peer, "namespaceSelector"))[NAMESPACE_NAME] ?? namespace),
      labels: readLabels(at(peer, "podSelector")),
    };
  return DIRECTIONS.flatMap((direction) =>
    listOf(at(spec, direction)).flatMap((rule) => {
      const peers: readonly Flow["peer"][] = [
        ...listOf(at(rule, PEERS[direction])).map(readPeer),
        ...(at(rule, "toFQDNs") === undefined ? [] : ["world" as const]),
        ...(at(rule, `${PEERS[direction]}Entities`, 0) === "kube-apiserver" ? ["kube-apiserver" as const] : []),
      ];
      return [...listOf(at(rule, "ports")), ...listCiliumPorts(rule)].flatMap((entry) => {
        const port = Number(at(entry, "port"));
        const protocol = String(at(entry, "protocol"));
        return peers.map((peer): Flow => ({ direction, own, peer, port, protocol, ...named }));
      });
    }),
  );
}

/**
 * Returns whether a label selector matches, or undefined if that depends on labels that the pods may or may not have.
 */
function matchSelector(selector: Value | undefined, read: (key: string) => Value | undefined): boolean | undefined {
  const answers = [
    ...Object.entries(readLabels(selector)).map(([key, value]): Value => ({ key, operator: "In", values: [value] })),
    ...listOf(at(selector, "matchExpressions")),
  ].map((condition) => {
    const value = read(String(at(condition, "key")));
    if (value === undefined || hasHidden(condition, 2)) return undefined;
    const operator = at(condition, "operator");
    if (operator === "Exists" || operator === "DoesNotExist") return operator === "Exists";
    return listOf(at(condition, "values")).includes(value) === (operator === "In");
  });
  if (answers.includes(false)) return false;
  return answers.includes(undefined) ? undefined : true;
}

/**
 * Returns whether a Cilium endpoint selector matches the pods, or undefined if that is not known. In a namespaced
 * Cilium policy, a selector that names no namespace applies to the policy's own.
 */
function matchEndpoints(selector: Value | undefined, pods: Pods, policy: KubernetesObject): boolean | undefined {
  if (!isObject(selector)) return selector === undefined ? false : undefined;
  const isLocal = policy.namespace !== undefined && !/\.namespace\b/.test(JSON.stringify(selector));
  if (isLocal && policy.namespace !== pods.namespace) return false;
  return matchSelector(selector, (given) => {
    const key = given.replace(/^(?:k8s|any):/, "");
    return NAMESPACE_KEY.test(key) ? pods.namespace : pods.labels[key];
  });
}

/**
 * Returns whether a rule's port entries include the flow's port. An empty list means every port. The result is
 * undefined if it depends on an unknown entry, or on a named port, whose number is defined only in the pod.
 */
function matchPort(entries: readonly Value[], { port, protocol }: AnyFlow, byDefault: string): boolean | undefined {
  const answers = entries.map((entry) => {
    if (hasHidden(entry, 1)) return undefined;
    if (![protocol, "ANY"].includes(String(at(entry, "protocol") ?? byDefault))) return false;
    const first = Number(at(entry, "port") ?? 0);
    if (Number.isNaN(first)) return undefined;
    return first === 0 || (first <= port && port <= Number(at(entry, "endPort") ?? first));
  });
  if (entries.length === 0 || answers.includes(true)) return true;
  return answers.includes(undefined) ? undefined : false;
}

/** Returns whether a rule of a Cilium policy matches the flow's peer and port, or undefined if that is not known. */
function matchCiliumRule(rule: Value, flow: AnyFlow, policy: KubernetesObject): boolean | undefined {
  const { peer } = flow;
  const list = (kind: string): readonly Value[] => listOf(at(rule, `${PEERS[flow.direction]}${kind}`));
  const isInside = isPods(peer) || (typeof peer === "string" && peer !== "world");
  const entities: readonly Value[] = [
    "all",
    isInside ? "cluster" : "world",
    ...(typeof peer === "string" ? [peer] : []),
  ];
  const wholeSets = list("CIDRSet").filter((set) => at(set, "except") === undefined);
  const blocks = [...list("CIDR"), ...wholeSets.map((set) => at(set, "cidr"))].flatMap(
    (text) => parseBlock(text) ?? [],
  );
  const answers = [
    // A Cilium rule that has only `toPorts` applies to every peer.
    isObject(rule) && Object.keys(rule).join() === "toPorts",
    list("Entities").some((entity) => entities.includes(entity)),
    typeof peer === "object" && !isPods(peer) && blocks.some((block) => blockContains(block, peer)),
    ...(isPods(peer) ? list("Endpoints").map((selector) => matchEndpoints(selector, peer, policy)) : []),
  ];
  const onPort = matchPort(listCiliumPorts(rule), flow, "ANY");
  if (onPort === false || answers.every((answer) => answer === false)) return false;
  return onPort === true && answers.includes(true) ? true : undefined;
}

/**
 * Returns whether a deny rule of a Cilium policy is certain to stop the flow. `policy` must be in the namespace of the
 * flow's own pods, or cluster-wide.
 */
export function denies(policy: KubernetesObject, flow: AnyFlow): boolean {
  return listSpecs(policy).some((spec) =>
    listOf(at(spec, `${flow.direction}Deny`)).some(
      (rule) => matchCiliumRule(rule, flow, policy) && matchEndpoints(at(spec, "endpointSelector"), flow.own, policy),
    ),
  );
}

/**
 * Returns whether a network policy may allow a flow between pods. It is false only if the policy certainly allows none
 * of it.
 */
export function mayAllow(policy: KubernetesObject, flow: Omit<Flow, "peer"> & { readonly peer: Pods }): boolean {
  const { direction, own, peer } = flow;
  const maySelect = (selector: Value | undefined, { labels }: Pods): boolean =>
    matchSelector(selector, (key) => labels[key]) !== false;
  const mayBePeer = (entry: Value): boolean => {
    const namespaces = at(entry, "namespaceSelector");
    if (namespaces === undefined || !maySelect(at(entry, "podSelector"), peer)) return false;
    return maySelect(namespaces, { ...peer, labels: { [NAMESPACE_NAME]: peer.namespace } });
  };
  return listSpecs(policy).some((spec) =>
    listOf(at(spec, direction)).some((rule) => {
      if (hasHidden(rule, 2)) return true;
      if (!isKind(policy, NETWORK_POLICY)) {
        const selects = matchEndpoints(at(spec, "endpointSelector"), own, policy);
        return selects !== false && matchCiliumRule(rule, flow, policy) !== false;
      }
      const peers = listOf(at(rule, PEERS[direction]));
      return (
        maySelect(at(spec, "podSelector"), own) &&
        (peers.length === 0 || peers.some(mayBePeer)) &&
        matchPort(listOf(at(rule, "ports")), flow, "TCP") !== false
      );
    }),
  );
}
