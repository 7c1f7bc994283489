import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import { namespacesDenyByDefaultPolicy } from "../../../policy/kubernetes/kubernetes-traffic";
import {
  createEnvironmentResource,
  createResource,
  createState,
  type FixtureProperties,
  getPolicyReport,
  PASSED_REPORT,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import {
  createDenyAllResource,
  createNamespaceResource,
  createObjectResource,
} from "../../support/policy/kubernetes-fixture";
import { describeObjectPolicy, findings, hidden } from "../kubernetes-cases";

describeObjectPolicy(namespacesDenyByDefaultPolicy, {
  clean: [createNamespaceResource("apps"), createDenyAllResource("apps")],
});

const apps = createNamespaceResource("apps");
const policy = (spec: FixtureProperties, of = "apps", name = "policy") =>
  createObjectResource("networking.k8s.io/v1", "NetworkPolicy", name, { spec }, { namespace: of });
const cilium = (spec: FixtureProperties, kind = "CiliumNetworkPolicy", fields: FixtureProperties = { spec }) =>
  createObjectResource(
    "cilium.io/v2",
    kind,
    "policy",
    fields,
    kind === "CiliumNetworkPolicy" ? { namespace: "apps" } : {},
  );
const open = (direction: string) => `has no default deny of its own for ${direction}`;
const everything = (field: string) => `${field} must not allow everything: it cancels what other policies deny`;

describe("namespace-isolation", () => {
  test.each<[string, readonly ReturnType<typeof policy>[], readonly string[]]>([
    ["no policy", [], ["ingress", "egress"]],
    ["a policy of another namespace", [createDenyAllResource("other")], ["ingress", "egress"]],
    [
      "a policy of some pods",
      [policy({ podSelector: { matchLabels: { a: "b" } }, policyTypes: ["Ingress", "Egress"] })],
      ["ingress", "egress"],
    ],
    ["a policy that names no direction", [policy({ podSelector: {} })], ["egress"]],
    ["one direction", [policy({ podSelector: {}, policyTypes: ["Egress"] })], ["ingress"]],
  ])("rejects a namespace with %s", (_, policies, directions) => {
    expect(getPolicyReport(namespacesDenyByDefaultPolicy, apps, ...policies)).toEqual(
      findings("apps", directions.map(open)),
    );
  });

  test("accepts two policies together, and additional named flows", () => {
    const named = { podSelector: {}, ingress: [{ from: [{ podSelector: {} }] }], egress: [{ ports: [{ port: 53 }] }] };
    expect(getPolicyReport(namespacesDenyByDefaultPolicy, apps, policy(named))).toEqual(PASSED_REPORT);
    expect(
      getPolicyReport(
        namespacesDenyByDefaultPolicy,
        apps,
        policy({ policyTypes: ["Ingress"] }),
        policy({ policyTypes: ["Egress"] }, "apps", "other"),
      ),
    ).toEqual(PASSED_REPORT);
  });

  test.each<[string, FixtureProperties, string]>([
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
      { egress: [{ to: [{ ipBlock: { cidr: "::/0" } }, UNKNOWN_STRING] }] },
      "spec.egress.0",
    ],
    ["everybody, with peers of the other direction", { ingress: [{ to: [{ podSelector: {} }] }] }, "spec.ingress.0"],
  ])("rejects an additional policy that allows %s", (_, rules, field) => {
    const some = policy({ podSelector: { matchLabels: { a: "b" } }, ...rules });
    expect(getPolicyReport(namespacesDenyByDefaultPolicy, apps, createDenyAllResource("apps"), some)).toEqual(
      findings("policy", [everything(field)]),
    );
  });

  describe("of Cilium", () => {
    const incoming = (...ingress: readonly FixtureProperties[]) =>
      getPolicyReport(namespacesDenyByDefaultPolicy, cilium({ endpointSelector: {}, ingress, egress: [{}] }));

    test("rejects one that allows the whole cluster, also with all ports by number", () => {
      const rule = { fromEntities: ["cluster"] };
      const refused = findings("policy", [everything("spec.ingress.0")]);
      expect(incoming(rule)).toEqual(refused);
      expect(incoming({ ...rule, toPorts: [{ ports: [{ port: "443" }] }] })).toEqual(PASSED_REPORT);
    });

    test("accepts one that allows the internet and its own namespace", () => {
      expect(incoming({ fromEntities: ["world"] })).toEqual(PASSED_REPORT);
      expect(incoming({ fromEndpoints: [{}] })).toEqual(PASSED_REPORT);
    });

    const both = { ingress: [{}], egress: [{}] };
    const switchedOn = { endpointSelector: {}, enableDefaultDeny: { ingress: true, egress: true } };
    test.each<[string, ReturnType<typeof policy>]>([
      ["of the namespace", cilium({ endpointSelector: {}, ...both })],
      ["in parts", cilium({}, "CiliumNetworkPolicy", { specs: [{ endpointSelector: {}, ...both }] })],
      ["with its switch", cilium({ ...switchedOn, ...both })],
      ["of the whole cluster", cilium({ endpointSelector: {}, ...both }, "CiliumClusterwideNetworkPolicy")],
    ])("accepts a default deny %s", (_, given) => {
      expect(getPolicyReport(namespacesDenyByDefaultPolicy, apps, given)).toEqual(PASSED_REPORT);
    });

    test.each<[string, ReturnType<typeof policy>]>([
      [
        "is switched off",
        cilium({ endpointSelector: {}, ...both, enableDefaultDeny: { ingress: false, egress: false } }),
      ],
      ["is for some pods", cilium({ endpointSelector: { matchLabels: { a: "b" } }, ...both })],
      ["is for nodes", cilium({ nodeSelector: {}, ...both }, "CiliumClusterwideNetworkPolicy")],
    ])("doesn't accept one that %s", (_, given) => {
      expect(getPolicyReport(namespacesDenyByDefaultPolicy, apps, given)).toEqual(
        findings("apps", ["ingress", "egress"].map(open)),
      );
    });

    test.each<[string, ReturnType<typeof policy>, readonly string[]]>([
      ["no rules", cilium(switchedOn), ["ingress", "egress"]],
      ["empty lists of rules", cilium({ ...switchedOn, ingress: [], egress: [] }), ["ingress", "egress"]],
      ["a rule in one direction", cilium({ ...switchedOn, ingress: [{}] }), ["egress"]],
      [
        "another spec without rules",
        cilium({}, "CiliumNetworkPolicy", { specs: [{ ...switchedOn, ...both }, { endpointSelector: {} }] }),
        ["ingress", "egress"],
      ],
    ])("rejects a default deny with %s", (_, given, directions) => {
      const evaluate = (...more: readonly (typeof given)[]) =>
        evaluatePoliciesOnState(createState(createEnvironmentResource(), apps, given, ...more), [
          namespacesDenyByDefaultPolicy,
        ]).findings;
      expect(evaluate()).toMatchObject(
        directions.map((direction) => ({
          level: "mandatory",
          message: expect.stringContaining(`CiliumNetworkPolicy policy doesn't deny ${direction} by default`),
          remediation: expect.stringContaining(`Set ${direction} to [{}]`),
        })),
      );
      const unknown = createObjectResource("cilium.io/v2", "CiliumNetworkPolicy", "other", { spec: UNKNOWN_STRING });
      expect(evaluate(unknown).filter(({ urn }) => urn === apps.urn)).toMatchObject(
        directions.map(() => ({ level: "mandatory", outcome: "inconclusive" })),
      );
      expect(evaluate(createDenyAllResource("apps"))).toEqual([]);
    });

    test("fails a namespace without any default deny", () => {
      const state = createState(createEnvironmentResource(), apps);
      expect(evaluatePoliciesOnState(state, [namespacesDenyByDefaultPolicy]).passed).toBe(false);
    });

    test.each<[string, FixtureProperties]>([
      ["entities", { fromEntities: ["all"] }],
      ["entities in two", { fromEntities: ["world", "cluster"] }],
      ["addresses", { fromCIDR: ["0.0.0.0/0"] }],
      ["sets of addresses", { fromCIDRSet: [{ cidr: "::/0" }] }],
      ["pods of the cluster", { fromEndpoints: [{}] }],
    ])("rejects one that allows all %s", (_, rule) => {
      const given = cilium({ endpointSelector: {}, ingress: [rule], egress: [{}] }, "CiliumClusterwideNetworkPolicy");
      expect(getPolicyReport(namespacesDenyByDefaultPolicy, apps, given)).toEqual(
        findings("policy", [everything("spec.ingress.0")]),
      );
      const ports = cilium(
        { endpointSelector: {}, ingress: [{ ...rule, toPorts: [{}] }], egress: [{}] },
        "CiliumClusterwideNetworkPolicy",
      );
      expect(getPolicyReport(namespacesDenyByDefaultPolicy, apps, ports)).toEqual(PASSED_REPORT);
    });
  });

  test("finds a policy's namespace through the engine's references, and cannot evaluate unknown values", () => {
    const made = createNamespaceResource("apps", { name: UNKNOWN_STRING }, { id: null });
    const of = createObjectResource(
      "networking.k8s.io/v1",
      "NetworkPolicy",
      "policy",
      { spec: { policyTypes: ["Ingress", "Egress"] } },
      { namespace: UNKNOWN_STRING },
      { refersTo: { metadata: [made] } },
    );
    expect(getPolicyReport(namespacesDenyByDefaultPolicy, made, of)).toEqual(PASSED_REPORT);
    const unknown = (direction: string) => `it is not known whether a network policy denies ${direction} by default`;
    expect(getPolicyReport(namespacesDenyByDefaultPolicy, apps, policy({ policyTypes: UNKNOWN_STRING }))).toEqual(
      hidden("apps", ["ingress", "egress"].map(unknown)),
    );
    expect(
      getPolicyReport(
        namespacesDenyByDefaultPolicy,
        apps,
        createDenyAllResource("apps"),
        policy({ ingress: [{ from: UNKNOWN_STRING }] }),
      ),
    ).toEqual(hidden("policy", ["spec.ingress.0 is not known"]));
  });

  test("accepts the internet except for some networks", () => {
    const to = [{ ipBlock: { cidr: "0.0.0.0/0", except: ["10.0.0.0/8"] } }];
    expect(
      getPolicyReport(namespacesDenyByDefaultPolicy, apps, createDenyAllResource("apps"), policy({ egress: [{ to }] })),
    ).toEqual(PASSED_REPORT);
  });

  test("cannot evaluate an unknown peer, but doesn't need the values of labels", () => {
    const from = (peer: unknown) =>
      getPolicyReport(
        namespacesDenyByDefaultPolicy,
        apps,
        createDenyAllResource("apps"),
        policy({ ingress: [{ from: [peer] }] }),
      );
    const unknown = hidden("policy", ["spec.ingress.0 is not known"]);
    expect(from(UNKNOWN_STRING)).toEqual(unknown);
    expect(from({ ipBlock: { cidr: UNKNOWN_STRING } })).toEqual(unknown);
    expect(from({ podSelector: { matchLabels: { app: UNKNOWN_STRING } } })).toEqual(PASSED_REPORT);
  });

  test("ignores a patch of a policy", () => {
    const patch = createResource("kubernetes:networking.k8s.io/v1:NetworkPolicyPatch", "patch", {
      metadata: { name: "deny", namespace: "apps" },
      spec: { policyTypes: ["Ingress", "Egress"] },
    });
    expect(getPolicyReport(namespacesDenyByDefaultPolicy, apps, patch).outcome).toBe("fail");
  });

  test("ignores a patch of a namespace", () => {
    const patch = createResource("kubernetes:core/v1:NamespacePatch", "patch", { metadata: { name: "apps" } });
    expect(getPolicyReport(namespacesDenyByDefaultPolicy, patch).outcome).toBe("not-applicable");
  });
});
