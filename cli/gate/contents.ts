/** Describes a stack's network, machine configurations and cost, so that a later report can be compared with this one. */
import { AWS_PROVIDER } from "../../policy/stack/aws-types";
import { StackView } from "../../policy/stack/stack";
import { costOf, type PricedResource } from "../cost/cost";
import type { State } from "../judge";
import { type ReachableFlow, reachableFlows } from "../reach/flows";
import { outputsView } from "../state-view";
import { collectLifecycles } from "./lifecycle";
import { machineFields } from "./machine-fields";
import type { Contents } from "./report";

/** `secrets`: "throw-away" for a recorded program, whose secrets are new in each run. */
export function contentsOf(state: State, secrets: "kept" | "throw-away"): Contents {
  const { resources } = state.deployment;
  const stack = new StackView(resources.map((resource) => outputsView(resource)));
  const region = String(stack.ofType(AWS_PROVIDER)[0]?.props["region"]);
  return {
    flows: reachableFlows(stack).map(flowText),
    machines: machineFields(state, secrets),
    lifecycles: collectLifecycles(resources),
    monthlyCost: Math.round(costOf(resources as readonly PricedResource[], region).monthly),
  };
}

/** "admin-network to control-plane: tcp 6443 by load balancer api, transit gateway for 10.200.10.0/24". */
function flowText({ from, to, protocol, ports, via, addresses, certain }: ReachableFlow): string {
  const what = [
    ports === "" ? protocol : `${protocol} ${ports}`,
    ...(via.length === 0 ? [] : [`by ${via.join(", ")}`]),
    ...(addresses.length === 0 ? [] : [`for ${addresses.join(", ")}`]),
  ];
  return `${from} to ${to}: ${what.join(" ")}${certain ? "" : ", perhaps"}`;
}
