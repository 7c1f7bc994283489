import { namespaceIsolation } from "../../../policy/kubernetes/kubernetes-traffic";
import { type Inputs, PASS, resource, told, UNKNOWN } from "../../support/policy/fixture";
import { denyAll, namespace, object } from "../../support/policy/kubernetes-fixture";
import { describeObjectRule, findings, hidden } from "../kubernetes-cases";

describeObjectRule(namespaceIsolation, { clean: [namespace("apps"), denyAll("apps")] });

const apps = namespace("apps");
const policy = (spec: Inputs, of = "apps", name = "policy") =>
  object("networking.k8s.io/v1", "NetworkPolicy", name, { spec }, { namespace: of });
const cilium = (spec: Inputs, kind = "CiliumNetworkPolicy", fields: Inputs = { spec }) =>
  object("cilium.io/v2", kind, "policy", fields, kind === "CiliumNetworkPolicy" ? { namespace: "apps" } : {});
const open = (direction: string) => `no network policy denies ${direction} by default for all of its pods`;
const everything = (field: string) => `${field} must not allow everything: it cancels what other policies deny`;

describe("namespace-isolation", () => {
  test.each<[string, readonly ReturnType<typeof policy>[], readonly string[]]>([
    ["no policy", [], ["ingress", "egress"]],
    ["a policy of another namespace", [denyAll("other")], ["ingress", "egress"]],
    [
      "a policy of some pods",
      [policy({ podSelector: { matchLabels: { a: "b" } }, policyTypes: ["Ingress", "Egress"] })],
      ["ingress", "egress"],
    ],
    ["a policy that names no direction", [policy({ podSelector: {} })], ["egress"]],
    ["one direction", [policy({ podSelector: {}, policyTypes: ["Egress"] })], ["ingress"]],
  ])("refuses a namespace with %s", (_, policies, directions) => {
    expect(told(namespaceIsolation, apps, ...policies)).toEqual(findings("apps", directions.map(open)));
  });

  test("accepts two policies together, and additional named flows", () => {
    const named = { podSelector: {}, ingress: [{ from: [{ podSelector: {} }] }], egress: [{ ports: [{ port: 53 }] }] };
    expect(told(namespaceIsolation, apps, policy(named))).toEqual(PASS);
    expect(
      told(
        namespaceIsolation,
        apps,
        policy({ policyTypes: ["Ingress"] }),
        policy({ policyTypes: ["Egress"] }, "apps", "other"),
      ),
    ).toEqual(PASS);
  });

  test.each<[string, Inputs, string]>([
    ["a rule without any limit", { ingress: [{}] }, "spec.ingress.0"],
    ["every address", { egress: [{ to: [{ ipBlock: { cidr: "0.0.0.0/0" } }] }] }, "spec.egress.0"],
    ["a half of all addresses", { egress: [{ to: [{ ipBlock: { cidr: "128.0.0.0/1" } }] }] }, "spec.egress.0"],
    [
      "every address but one",
      { egress: [{ to: [{ ipBlock: { cidr: "0.0.0.0/0", except: ["169.254.169.254/32"] } }] }] },
      "spec.egress.0",
    ],
    ["every pod of the cluster", { ingress: [{ from: [{ namespaceSelector: {} }] }] }, "spec.ingress.0"],
    [
      "every address and one that is not known",
      { egress: [{ to: [{ ipBlock: { cidr: "::/0" } }, UNKNOWN] }] },
      "spec.egress.0",
    ],
    ["everybody, with peers of the other direction", { ingress: [{ to: [{ podSelector: {} }] }] }, "spec.ingress.0"],
  ])("refuses an additional policy that allows %s", (_, rules, field) => {
    const some = policy({ podSelector: { matchLabels: { a: "b" } }, ...rules });
    expect(told(namespaceIsolation, apps, denyAll("apps"), some)).toEqual(findings("policy", [everything(field)]));
  });

  describe("of Cilium", () => {
    const incoming = (...ingress: readonly Inputs[]) =>
      told(namespaceIsolation, cilium({ endpointSelector: {}, ingress, egress: [{}] }));

    test("refuses one that allows the whole cluster, also with all ports by number", () => {
      const rule = { fromEntities: ["cluster"] };
      const refused = findings("policy", [everything("spec.ingress.0")]);
      expect(incoming(rule)).toEqual(refused);
      expect(incoming({ ...rule, toPorts: [{ ports: [{ port: "443" }] }] })).toEqual(PASS);
    });

    test("accepts one that allows the internet and its own namespace", () => {
      expect(incoming({ fromEntities: ["world"] })).toEqual(PASS);
      expect(incoming({ fromEndpoints: [{}] })).toEqual(PASS);
    });

    const both = { ingress: [{}], egress: [{}] };
    test.each<[string, ReturnType<typeof policy>]>([
      ["of the namespace", cilium({ endpointSelector: {}, ...both })],
      ["in parts", cilium({}, "CiliumNetworkPolicy", { specs: [{ endpointSelector: {}, ...both }] })],
      ["by its switch", cilium({ endpointSelector: {}, enableDefaultDeny: { ingress: true, egress: true } })],
      ["of the whole cluster", cilium({ endpointSelector: {}, ...both }, "CiliumClusterwideNetworkPolicy")],
    ])("accepts a default deny %s", (_, given) => {
      expect(told(namespaceIsolation, apps, given)).toEqual(PASS);
    });

    test.each<[string, ReturnType<typeof policy>]>([
      [
        "is switched off",
        cilium({ endpointSelector: {}, ...both, enableDefaultDeny: { ingress: false, egress: false } }),
      ],
      ["is for some pods", cilium({ endpointSelector: { matchLabels: { a: "b" } }, ...both })],
      ["is for nodes", cilium({ nodeSelector: {}, ...both }, "CiliumClusterwideNetworkPolicy")],
    ])("doesn't accept one that %s", (_, given) => {
      expect(told(namespaceIsolation, apps, given)).toEqual(findings("apps", ["ingress", "egress"].map(open)));
    });

    test.each<[string, Inputs]>([
      ["entities", { fromEntities: ["all"] }],
      ["entities in two", { fromEntities: ["world", "cluster"] }],
      ["addresses", { fromCIDR: ["0.0.0.0/0"] }],
      ["sets of addresses", { fromCIDRSet: [{ cidr: "::/0" }] }],
      ["pods of the cluster", { fromEndpoints: [{}] }],
    ])("refuses one that allows all %s", (_, rule) => {
      const given = cilium({ endpointSelector: {}, ingress: [rule], egress: [{}] }, "CiliumClusterwideNetworkPolicy");
      expect(told(namespaceIsolation, apps, given)).toEqual(findings("policy", [everything("spec.ingress.0")]));
      const ports = cilium(
        { endpointSelector: {}, ingress: [{ ...rule, toPorts: [{}] }], egress: [{}] },
        "CiliumClusterwideNetworkPolicy",
      );
      expect(told(namespaceIsolation, apps, ports)).toEqual(PASS);
    });
  });

  test("finds a policy's namespace through the engine's references, and cannot judge unknown values", () => {
    const made = namespace("apps", { name: UNKNOWN }, { id: null });
    const of = object(
      "networking.k8s.io/v1",
      "NetworkPolicy",
      "policy",
      { spec: { policyTypes: ["Ingress", "Egress"] } },
      { namespace: UNKNOWN },
      { refersTo: { metadata: [made] } },
    );
    expect(told(namespaceIsolation, made, of)).toEqual(PASS);
    const unknown = (direction: string) => `it is not known whether a network policy denies ${direction} by default`;
    expect(told(namespaceIsolation, apps, policy({ policyTypes: UNKNOWN }))).toEqual(
      hidden("apps", ["ingress", "egress"].map(unknown)),
    );
    expect(told(namespaceIsolation, apps, denyAll("apps"), policy({ ingress: [{ from: UNKNOWN }] }))).toEqual(
      hidden("policy", ["spec.ingress.0 is not known"]),
    );
  });

  test("accepts the internet except for some networks", () => {
    const to = [{ ipBlock: { cidr: "0.0.0.0/0", except: ["10.0.0.0/8"] } }];
    expect(told(namespaceIsolation, apps, denyAll("apps"), policy({ egress: [{ to }] }))).toEqual(PASS);
  });

  test("cannot judge an unknown peer, but doesn't need the values of labels", () => {
    const from = (peer: unknown) =>
      told(namespaceIsolation, apps, denyAll("apps"), policy({ ingress: [{ from: [peer] }] }));
    const unknown = hidden("policy", ["spec.ingress.0 is not known"]);
    expect(from(UNKNOWN)).toEqual(unknown);
    expect(from({ ipBlock: { cidr: UNKNOWN } })).toEqual(unknown);
    expect(from({ podSelector: { matchLabels: { app: UNKNOWN } } })).toEqual(PASS);
  });

  test("ignores a patch of a policy", () => {
    const patch = resource("kubernetes:networking.k8s.io/v1:NetworkPolicyPatch", "patch", {
      metadata: { name: "deny", namespace: "apps" },
      spec: { policyTypes: ["Ingress", "Egress"] },
    });
    expect(told(namespaceIsolation, apps, patch).outcome).toBe("fail");
  });

  test("ignores a patch of a namespace", () => {
    const patch = resource("kubernetes:core/v1:NamespacePatch", "patch", { metadata: { name: "apps" } });
    expect(told(namespaceIsolation, patch).outcome).toBe("not-applicable");
  });
});
