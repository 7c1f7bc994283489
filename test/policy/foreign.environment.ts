/** Stacks that are not ours: what is wrong in them is found on its resource, and what is right passes. */

import { evaluatePoliciesOnState, type PulumiStateForPolicies } from "../../cli/evaluate/evaluator";
import { PLANTED_DEFECTS, STACK_WITH_PLANTED_DEFECTS } from "../../dev/bench/planted-defects";
import { getLogicalResourceName } from "../support/stack/recorded-environment";
import { INLINE_RULES } from "./foreign/inline-rules";
import { MANIFESTS } from "./foreign/manifests";

test.each(PLANTED_DEFECTS)("$item finds on $resource: $what", ({ item, resource }) => {
  const { findings } = evaluatePoliciesOnState(STACK_WITH_PLANTED_DEFECTS);
  const own = findings.filter((finding) => finding.id === item && getLogicalResourceName(finding) === resource);
  expect(own.map(({ outcome }) => outcome)).toContain("fail");
});

/** Items by what becomes of them, as "INF-03 resource"; of a pass the item alone. */
function outcomes(state: PulumiStateForPolicies) {
  const { rules, findings } = evaluatePoliciesOnState(state);
  const told = (outcome: string) =>
    [
      ...new Set(
        findings.filter((one) => one.outcome === outcome).map((one) => `${one.id} ${getLogicalResourceName(one)}`),
      ),
    ].sort();
  const open = new Set(findings.map(({ id }) => id));
  const passed = rules.filter(({ id, outcome }) => outcome === "pass" && !open.has(id)).map(({ id }) => id);
  return { failed: told("fail"), undecided: told("inconclusive"), passed: [...new Set(passed)].sort().join(" ") };
}

test("instances with public addresses, inline rules, and a range with more ports than intended", () => {
  expect(outcomes(INLINE_RULES)).toEqual({
    failed: [
      "CMP-03 igw",
      "CMP-03 master-1",
      "CMP-03 master-2",
      "CMP-03 masters",
      "CMP-03 net",
      "CMP-03 out",
      "CMP-03 public-a",
      "CMP-08 master-1",
      "CMP-08 master-2",
      "INF-01 master-1",
      "INF-01 master-2",
      "INF-03 master-1",
      "INF-03 master-2",
      "INF-03 masters",
      "INF-04 masters",
      "INF-06 masters",
      "INF-07 masters",
      "INF-10 masters",
      "INF-11 masters",
      "INF-12 net",
      "INF-16 master-2",
      "INF-21 net",
      "INF-22 master-2",
      "MON-01 net",
      "MON-02 master-1",
      "MON-05 master-1",
      "MON-07 master-1",
      "MON-08 master-1",
    ],
    undecided: ["INF-17 master-1", "INF-17 master-2"],
    passed:
      "ACC-01 ACC-02 ACC-03 ACC-11 CMP-06 CRT-01 CRT-02 CRT-03 CRT-06 CRT-07 CRT-09 CRT-10 INF-02 INF-05 INF-08 INF-09 INF-15 INF-19 K8S-01 K8S-02 K8S-03 K8S-04 K8S-05 K8S-06 K8S-07 K8S-08 K8S-15 K8S-16 K8S-17 K8S-18 K8S-20",
  });
});

test("only applications: policies about AWS and Talos have nothing to evaluate", () => {
  expect(outcomes(MANIFESTS)).toEqual({
    failed: [
      "ACC-09 cluster/agent",
      "K8S-10 orders/agent",
      "K8S-11 orders/agent",
      "K8S-12 cluster/orders",
      "K8S-12 orders/agent",
      "K8S-25 orders/agent",
    ],
    undecided: [],
    passed: "ACC-10 CRT-01 CRT-02 INF-20 K8S-09 K8S-13 K8S-14 K8S-15 K8S-23",
  });
});
