/** What the policies say about a namespace's `podSecurity`, `groups` and quota. */
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import type { NamespaceOptions } from "../../../model/kubernetes/namespace";
import { buildScraperAccessObjects } from "../../../model/kubernetes/scraper";
import type { PolicyDefinition } from "../../../policy/definition";
import {
  objectsPassAdmissionPolicy,
  workloadsOffControlPlanePolicy,
} from "../../../policy/kubernetes/admitted-objects";
import { accountAccessPolicy, clusterAdminsRequireMfaPolicy } from "../../../policy/kubernetes/cluster-administrators";
import { podSecurityLabelsSetPolicy } from "../../../policy/kubernetes/namespaces";
import { workloadsRestrictedPolicy } from "../../../policy/kubernetes/restricted-workloads";
import { noRbacEscalationPolicy } from "../../../policy/kubernetes/role-escalation";
import {
  createAdmissionResources,
  createNamespaceResources,
  toKubernetesResources,
} from "../../support/policy/admission-fixture";
import { createEnvironmentResource, type FixtureProperties, getPolicyReport } from "../../support/policy/fixture";
import {
  createContainerSpec,
  createDeploymentResource,
  createNamespaceResource,
  createObjectResource,
  RESTRICTED_NAMESPACE_LABELS,
} from "../../support/policy/kubernetes-fixture";

const ADMISSION = createAdmissionResources();
const BASELINE = { podSecurity: "baseline" } as const;

function find(
  policy: PolicyDefinition,
  options: Omit<NamespaceOptions, "name">,
  ...added: readonly UntypedStateResource[]
) {
  const namespace = createNamespaceResources({ name: "apps", ...options });
  return getPolicyReport(policy, createEnvironmentResource(), ...ADMISSION, ...namespace, ...added).findings;
}

const runAsRoot = (spec: FixtureProperties = {}, securityContext: FixtureProperties = {}) =>
  createDeploymentResource({
    securityContext: { runAsUser: 0 },
    containers: [createContainerSpec({ securityContext })],
    ...spec,
  });

describe("a baseline namespace", () => {
  test.each([workloadsRestrictedPolicy, objectsPassAdmissionPolicy, podSecurityLabelsSetPolicy])(
    "runs a root image under $name",
    (policy) => {
      expect(find(policy, BASELINE, runAsRoot({}, { capabilities: { add: ["CHOWN"] } }))).toEqual([]);
    },
  );

  test("relaxes no other namespace, and needs more than the label", () => {
    const other = createNamespaceResources({ name: "other", ...BASELINE });
    expect(find(workloadsRestrictedPolicy, {}, ...other, runAsRoot())).not.toEqual([]);
    const labels = { ...RESTRICTED_NAMESPACE_LABELS, "pod-security.kubernetes.io/enforce": "baseline" };
    const own = createNamespaceResource("apps", { labels });
    expect(getPolicyReport(workloadsRestrictedPolicy, own, runAsRoot()).findings).not.toEqual([]);
  });

  test.each<[UntypedStateResource, RegExp]>([
    [runAsRoot({ hostNetwork: true }), /hostNetwork/],
    [runAsRoot({}, { privileged: true }), /privileged/],
    [runAsRoot({}, { capabilities: { add: ["NET_RAW"] } }), /capabilities.add must have/],
    [runAsRoot({}, { seccompProfile: { type: "Unconfined" } }), /seccompProfile/],
  ])("gives workload %# no access to the node", (workload, message) => {
    for (const policy of [workloadsRestrictedPolicy, objectsPassAdmissionPolicy])
      expect(find(policy, BASELINE, workload)).toEqual([expect.stringMatching(message)]);
  });

  test.each<FixtureProperties>([
    { awsElasticBlockStore: { volumeID: "vol-0123456789abcdef0" } },
    { nfs: { server: "files.example.com", path: "/" } },
  ])("rejects the volume %j, which a privileged one admits", (source) => {
    const workload = runAsRoot({ volumes: [{ name: "data", ...source }] });
    expect(find(objectsPassAdmissionPolicy, BASELINE, workload)).toEqual([
      expect.stringMatching(/baseline-pods-use-restricted-volumes: each volume must be one of/),
    ]);
    expect(find(objectsPassAdmissionPolicy, { podSecurity: "privileged" }, workload)).toEqual([]);
  });

  test("admits ordinary volumes", () => {
    const volumes = [
      { name: "a" },
      { name: "b", emptyDir: {} },
      { name: "c", persistentVolumeClaim: { claimName: "c" } },
    ];
    expect(find(objectsPassAdmissionPolicy, BASELINE, runAsRoot({ volumes }))).toEqual([]);
  });

  test("rejects a CI job's nodeName, without offering nodeAgents", () => {
    expect(find(workloadsOffControlPlanePolicy, BASELINE, runAsRoot({ nodeName: "worker" }))).toEqual([
      expect.stringMatching(/must not set nodeName; .*ACTIONS_RUNNER_USE_KUBE_SCHEDULER=true$/),
    ]);
  });
});

describe("a namespace's groups", () => {
  const groups = { view: ["support"], edit: ["shop-team"] };

  test.each(["restricted", "baseline"] as const)("lead to no more rights if it is %s", (podSecurity) => {
    for (const policy of [clusterAdminsRequireMfaPolicy, noRbacEscalationPolicy])
      expect(find(policy, { groups, podSecurity })).toEqual([]);
  });

  test("must not edit a privileged one", () => {
    expect(find(clusterAdminsRequireMfaPolicy, { groups, podSecurity: "privileged" })).toEqual([
      expect.stringMatching(/must not have edit: the role lets its holder become cluster-admin/),
    ]);
  });

  describe("beside a powerful service account", () => {
    const RBAC = "rbac.authorization.k8s.io/v1";
    const account = (namespace: string) => ({ kind: "ServiceAccount", name: "operator", namespace });
    const bind = (role: string, subject: FixtureProperties, kind = "ClusterRoleBinding") =>
      createObjectResource(RBAC, kind, "operator", {
        roleRef: { kind: "ClusterRole", name: role },
        subjects: [subject],
      });
    const createRole = (resource: string) =>
      createObjectResource(RBAC, "ClusterRole", "own", {
        rules: [{ apiGroups: [""], resources: [resource], verbs: ["get"] }],
      });
    const createScraper = (namespace: string) =>
      toKubernetesResources(buildScraperAccessObjects({ namespace, serviceAccount: "prometheus" }, []));
    const nodeAgents = [{ namespace: "apps", serviceAccount: "agent" }];

    function findAboutEditors(
      added: readonly UntypedStateResource[],
      facts: FixtureProperties = {},
      given: NonNullable<NamespaceOptions["groups"]> = groups,
    ) {
      const resources = [
        createEnvironmentResource(facts),
        ...createNamespaceResources({ name: "apps", groups: given }),
      ];
      const { findings } = getPolicyReport(clusterAdminsRequireMfaPolicy, ...resources, ...added);
      return findings.filter((finding) => finding.includes("must not be bound to the role edit, which lets it act as"));
    }

    test.each<[string, (namespace: string) => readonly UntypedStateResource[]]>([
      ["applications.scraper", createScraper],
      ["whose binding allows", (namespace) => [bind("cluster-admin", account(namespace))]],
      [
        "whose binding allows",
        (namespace) => [bind("edit", { kind: "User", name: `system:serviceaccount:${namespace}:a` })],
      ],
      ["whose role allows", (namespace) => [createRole("nodes/proxy"), bind("own", account(namespace))]],
      ["whose role allows", (namespace) => [createRole("secrets"), bind("own", account(namespace))]],
    ])("must not edit its namespace, but may edit another: %s (%#)", (reason, create) => {
      expect(findAboutEditors(create("apps"))).toEqual([expect.stringContaining(reason)]);
      expect(findAboutEditors(create("other"))).toEqual([]);
    });

    test("may only view a node agent's namespace, unless they are administrators", () => {
      expect(findAboutEditors([], { nodeAgents })).toEqual([expect.stringContaining("applications.nodeAgents")]);
      expect(findAboutEditors([], { nodeAgents }, { view: ["support"] })).toEqual([]);
      expect(findAboutEditors([], { nodeAgents, administratorGroups: ["sso:shop-team"] })).toEqual([]);
    });

    test("may edit if the role is only dangerous in another account's binding", () => {
      const added = [createRole("secrets"), bind("own", account("other")), bind("own", account("apps"), "RoleBinding")];
      expect(findAboutEditors(added)).toEqual([]);
    });

    test("don't change the result for a program's own binding of edit", () => {
      const own = bind("edit", { kind: "Group", name: "sso:shop-team" }, "RoleBinding");
      expect(findAboutEditors([own], { nodeAgents }, {})).toEqual([]);
    });

    describe("and other bindings", () => {
      const team = { kind: "Group", name: "sso:shop-team" };
      const AGENT = "which lets it act as a service account with access to nodes (applications.nodeAgents)";
      const grant = (role: string, subject: FixtureProperties = team) => bind(role, subject, "RoleBinding");
      const allow = (group: string, resource: string, verb: string, labels: FixtureProperties = {}) =>
        createObjectResource(
          RBAC,
          "ClusterRole",
          "own",
          { rules: [{ apiGroups: [group], resources: [resource], verbs: [verb] }] },
          { labels },
        );
      const findBesideAgent = (...added: readonly UntypedStateResource[]) =>
        getPolicyReport(accountAccessPolicy, createEnvironmentResource({ nodeAgents }), ...added).findings;

      test.each<[string, readonly UntypedStateResource[]]>([
        ["edit", [grant("edit")]],
        ["edit", [grant("edit", { kind: "ServiceAccount", name: "flux" })]],
        ["admin", [grant("admin", { kind: "User", name: "sso:alice" })]],
        ["own", [allow("apps", "deployments", "patch"), grant("own")]],
        ["own", [allow("batch", "jobs", "create"), grant("own", account("other"))]],
        ["own", [allow("", "*/exec", "*"), grant("own")]],
        ["own", [allow("", "serviceaccounts/token", "create"), grant("own")]],
        [
          "view",
          [allow("", "pods", "create", { "rbac.authorization.k8s.io/aggregate-to-view": "true" }), grant("view")],
        ],
      ])("must not let anybody act as a node agent: %s (%#)", (role, added) => {
        expect(findBesideAgent(...added)).toEqual([
          `fail operator: subjects.0 must not be bound to the role ${role}, ${AGENT}`,
        ]);
        expect(getPolicyReport(accountAccessPolicy, createEnvironmentResource(), ...added).findings).toEqual([]);
      });

      test.each<[string, readonly UntypedStateResource[]]>([
        ["a viewer", [grant("view")]],
        ["scaling", [allow("apps", "deployments/scale", "patch"), grant("own")]],
        ["an administrator", [grant("edit", { kind: "Group", name: "palisade:administrators" })]],
        ["an account whose role is a finding", [allow("", "pods", "*"), grant("own", account("apps"))]],
        ["groups.edit, which the other policy reports", createNamespaceResources({ name: "apps", groups })],
      ])("have no finding for %s", (_, added) => {
        expect(findBesideAgent(...added)).toEqual([]);
      });

      test("are followed through an account of another namespace, but not by the policy for administrators", () => {
        const added = [grant("edit", account("ci")), ...createNamespaceResources({ name: "ci", groups })];
        expect(findBesideAgent(...added)).toEqual([
          expect.stringContaining(AGENT),
          expect.stringContaining("a service account in this namespace whose binding allows privilege escalation"),
        ]);
        expect(findAboutEditors(added, { nodeAgents }, {})).toEqual([]);
      });
    });
  });
});

describe("a namespace's quota", () => {
  test("rejects a memory limit of 0", () => {
    const containers = [createContainerSpec({ resources: { limits: { memory: "0" } } })];
    expect(find(objectsPassAdmissionPolicy, {}, createDeploymentResource({ containers }))).toEqual([
      expect.stringMatching(/LimitRange: .* at least 1Mi of memory/),
    ]);
  });

  test.each([
    ["services", "v1", "Service"],
    ["persistentVolumeClaims", "v1", "PersistentVolumeClaim"],
    ["routes", "gateway.networking.k8s.io/v1", "GRPCRoute"],
    ["networkPolicies", "networking.k8s.io/v1", "NetworkPolicy"],
  ])("counts %s", (key, apiVersion, kind) => {
    const object = createObjectResource(apiVersion, kind, "one", { spec: {} });
    expect(find(objectsPassAdmissionPolicy, { quota: { [key]: "0" } }, object)).toContainEqual(
      expect.stringMatching(/one: ResourceQuota: it needs 1 of count\/.*above the quota of 0/),
    );
  });
});
