/** Checks the firewall that protects a control plane node while it is in Talos' maintenance mode. */
import { items, type MachineConfig, within } from "../machine-config/machine-config";
import { carriersOf } from "../machine-config/machine-config-judgement";
import { cidrOf } from "../reachability/network";
import { type Check, judged, must, stackRule } from "../rule";
import { FUNCTION, SUBNET, VPC } from "../stack/aws-types";
import { policyFactsOf } from "../stack/environment";
import { type StackView, tagOf } from "../stack/stack";
import { blockContains, blocksIn, parseBlock } from "./block";
import { interfacesOf } from "./interfaces";
import { roleOf } from "./security-group-rules";

/**
 * Requires that only the provisioning subnets can reach a control plane node in maintenance mode. Such a node accepts a
 * configuration from any client, which then controls the console output that the reconcile function trusts. Security
 * groups can't tell it from a configured node, so the firewall in its user data has to protect it.
 */
export const maintenanceMode = stackRule({
  id: "INF-03",
  name: "maintenance-mode-must-admit-only-provisioning",
  since: "0.2.0",
  statement: "Only the provisioning function reaches a control plane node in maintenance mode",
  severity: "critical",
  references: ["NSA Kubernetes Hardening Guide: network separation"],
  remediation:
    "Admit only the provisioning subnets in the user data, and put nothing but the reconcile function there. If a subnet of your own is in their block, move them with network.provisioningCidr.",
  judge: (stack) => {
    const nodes = new Map(
      stack.resources.filter((one) => roleOf(one) === "control-plane").map((one) => [one.urn, one]),
    );
    return carriersOf(stack)
      .filter(({ urn }) => nodes.has(urn))
      .flatMap(({ urn, configs }) => {
        // User data that is missing, unreadable or open by default is left to `host-firewall-must-block-by-default`.
        const boot = configs.flatMap((one) => ("config" in one && one.config.role === undefined ? one.config : []));
        const isKept = nodes.get(urn)?.ignoreChanges?.includes("userDataBase64") === true;
        return boot.flatMap((config) => judged(urn, checkSources(stack, config, isKept)));
      });
  },
});

/**
 * Checks that each source in a node's boot firewall covers only subnets that the provisioning Lambda function has to
 * itself.
 *
 * An instance that must not be replaced (`keepsOldUserData`) may keep the user data of an earlier release, which admits
 * the entire management tier. That is accepted, because rejecting it would block every update of its stack.
 */
function checkSources(stack: StackView, config: MachineConfig, isKept: boolean): readonly Check[] {
  const shared = new Set(
    interfacesOf(stack)
      .filter(({ resources }) => !resources.some((one) => one.type === FUNCTION && roleOf(one) === "provisioning"))
      .flatMap(({ subnets }) => subnets.resources),
  );
  // In an existing VPC only the declared provisioning subnets are allowed, because the rest has hosts that the stack
  // doesn't show.
  const declared = policyFactsOf(stack).existingVpc?.provisioningCidrs;
  const own = declared === undefined ? stack.ofType(VPC).flatMap(cidrOf) : (blocksIn(declared) ?? []);
  const foreign = stack
    .ofType(SUBNET)
    .filter((subnet) => !isKept || tagOf(subnet, "palisade:segment") !== "management")
    .filter((subnet) => shared.has(subnet) || roleOf(subnet) !== "provisioning")
    .flatMap(cidrOf);
  return config
    .all("NetworkRuleConfig")
    .flatMap((rule) => items(within(rule, "ingress")))
    .map((source) => {
      const { field, value } = within(source, "subnet");
      const block = parseBlock(value);
      const isOnlyProvisioning =
        block !== undefined &&
        own.some((outer) => blockContains(outer, block)) &&
        !foreign.some((other) => blockContains(block, other) || blockContains(other, block));
      return must(isOnlyProvisioning, `${field} must admit only subnets that the provisioning function has to itself`);
    });
}
