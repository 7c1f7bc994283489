/**
 * Defines the policies that require namespaces to deny traffic by default, and that keep Services from opening
 * databases to the internet.
 */

import { isInternet } from "../exposure/public-network";
import { type Section, texts, truth, within } from "../machine-config/machine-config";
import { parseBlock } from "../network/block";
import { type Check, fail, inconclusive, must, PASS, stackRule } from "../rule";
import { at, hasHidden, isHidden, isObject, listItems, UNKNOWN, type Value } from "../stack/value";
import { judgeFound, judgeObjects, listObjects } from "./kubernetes-judgement";
import {
  byNamespace,
  isKind,
  isNamespace,
  type KubernetesObject,
  listed,
  part,
  wholeNumber,
} from "./kubernetes-objects";
import { CILIUM_POLICIES, DIRECTIONS, type Direction, NETWORK_POLICY } from "./network-policies";

/** The names of databases, caches and queues, by the port on which they listen by default. */
const DATABASES: ReadonlyMap<number, string> = new Map([
  [1433, "SQL Server"],
  [1521, "Oracle"],
  [2379, "etcd"],
  [3306, "MySQL"],
  [5432, "PostgreSQL"],
  [5672, "RabbitMQ"],
  [6379, "Redis"],
  [9042, "Cassandra"],
  [9092, "Kafka"],
  [9200, "Elasticsearch"],
  [11211, "Memcached"],
  [27017, "MongoDB"],
]);

const ANNOTATION = "service.beta.kubernetes.io/aws-load-balancer-";

export const exposedServices = stackRule({
  id: "INF-20",
  name: "services-must-not-open-databases-to-the-internet",
  since: "0.2.0",
  statement: "No load balancer of a Kubernetes Service opens a database to the internet",
  severity: "high",
  remediation: `Set the annotation ${ANNOTATION}scheme to internal, or name the clients in spec.loadBalancerSourceRanges.`,
  judge: (stack) => judgeFound(stack, (object) => (isKind(object, "/Service") ? check(object) : [])),
});

function check(object: KubernetesObject): readonly Check[] {
  if (!isPublic(object)) return [PASS];
  return listed(part(object, "spec", "ports")).map(({ field, value }) => {
    const database = ["port", "targetPort"].map((name) => DATABASES.get(wholeNumber(at(value, name)))).find(Boolean);
    return must(database === undefined, `${field} must not open ${database} to the internet`);
  });
}

/** Returns whether a Service gets an internet-facing load balancer that accepts clients from the internet. */
export function isPublic(object: KubernetesObject): boolean {
  const spec = part(object, "spec").value;
  const given = part(object, "metadata", "annotations").value;
  const annotation = (name: string) => (isObject(given) ? given[`${ANNOTATION}${name}`] : undefined);
  // By default, the AWS Load Balancer Controller creates internal load balancers, and the cloud controller manager
  // creates internet-facing ones.
  const isOfController =
    ["external", "nlb-ip"].includes(String(annotation("type"))) || at(spec, "loadBalancerClass") !== undefined;
  const scheme =
    annotation("scheme") ?? (annotation("internal") === "true" || isOfController ? "internal" : "internet-facing");
  const clients = listed(part(object, "spec", "loadBalancerSourceRanges")).map(({ value }) => parseBlock(value));
  const isOpen = clients.length === 0 || clients.some((client) => client !== undefined && isInternet(client));
  return at(spec, "type") === "LoadBalancer" && scheme === "internet-facing" && isOpen;
}

export const namespaceIsolation = stackRule({
  id: "INF-20",
  name: "namespaces-must-deny-traffic-by-default",
  since: "0.2.0",
  statement: "Each namespace denies traffic by default, and no network policy allows everything",
  severity: "high",
  references: ["CIS Kubernetes: Ensure that all Namespaces have NetworkPolicies defined"],
  remediation: "Add a NetworkPolicy with an empty podSelector for both directions, and one for each flow needed.",
  judge: (stack) => {
    const policiesIn = byNamespace(listObjects(stack, NETWORK_POLICY, ...CILIUM_POLICIES));
    return judgeObjects(stack, (object) => {
      if (isNamespace(object)) {
        if (object.partial) return [];
        return isolation(object, [...policiesIn(object.name), ...policiesIn(undefined), ...policiesIn(UNKNOWN)]);
      }
      return isKind(object, NETWORK_POLICY, ...CILIUM_POLICIES) ? [PASS, ...openness(object)] : [];
    });
  },
});

/** Checks that the given network policies deny a namespace's ingress and egress by default. */
function isolation({ name }: KubernetesObject, policies: readonly KubernetesObject[]): readonly Check[] {
  if (typeof name !== "string")
    return [inconclusive("its name is not known, so its network policies are not known either")];
  const refused = policies.map(refusedBy);
  return DIRECTIONS.map((direction) => {
    if (refused.some((directions) => directions?.includes(direction))) return PASS;
    return refused.includes(undefined)
      ? inconclusive(`it is not known whether a network policy denies ${direction} by default`)
      : fail(`no network policy denies ${direction} by default for all of its pods`);
  });
}

/**
 * Returns the directions in which a network policy sets a default deny for every pod of its namespace, or undefined if
 * that is not known.
 */
function refusedBy(policy: KubernetesObject): readonly Direction[] | undefined {
  if (policy.partial) return [];
  const specs = specsOf(policy);
  if (policy.namespace === UNKNOWN || specs.some(({ value }) => hasHidden(value, 1))) return undefined;
  const deniesByDefault = isKind(policy, NETWORK_POLICY) ? isKubernetesDefaultDeny : isCiliumDefaultDeny;
  return DIRECTIONS.filter((direction) => specs.some(({ value }) => deniesByDefault(value, direction)));
}

/** Returns whether a NetworkPolicy's spec selects every pod of its namespace, and applies to the direction. */
function isKubernetesDefaultDeny(spec: Value | undefined, direction: Direction): boolean {
  const types = texts(at(spec, "policyTypes"));
  // A NetworkPolicy without `policyTypes` applies to ingress, and also to egress if it has egress rules.
  const appliesToDirection =
    types.length > 0
      ? types.some((type) => type.toLowerCase() === direction)
      : direction === "ingress" || !isEmpty(at(spec, direction));
  return appliesToDirection && isEmptySelector(at(spec, "podSelector"));
}

/** Returns whether a Cilium policy's spec has an empty endpoint selector, and enables the direction's default deny. */
function isCiliumDefaultDeny(spec: Value | undefined, direction: Direction): boolean {
  const hasRules = !isEmpty(at(spec, direction)) || !isEmpty(at(spec, `${direction}Deny`));
  const enablesDefaultDeny = truth(at(spec, "enableDefaultDeny", direction)) ?? hasRules;
  const selector = at(spec, "endpointSelector");
  return enablesDefaultDeny === true && isObject(selector) && isEmptySelector(selector);
}

/** Returns the specs of a network policy. A Cilium policy can have one in `spec` and several in `specs`. */
function specsOf(policy: KubernetesObject): readonly Section[] {
  if (isKind(policy, NETWORK_POLICY)) return [part(policy, "spec")];
  return [part(policy, "spec"), ...listed(part(policy, "specs"))].filter(({ value }) => value !== undefined);
}

/**
 * Checks that no rule of a network policy allows all traffic. Network policies are additive, so such a rule cancels
 * every default deny.
 */
function openness(policy: KubernetesObject): readonly Check[] {
  const isOfKubernetes = isKind(policy, NETWORK_POLICY);
  return specsOf(policy).flatMap((spec) =>
    DIRECTIONS.flatMap((direction) =>
      listed(within(spec, direction)).map((rule) => {
        const isOpen = isOfKubernetes ? isOpenRule(rule.value, direction) : isOpenCiliumRule(rule.value, policy);
        if (isOpen) return fail(`${rule.field} must not allow everything: it cancels what other policies deny`);
        // Only unknown values in the top four levels of a rule, which select its peers, make it undecided. A label's
        // value lies deeper, and doesn't matter.
        return hasHidden(rule.value, 4) ? inconclusive(`${rule.field} is not known`) : PASS;
      }),
    ),
  );
}

function isOpenRule(rule: Value | undefined, direction: Direction): boolean {
  const peers = at(rule, direction === "ingress" ? "from" : "to");
  const ports = at(rule, "ports");
  if (isHidden(rule) || !isEmpty(ports)) return false;
  return isEmpty(peers) || listItems(peers).some(isEverybody);
}

function isEverybody(peer: Value): boolean {
  const block = at(peer, "ipBlock");
  const namespaces = at(peer, "namespaceSelector");
  if (isEveryAddress(at(block, "cidr"), listItems(at(block, "except")))) return true;
  return isObject(namespaces) && isEmptySelector(namespaces) && isEmptySelector(at(peer, "podSelector"));
}

/**
 * Returns whether a rule of a Cilium policy allows all peers on all ports. In Cilium, a rule without a peer allows
 * nothing. An empty endpoint selector means the policy's own namespace, or the whole cluster in a cluster-wide policy.
 */
function isOpenCiliumRule(rule: Value | undefined, { namespace }: KubernetesObject): boolean {
  const peers = (name: string) => ["from", "to"].flatMap((way) => listItems(at(rule, `${way}${name}`)));
  if (isHidden(rule) || !isEmpty(at(rule, "toPorts"))) return false;
  return (
    peers("Entities").some((entity) => entity === "all" || entity === "cluster") ||
    peers("CIDR").some((cidr) => isEveryAddress(cidr, [])) ||
    peers("CIDRSet").some((set) => isEveryAddress(at(set, "cidr"), listItems(at(set, "except")))) ||
    (namespace === undefined && peers("Endpoints").some(isEmptySelector))
  );
}

/**
 * Returns whether a CIDR block stands for every address, which includes a /1, half of all addresses. A block that
 * excepts a network of /16 or larger stands for the internet instead, which a rule may name.
 */
function isEveryAddress(cidr: Value | undefined, except: readonly Value[]): boolean {
  const block = parseBlock(cidr);
  const isNetwork = (value: Value) => (parseBlock(String(value))?.prefix ?? 0) <= 16;
  return block !== undefined && block.prefix <= 1 && !except.some(isNetwork);
}

function isEmpty(value: Value | undefined): boolean {
  return !isHidden(value) && listItems(value).length === 0;
}

function isEmptySelector(selector: Value | undefined): boolean {
  return (
    ["matchLabels", "matchExpressions"].every((name) => Object.keys(at(selector, name) ?? {}).length === 0) &&
    !isHidden(selector)
  );
}
