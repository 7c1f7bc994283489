/** Keeps a team's objects off the control plane nodes, and away from other teams' destinations and host names. */
import { mustBe, within } from "../machine-config/machine-config";
import { blockContains, parseBlock } from "../network/block";
import { type Check, fail, inconclusive, must, PASS, stackRule } from "../rule";
import { spellDocs } from "../spelling";
import { type PolicyFacts, policyFactsOf } from "../stack/environment";
import { isAddedByTeam } from "../stack/origin";
import { cached } from "../stack/stack";
import { at, hasHidden, isHidden, listOf } from "../stack/value";
import { judgeFound, judgePods } from "./kubernetes-judgement";
import {
  byNamespace,
  CONTROL_PLANE,
  isKind,
  isNamespace,
  kubernetesObjects,
  listed,
  type Pod,
  part,
} from "./kubernetes-objects";
import { type Flow, isPods, listFlows, NETWORK_POLICY } from "./network-policies";
import { findGatewayDomain, isRoute, listReservedHostnames } from "./reserved-hostnames";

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
      const key = at(value, "key");
      const effect = at(value, "effect");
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
  name: "destinations-must-be-opened-only-by-their-allow",
  since: "0.4.0",
  statement: "No network policy opens a destination for which its namespace has no allow",
  severity: "high",
  remediation: `Add an allow for the destination, or give destinations with the same addresses different ports in network.destinations (${spellDocs("docs/guides/applications.md#network-policies")}).`,
  judge: (stack) => {
    const facts = policyFactsOf(stack);
    const { objects } = kubernetesObjects(stack);
    const policiesIn = byNamespace(objects.filter((one) => isKind(one, NETWORK_POLICY)));
    const unrestricted = objects
      .filter(
        (one) => isNamespace(one) && at(one.body, "metadata", "labels", "palisade/destinations") === "unrestricted",
      )
      .map(({ name }) => name);
    const exempt: readonly unknown[] = ["kube-system", "cert-manager", "flux-system", ...unrestricted];
    const allowedIn = new Map<unknown, ReadonlySet<string>>();
    return judgeFound(stack, (policy) => {
      if (!facts.portMatrix?.destinations || !isKind(policy, NETWORK_POLICY) || exempt.includes(policy.namespace))
        return [];
      const allowed = cached(allowedIn, policy.namespace, () => {
        const flows = policiesIn(policy.namespace).flatMap(listFlows);
        return new Set(flows.map(({ destination, port }) => `${destination} ${port}`));
      });
      const opened = listFlows(policy).flatMap((flow) =>
        listOpened(facts, flow)
          .filter((name) => !allowed.has(`${name} ${flow.port}`))
          .map((name) => fail(`port ${flow.port} opens the destination ${name}, for which the namespace has no allow`)),
      );
      return [PASS, ...opened];
    });
  },
});

/** Returns the names of the destinations with the flow's port and one of its addresses. */
function listOpened({ portMatrix, vpcCidr }: Partial<PolicyFacts>, flow: Flow): readonly string[] {
  const { destinations = [], networks = {}, segments = {} } = portMatrix ?? {};
  const { direction, peer: block, port, destination } = flow;
  // HTTPS to any address, or to the VPC's endpoints, is what an allow for "internet" opens.
  if (direction !== "egress" || typeof block === "string" || isPods(block) || (!destination && port === 443)) return [];
  const overlaps = (text: string | undefined): boolean => {
    const other = parseBlock(text);
    return other !== undefined && (blockContains(block, other) || blockContains(other, block));
  };
  const hasAddress = (peer: string): boolean => {
    if (!(peer in segments)) return networks[peer]?.some(overlaps) === true;
    return destination === undefined ? overlaps(vpcCidr) : segments[`destination:${destination}`] === segments[peer];
  };
  const protocol = flow.protocol === "UDP" ? "udp" : "tcp";
  return destinations.flatMap((one) =>
    one.protocol === protocol && one.ports.includes(port) && hasAddress(one.peer) ? one.name : [],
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
      const reserved = listReservedHostnames(namespace, domain);
      const { field, value } = part(route, "spec", "hostnames");
      if (hasHidden(value)) return [inconclusive(`${field} is not known`)];
      const used = listOf(value);
      const isReserved = used.length > 0 && used.every((name) => reserved.some((one) => one === name));
      return [must(isReserved, `${field} must be set, and only to names of its namespace: ${reserved.join(", ")}`)];
    });
  },
});
