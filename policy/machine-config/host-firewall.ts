import { type Block, blockContains, isPrivateBlock, parseBlock } from "../network/block";
import { type Check, must, stackRule } from "../rule";
import { environmentFacts } from "../stack/environment";
import type { Value } from "../stack/value";
import { decimal, items, type MachineConfig, type Section, within } from "./machine-config";
import { judgeMachineConfigs } from "./machine-config-judgement";

const KUBERNETES_API = "6443/tcp";
const ETCD = [2379, 2380];

/**
 * Checks that Talos' host firewall blocks by default, and opens no port to unlisted public networks. The policy doesn't
 * use the port matrix, so that a wrong matrix can't make it pass, and it doesn't compare the rules with the security
 * groups. Configurations without a v1alpha1 document are checked too, because a node boots with them.
 */
export const hostFirewall = stackRule({
  id: "INF-19",
  name: "host-firewall-must-block-by-default",
  since: "0.2.0",
  statement: "Talos' host firewall blocks by default, and opens no port to public networks that are not listed",
  severity: "critical",
  references: ["NSA Kubernetes Hardening Guide: network separation"],
  remediation: "Add a NetworkDefaultActionConfig with ingress: block, and name private networks in the rules.",
  judge: (stack) => {
    const clients = environmentFacts(stack)?.apiClientBlocks ?? [];
    return judgeMachineConfigs(stack, { of: "any", check: (config) => check(config, clients) });
  },
});

function check(config: MachineConfig, clients: readonly Block[]): readonly Check[] {
  // A missing NetworkDefaultActionConfig fails, because Talos accepts all ingress by default.
  const { field, value } = within(config.document("NetworkDefaultActionConfig"), "ingress");
  return [
    must(String(value).toLowerCase() === "block", `${field} must be block`),
    ...config.all("NetworkRuleConfig").flatMap((rule) => checkRule(rule, config.role, clients)),
  ];
}

function checkRule(rule: Section, role: MachineConfig["role"], clients: readonly Block[]): readonly Check[] {
  const { field, value } = within(rule, "portSelector", "ports");
  const ranges = Array.isArray(value) ? (value as readonly Value[]).map(portRange) : [];
  const ports = ranges.filter((range) => range !== undefined);
  if (ports.length === 0 || ports.length < ranges.length) return [must(false, `${field} must be ports or port ranges`)];
  const protocol = String(within(rule, "portSelector", "protocol").value ?? "tcp").toLowerCase();
  const opened = ports.map(([low, high]) => `${low === high ? low : `${low}-${high}`}/${protocol}`).join(", ");
  const hasEtcd = protocol === "tcp" && ports.some(([low, high]) => ETCD.some((port) => low <= port && port <= high));
  return [
    must(role !== "worker" || !hasEtcd, `${rule.field} must not open etcd's ports on a worker, which has no etcd`),
    ...items(within(rule, "ingress")).map((source) => {
      const subnet = within(source, "subnet");
      const block = parseBlock(subnet.value);
      if (block === undefined) return must(false, `${subnet.field} must be a network`);
      const isClient =
        opened === KUBERNETES_API && block.prefix > 0 && clients.some((client) => blockContains(client, block));
      const whom = block.prefix === 0 ? `every IPv${block.version} address` : `a public IPv${block.version} network`;
      // A source's `except` field is ignored, so the whole subnet must be private or belong to the API's listed
      // clients.
      return must(isPrivateBlock(block) || isClient, `${subnet.field} must not open ${opened} to ${whom}`);
    }),
  ];
}

/** Parses a port or a range such as "2379-2380". A part that is not a number is NaN, so the result is undefined. */
function portRange(value: Value): readonly [low: number, high: number] | undefined {
  const [low = Number.NaN, high = low, ...others] = String(value).split("-").map(decimal);
  return others.length === 0 && low >= 0 && low <= high && high <= 65_535 ? [low, high] : undefined;
}
