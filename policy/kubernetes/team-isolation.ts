/**
 * Checks that a team's network policies don't open an entry of `network.destinations` for which its namespace has no
 * `allow`.
 */
import { blockContains, parseBlock } from "../network/block";
import { fail, PASS, stackRule } from "../rule";
import { spellDocs } from "../spelling";
import { type PolicyFacts, policyFactsOf } from "../stack/environment";
import { cached } from "../stack/stack";
import { at } from "../stack/value";
import { judgeFound } from "./kubernetes-judgement";
import { byNamespace, isKind, isNamespace, kubernetesObjects } from "./kubernetes-objects";
import { type Flow, isPods, listFlows, NETWORK_POLICY } from "./network-policies";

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

/**
 * Returns the names of the destinations that a flow opens, because they have its protocol, its port and one of its
 * addresses.
 */
function listOpened({ portMatrix, vpcCidr }: Partial<PolicyFacts>, flow: Flow): readonly string[] {
  const { destinations = [], networks = {}, segments = {} } = portMatrix ?? {};
  const { direction, peer: block, port, destination } = flow;
  // Port 443 without a named destination is exempt, because an `allow` for "internet" opens HTTPS to any address, or to
  // the VPC's endpoints.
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
