/** What the suppression of a load balancer in `network.loadBalancers` covers. */
import type { StackEvaluation } from "../../../cli/evaluate/evaluation";
import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import { renderProposedSuppressions } from "../../../cli/lib/render/proposed-suppressions";
import { noPublicResourcesPolicy } from "../../../policy/exposure/public-access";
import { parseSuppressions } from "../../../policy/suppressions";
import { createEnvironmentResource, createResource, createState, toResourceId } from "../../support/policy/fixture";

const POLICIES = [noPublicResourcesPolicy];
const [OFFICE, INTERNET] = ["203.0.113.7/32", "0.0.0.0/0"];

function evaluate(cidr: string, entry = "  []"): StackEvaluation {
  const state = createState(
    createEnvironmentResource(),
    createResource("aws:ec2/securityGroup:SecurityGroup", "entry", {
      tags: { "palisade:role": "load-balancer:shop" },
      ingress: [{ protocol: "tcp", fromPort: 443, toPort: 443, cidrBlocks: [cidr] }],
    }),
    createResource("aws:lb/loadBalancer:LoadBalancer", "shop", {
      internal: false,
      securityGroups: [toResourceId("entry")],
    }),
  );
  return evaluatePoliciesOnState(state, POLICIES, parseSuppressions(`suppressions:\n${entry}`, POLICIES, "9999-01-01"));
}

function accept(cidr: string): string {
  const [, entry = ""] = renderProposedSuppressions(evaluate(cidr)).join().split("\n\n");
  return entry
    .replace('reason: ""', "reason: serves the shop to its customers")
    .replace('owner: ""', "owner: platform");
}

test("the entry for one address keeps its released ID, and accepts another address", () => {
  expect(accept(OFFICE)).toContain("230d7608846e1f4e");
  expect(evaluate("198.51.100.0/24", accept(OFFICE)).passed).toBe(true);
});

test.each([OFFICE, "198.51.0.0/16"])("the entry for %s doesn't cover the internet", (cidr) => {
  expect(evaluate(INTERNET, accept(cidr)).passed).toBe(false);
});

test("the entry for the internet covers it", () => {
  expect(evaluate(INTERNET, accept(INTERNET)).passed).toBe(true);
});
