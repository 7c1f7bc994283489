/** Keeps a team's objects off the control plane nodes, and away from other teams' destinations and host names. */
import { mustBe, within } from "../machine-config/machine-config";
import { blockContains, parseBlock } from "../network/block";
import { type Check, fail, inconclusive, must, PASS, stackRule } from "../rule";
import { type PolicyFacts, policyFactsOf } from "../stack/environment";
import { isAddedByTeam } from "../stack/origin";
import { at, hasHidden, isHidden, listOf } from "../stack/value";
import { judgeFound, judgePods } from "./kubernetes-judgement";
import {
  byNamespace,
  CONTROL_PLANE,
  isNamespace,
  type KubernetesObject,
  kubernetesObjects,
  listed,
  type Pod,
  part,
} from "./kubernetes-objects";
import { listFlows } from "./network-policies";
import { findGatewayDomain, isRoute } from "./reserved-hostnames";

export const podPlacement = stackRule({
  id: "K8S-23",
  name: "workloads-must-stay-off-control-plane-nodes",
  since: "0.4.0",
  statement:
    "Only add-ons and named node agents tolerate the control plane's taint, name a node or have a system priority",
  severity: "high",
  remediation:
    "Remove the field. For an agent that must run on every node, add its service account to applications.nodeAgents in the stack file: admission ignores suppressions.",
  judge: (stack) => {
    const { nodeAgents = [] } = policyFactsOf(stack);
    const isAgent = ({ object, spec }: Pod): boolean =>
      nodeAgents.some(
        ({ namespace, serviceAccount }) =>
          namespace === object.namespace && serviceAccount === at(spec.value, "serviceAccountName"),
      );
    return judgePods(stack, (pod) =>
      isAddedByTeam(stack, pod.object.resource) && !isAgent(pod) ? checkPlacement(pod) : [],
    );
  },
});

function checkPlacement({ object, spec }: Pod): readonly Check[] {
  // The outputs of a deployed Pod have the scheduler's choice.
  const isScheduled = object.kind === "Pod" && listOf(at(object.body, "status", "conditions")).length > 0;
  return [
    ...listed(within(spec, "tolerations")).map(({ field, value }) => {
      const [key, effect] = [at(value, "key"), at(value, "effect")];
      if (isHidden(key) || isHidden(effect)) return inconclusive(`${field} is not known`);
      const isTolerated = (!key || key === CONTROL_PLANE) && (!effect || effect === "NoSchedule");
      return must(!isTolerated, `${field} must not tolerate the taint of control plane nodes`);
    }),
    mustBe(within(spec, "nodeName"), "absent", (value) => !value || isScheduled),
    mustBe(within(spec, "priorityClassName"), "no system class", (value) => !String(value).startsWith("system-")),
  ];
}

export const separateDestinations = stackRule({
  id: "K8S-23",
  name: "allow-must-open-only-its-destination",
  since: "0.4.0",
  statement: "A namespace's allow for one destination opens no other, which has the same addresses and port",
  severity: "high",
  remediation:
    "Give the destinations different ports in network.destinations, because network policies see only subnets and ports. Or add an allow for the other destination too.",
  judge: (stack) => {
    const { portMatrix } = policyFactsOf(stack);
    const isAllow = ({ body }: KubernetesObject): boolean =>
      at(body, "metadata", "annotations", "palisade/destination") !== undefined;
    const allowsIn = byNamespace(kubernetesObjects(stack).objects.filter(isAllow));
    return judgeFound(stack, (object) => {
      if (portMatrix === undefined || !isAllow(object)) return [];
      const allowed = allowsIn(object.namespace).flatMap(listFlows);
      const opened = listFlows(object).flatMap(({ destination = "", port, protocol }) =>
        (portMatrix.destinations ?? [])
          .filter((other) => other.protocol === protocol.toLowerCase() && other.ports.includes(port))
          .filter(({ peer }) => shareAddresses(portMatrix, peer, `destination:${destination}`))
          .filter(({ name }) => !allowed.some((flow) => flow.destination === name && flow.port === port))
          .map(({ name, protocol }) =>
            fail(`${port}/${protocol} to ${destination} also opens the destination ${name}`),
          ),
      );
      return [PASS, ...opened];
    });
  },
});

function shareAddresses({ segments, networks }: PolicyFacts["portMatrix"], ...peers: [string, string]): boolean {
  const [left = [], right = []] = peers.map((peer) => (networks[peer] ?? []).flatMap((text) => parseBlock(text) ?? []));
  return (
    (peers[0] in segments && segments[peers[0]] === segments[peers[1]]) ||
    left.some((one) => right.some((other) => blockContains(one, other) || blockContains(other, one)))
  );
}

export const reservedRoutes = stackRule({
  id: "K8S-23",
  name: "routes-must-use-reserved-hostnames",
  since: "0.4.0",
  statement: "Routes of the gateway use only host names that their namespace reserves",
  severity: "medium",
  remediation: "Set spec.hostnames, and list the names in hostnames of the ApplicationNamespace or the repository.",
  judge: (stack) => {
    const { objects } = kubernetesObjects(stack);
    const domain = findGatewayDomain(objects);
    const namespaces = new Map(objects.filter((one) => isNamespace(one) && !one.partial).map((one) => [one.name, one]));
    return judgeFound(stack, (route) => {
      const parents = isRoute(route) ? listOf(at(route.body, "spec", "parentRefs")) : [];
      const namespace = namespaces.get(route.namespace ?? "");
      if (!domain || !namespace || !parents.some((parent) => at(parent, "namespace") === "gateway")) return [];
      const reserved = String(at(namespace.body, "metadata", "annotations", "palisade/hostnames") ?? namespace.name)
        .split(",")
        .map((name) => (name.includes(".") ? name : `${name}.${domain}`));
      const { field, value } = part(route, "spec", "hostnames");
      if (hasHidden(value)) return [inconclusive(`${field} is not known`)];
      const used = listOf(value);
      const isReserved = used.length > 0 && used.every((name) => reserved.some((one) => one === name));
      return [must(isReserved, `${field} must be set, and only to names of its namespace: ${reserved.join(", ")}`)];
    });
  },
});
