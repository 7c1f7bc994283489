/** The hops inside the cluster. test/repo/examples/shop.slow.environment.ts has those of the VPC. */
import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import type { Allowed } from "../../../config/schema/allow";
import { buildNamespaceObjects } from "../../../model/kubernetes/namespace";
import { namespaceAllowRulesNotBlockedPolicy } from "../../../policy/kubernetes/blocked-traffic";
import {
  createResource,
  createState,
  type FixtureProperties,
  getPolicyReport,
  PASSED_REPORT,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import { createObjectResource, toPulumiType } from "../../support/policy/kubernetes-fixture";
import { findings } from "../kubernetes-cases";

function createNamespace(name: string, entry?: Allowed): readonly UntypedStateResource[] {
  return buildNamespaceObjects({ name, allow: entry && { one: entry } }, {}).map((one) =>
    createResource(toPulumiType(one.apiVersion, one.kind), `${name}-${one.metadata.name}`, one),
  );
}

const ports = [8080];
const shop = createNamespace("shop", { from: { app: "web" }, to: { namespace: "stock", app: "api" }, ports });
const stock = createNamespace("stock", { from: { namespace: "shop" }, ports });
const TO_STOCK = "8080/tcp to the namespace stock is blocked by the";
const NO_COUNTERPART = findings("shop-allow-one", [`${TO_STOCK} default deny of stock`]);

test("passes where both namespaces agree, or the other one is not in the stack", () => {
  expect(getPolicyReport(namespaceAllowRulesNotBlockedPolicy, ...shop, ...stock)).toEqual(PASSED_REPORT);
  expect(getPolicyReport(namespaceAllowRulesNotBlockedPolicy, ...shop)).toEqual(PASSED_REPORT);
});

test.each([
  ["stock", shop, '{ from: { namespace: "shop", podLabels: {} }, ports: [8080] }'],
  ["shop", stock, '{ to: { namespace: "stock", podLabels: {} }, ports: [8080] }'],
])("advises the entry that %s lacks", (name, other, entry) => {
  const state = createState(...other, ...createNamespace(name));
  const [finding] = evaluatePoliciesOnState(state, [namespaceAllowRulesNotBlockedPolicy]).findings;
  expect(finding?.remediation).toContain(`Add ${entry} to allow of the namespace ${name}`);
});

test("names the missing counterpart in both directions", () => {
  expect(getPolicyReport(namespaceAllowRulesNotBlockedPolicy, ...shop, ...createNamespace("stock"))).toEqual(
    NO_COUNTERPART,
  );
  expect(getPolicyReport(namespaceAllowRulesNotBlockedPolicy, ...stock, ...createNamespace("shop"))).toEqual(
    findings("stock-allow-one", ["8080/tcp from the namespace shop is blocked by the default deny of shop"]),
  );
});

const fromShop = { namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "shop" } } };
const admit = (rule: FixtureProperties, podSelector: FixtureProperties = {}): UntypedStateResource =>
  createObjectResource(
    "networking.k8s.io/v1",
    "NetworkPolicy",
    "own",
    { spec: { podSelector, ingress: [rule] } },
    { namespace: "stock" },
  );
const admitByCilium = (matchLabels: FixtureProperties): UntypedStateResource => {
  const spec = { endpointSelector: {}, ingress: [{ fromEndpoints: [{ matchLabels }] }] };
  return createObjectResource("cilium.io/v2", "CiliumNetworkPolicy", "own", { spec }, { namespace: "stock" });
};

test.each<readonly [string, UntypedStateResource, boolean]>([
  ["every port", admit({ from: [fromShop] }), true],
  ["a range of ports", admit({ ports: [{ port: 8000, endPort: 8100 }] }), true],
  ["a named port", admit({ ports: [{ port: "http" }] }), true],
  ["a namespace label", admit({ from: [{ namespaceSelector: { matchLabels: { team: "a" } } }] }), true],
  ["an unknown peer", admit({ from: UNKNOWN_STRING }), true],
  ["the namespace, for Cilium", admitByCilium({ "k8s:io.kubernetes.pod.namespace": "shop" }), true],
  ["its own pods, for Cilium", admitByCilium({ app: "web" }), false],
  ["its own pods", admit({ from: [{ podSelector: {} }] }), false],
  ["another port", admit({ from: [fromShop], ports: [{ port: 80 }] }), false],
  ["UDP", admit({ from: [fromShop], ports: [{ port: 8080, protocol: "UDP" }] }), false],
  ["other callers", admit({ from: [{ ...fromShop, podSelector: { matchLabels: { app: "job" } } }] }), false],
  ["other pods", admit({ from: [fromShop] }, { matchLabels: { app: "cache" } }), false],
])("a team's own policy that admits %s", (_, policy, passes) => {
  expect(getPolicyReport(namespaceAllowRulesNotBlockedPolicy, ...shop, ...createNamespace("stock"), policy)).toEqual(
    passes ? PASSED_REPORT : NO_COUNTERPART,
  );
});

const inNamespace = (name: string): FixtureProperties => ({ matchLabels: { "io.kubernetes.pod.namespace": name } });

test.each<readonly [FixtureProperties, string | undefined]>([
  [{ endpointSelector: {}, egressDeny: [{ toEndpoints: [inNamespace("stock")] }] }, "egressDeny"],
  [{ endpointSelector: inNamespace("shop"), egressDeny: [{ toPorts: [{ ports: [{ port: "8080" }] }] }] }, "egressDeny"],
  [{ endpointSelector: inNamespace("stock"), ingressDeny: [{ fromEntities: ["cluster"] }] }, "ingressDeny"],
  [{ endpointSelector: {}, egressDeny: [{ toEntities: ["world", "host"] }] }, undefined],
  [{ endpointSelector: { matchLabels: { quarantine: "yes" } }, egressDeny: [{ toEntities: ["all"] }] }, undefined],
])("the cluster-wide policy %j", (spec, rules) => {
  const denial = createObjectResource("cilium.io/v2", "CiliumClusterwideNetworkPolicy", "closed", { spec }, {});
  expect(getPolicyReport(namespaceAllowRulesNotBlockedPolicy, ...shop, denial)).toEqual(
    rules === undefined
      ? PASSED_REPORT
      : findings("shop-allow-one", [`${TO_STOCK} ${rules} rules of CiliumClusterwideNetworkPolicy closed`]),
  );
});
