import { allMachines } from "../model/machine/plan";
import type { Plan } from "../model/plan";
import type { PolicyFacts } from "../policy/stack/environment";

/** What the policy rules need to know about the plan. A stack policy never sees a component's arguments, but does see what it registers. */
export function policyFacts(plan: Plan): PolicyFacts {
  return {
    environment: plan.environment,
    vpcCidr: plan.network.vpcCidr,
    isolated: plan.network.mode === "isolated",
    adminCidrs: plan.facts.adminCidrs,
    apiAllowListCidrs: plan.facts.apiAllowListCidrs,
    disposable: plan.facts.disposable,
    imageSources: plan.facts.imageSources,
    deletionProtection: plan.facts.deletionProtection,
    talosVersion: plan.versions.talos,
    nodeImages: plan.facts.nodeImages,
    administratorGroups: plan.facts.administratorGroups,
    apiEndpoint: plan.machines.cluster.endpoint,
    portMatrix: {
      // Kept short, because every state of the stack contains it.
      flows: plan.flows.map(({ from, to, protocol, fromPort, toPort }) => [from, to, protocol, fromPort, toPort]),
      networks: plan.facts.networks,
      segments: plan.facts.segments,
    },
    backupCopy: plan.storage.secondAccount,
    trail: plan.audit.trail.mode,
    machineConfigNames: allMachines(plan.machines).map(({ name }) => name),
  };
}
