/**
 * Checks that a port that a security group opens to the workers is also open in the workers' egress rules. The ingress
 * rule alone doesn't let pods connect, because the workers' egress is limited too.
 */
import { covers, NONE, union } from "../reachability/traffic";
import { judged, must, stackRule } from "../rule";
import { spellDocs } from "../spelling";
import { groupRules, roleOf } from "./security-group-rules";

export const workerEgress = stackRule({
  id: "INF-10",
  name: "ingress-from-workers-must-match-their-egress",
  since: "0.2.0",
  statement: "A port that a security group opens to the workers is also open in the workers' egress rules",
  severity: "low",
  // The policy only warns, because such a rule exposes nothing and programs written for earlier releases have them.
  level: "advisory",
  remediation: `Declare the port in network.destinations, and attach cluster.network.destinations[NAME].securityGroupId instead of your own group (${spellDocs("docs/guides/network.md")}).`,
  judge: (stack) => {
    const rules = groupRules(stack);
    const egress = rules.filter(({ direction, group }) => direction === "egress" && roleOf(group) === "worker");
    return rules
      .filter(
        ({ direction, peers }) =>
          direction === "ingress" && peers.some((peer) => peer.kind === "group" && roleOf(peer.group) === "worker"),
      )
      .flatMap(({ resource, group, ports }) => {
        // Egress rules for CIDR blocks and prefix lists count too, because those may contain the target group's
        // members.
        const open = egress
          .filter(({ peers }) => peers.some((peer) => peer.kind !== "group" || peer.group === group))
          .reduce((traffic, rule) => union(traffic, rule.ports.maybe), NONE);
        const message = "admits the workers on a port that their egress rules block, so no pod can connect";
        return judged(resource.urn, [must(covers(open, ports.sure), message)]);
      });
  },
});
