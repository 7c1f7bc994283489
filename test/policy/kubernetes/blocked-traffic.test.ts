/** The hops inside the cluster. test/repo/examples/shop.environment.ts has those of the VPC. */
import type { StateResource } from "../../../cli/evaluate/state-view";
import type { Allowed } from "../../../config/schema/allow";
import { namespaceObjects } from "../../../model/kubernetes/namespace";
import { blockedTraffic } from "../../../policy/kubernetes/blocked-traffic";
import { type Inputs, PASS, resource, told, UNKNOWN } from "../../support/policy/fixture";
import { object, typeOf } from "../../support/policy/kubernetes-fixture";
import { findings } from "../kubernetes-cases";

function createNamespace(name: string, entry?: Allowed): readonly StateResource[] {
  return namespaceObjects({ name, allow: entry && { one: entry } }, {}).map((one) =>
    resource(typeOf(one.apiVersion, one.kind), `${name}-${one.metadata.name}`, one),
  );
}

const ports = [8080];
const shop = createNamespace("shop", { from: { app: "web" }, to: { namespace: "stock", app: "api" }, ports });
const stock = createNamespace("stock", { from: { namespace: "shop" }, ports });
const TO_STOCK = "8080/tcp to the namespace stock is blocked by the";
const NO_COUNTERPART = findings("shop-allow-one", [
  `${TO_STOCK} default deny of stock: add { from: { namespace: "shop", podLabels: {} }, ports: [8080] } to its allow`,
]);

test("passes where both namespaces agree, or the other one is not in the stack", () => {
  expect(told(blockedTraffic, ...shop, ...stock)).toEqual(PASS);
  expect(told(blockedTraffic, ...shop)).toEqual(PASS);
});

test("names the missing counterpart in both directions", () => {
  expect(told(blockedTraffic, ...shop, ...createNamespace("stock"))).toEqual(NO_COUNTERPART);
  expect(told(blockedTraffic, ...stock, ...createNamespace("shop"))).toEqual(
    findings("stock-allow-one", [
      '8080/tcp from the namespace shop is blocked by the default deny of shop: add { to: { namespace: "stock", podLabels: {} }, ports: [8080] } to its allow',
    ]),
  );
});

const fromShop = { namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "shop" } } };
const admit = (rule: Inputs, podSelector: Inputs = {}): StateResource =>
  object(
    "networking.k8s.io/v1",
    "NetworkPolicy",
    "own",
    { spec: { podSelector, ingress: [rule] } },
    { namespace: "stock" },
  );
const admitByCilium = (matchLabels: Inputs): StateResource => {
  const spec = { endpointSelector: {}, ingress: [{ fromEndpoints: [{ matchLabels }] }] };
  return object("cilium.io/v2", "CiliumNetworkPolicy", "own", { spec }, { namespace: "stock" });
};

test.each<readonly [string, StateResource, boolean]>([
  ["every port", admit({ from: [fromShop] }), true],
  ["a range of ports", admit({ ports: [{ port: 8000, endPort: 8100 }] }), true],
  ["a named port", admit({ ports: [{ port: "http" }] }), true],
  ["a namespace label", admit({ from: [{ namespaceSelector: { matchLabels: { team: "a" } } }] }), true],
  ["an unknown peer", admit({ from: UNKNOWN }), true],
  ["the namespace, for Cilium", admitByCilium({ "k8s:io.kubernetes.pod.namespace": "shop" }), true],
  ["its own pods, for Cilium", admitByCilium({ app: "web" }), false],
  ["its own pods", admit({ from: [{ podSelector: {} }] }), false],
  ["another port", admit({ from: [fromShop], ports: [{ port: 80 }] }), false],
  ["UDP", admit({ from: [fromShop], ports: [{ port: 8080, protocol: "UDP" }] }), false],
  ["other callers", admit({ from: [{ ...fromShop, podSelector: { matchLabels: { app: "job" } } }] }), false],
  ["other pods", admit({ from: [fromShop] }, { matchLabels: { app: "cache" } }), false],
])("a team's own policy that admits %s", (_, policy, passes) => {
  expect(told(blockedTraffic, ...shop, ...createNamespace("stock"), policy)).toEqual(passes ? PASS : NO_COUNTERPART);
});

const inNamespace = (name: string): Inputs => ({ matchLabels: { "io.kubernetes.pod.namespace": name } });

test.each<readonly [Inputs, string | undefined]>([
  [{ endpointSelector: {}, egressDeny: [{ toEndpoints: [inNamespace("stock")] }] }, "egressDeny"],
  [{ endpointSelector: inNamespace("shop"), egressDeny: [{ toPorts: [{ ports: [{ port: "8080" }] }] }] }, "egressDeny"],
  [{ endpointSelector: inNamespace("stock"), ingressDeny: [{ fromEntities: ["cluster"] }] }, "ingressDeny"],
  [{ endpointSelector: {}, egressDeny: [{ toEntities: ["world", "host"] }] }, undefined],
  [{ endpointSelector: { matchLabels: { quarantine: "yes" } }, egressDeny: [{ toEntities: ["all"] }] }, undefined],
])("the cluster-wide policy %j", (spec, rules) => {
  const denial = object("cilium.io/v2", "CiliumClusterwideNetworkPolicy", "closed", { spec }, {});
  expect(told(blockedTraffic, ...shop, denial)).toEqual(
    rules === undefined
      ? PASS
      : findings("shop-allow-one", [`${TO_STOCK} ${rules} rules of CiliumClusterwideNetworkPolicy closed`]),
  );
});
