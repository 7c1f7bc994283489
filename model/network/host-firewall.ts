/** Talos host firewall documents (NetworkDefaultActionConfig, NetworkRuleConfig) from the port matrix. They contain no secret. */
import type { StackConfig } from "../../config/schema/schema";
import { grouped } from "../grouped";
import { mergeCidrs } from "./cidr";
import type { NetworkPlan } from "./network";
import { peerCidrs, preservedClientFlows } from "./peers";
import { type Flow, POD_ROWS } from "./ports";

export interface NetworkDefaultActionConfig {
  readonly apiVersion: "v1alpha1";
  readonly kind: "NetworkDefaultActionConfig";
  readonly ingress: "block";
}

export interface NetworkRuleConfig {
  readonly apiVersion: "v1alpha1";
  readonly kind: "NetworkRuleConfig";
  readonly name: string;
  readonly portSelector: { readonly ports: readonly (number | string)[]; readonly protocol: "tcp" | "udp" };
  readonly ingress: readonly { readonly subnet: string }[];
}

export type HostFirewallDocument = NetworkDefaultActionConfig | NetworkRuleConfig;

export type HostFirewallPlan = Readonly<Record<"control-plane" | "worker", readonly HostFirewallDocument[]>>;

/**
 * One rule per service. Sources are address blocks, so a rule is only as precise as a segment. Even in block mode,
 * Talos allows loopback, replies, a little ICMP, and what pods send to addresses in the pod and service networks.
 * Cilium handles packets to node ports and host ports before these rules see them: security groups and network ACLs
 * close those.
 */
export function planHostFirewall(config: StackConfig, network: NetworkPlan, flows: readonly Flow[]): HostFirewallPlan {
  return project(config, network, [...flows, ...preservedClientFlows(flows)]);
}

/**
 * The firewall that a control plane boots with, before it has a machine configuration: it only opens the Talos API to
 * the reconcile function. It's user data, and changing that replaces the instance. So it contains no network that
 * someone may want to add on a working day.
 */
export function planBootFirewall(
  config: StackConfig,
  network: NetworkPlan,
  flows: readonly Flow[],
): readonly HostFirewallDocument[] {
  const boot = flows.filter(({ service, from }) => service === "talos-api" && from === "management-function");
  const ingress = network.provisioning.cidrs.map((subnet) => ({ subnet }));
  return project(config, network, boot)["control-plane"].map((document) =>
    document.kind === "NetworkRuleConfig" ? { ...document, ingress } : document,
  );
}

function project(config: StackConfig, network: NetworkPlan, flows: readonly Flow[]): HostFirewallPlan {
  return { "control-plane": documents("control-plane"), worker: documents("worker") };

  function documents(role: keyof HostFirewallPlan): readonly HostFirewallDocument[] {
    const services = grouped(
      flows.filter(({ to }) => to === role),
      ({ service }) => service,
    );
    const rules = [...services].map(([service, incoming]) => ruleOf(role, service, incoming));
    return [{ apiVersion: "v1alpha1", kind: "NetworkDefaultActionConfig", ingress: "block" }, ...rules];
  }

  function ruleOf(role: string, service: string, incoming: readonly Flow[]): NetworkRuleConfig {
    const pods = POD_ROWS.some((row) => row.to === role && row.service === service) ? [config.network.podCidr] : [];
    const ports = new Set(
      incoming.map(({ fromPort, toPort }) => (fromPort === toPort ? fromPort : `${fromPort}-${toPort}`)),
    );
    const protocols = new Set(incoming.map(({ protocol }) => protocol));
    const [protocol] = protocols;
    if (protocol === undefined || protocols.size > 1 || ports.size > 1) {
      throw new Error(`service ${service} must have one protocol and one port range`);
    }
    // Talos refuses a rule with overlapping subnets.
    const subnets = mergeCidrs([...incoming.flatMap(({ from }) => peerCidrs(config, network, from)), ...pods]);
    return {
      apiVersion: "v1alpha1",
      kind: "NetworkRuleConfig",
      name: service,
      portSelector: { ports: [...ports], protocol },
      ingress: subnets.map((subnet) => ({ subnet })),
    };
  }
}
