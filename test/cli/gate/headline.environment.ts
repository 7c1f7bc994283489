/** The headline says that `up` will or may fail, whatever the source of the warning, and routine edits stay quiet. */
import { extractMachineConfigs } from "../../../cli/evaluate/program";
import { renderCombinedReport } from "../../../cli/review/combined-formats";
import { type Commit, openPullRequest, record } from "./pull-request";

const QUEUES = [{ actions: ["sqs:*"], resources: ["arn:aws:sqs:eu-central-1:444455556666:tickets-*"] }];
const BASE: Commit = {
  keys: {
    "account.deployPermissions": QUEUES,
    gitOps: { repositories: [{ namespace: "blog", url: "https://github.com/example/blog", tag: "v1.4.0" }] },
  },
  program: ({ cluster, palisade }) => void new palisade.ApplicationNamespace("shop", { cluster }),
};
const addToProgram = (more: NonNullable<Commit["program"]>): Commit => ({
  program: (program) => {
    BASE.program?.(program);
    more(program);
  },
});
const readHeadline = (comment: string): string | undefined => comment.split("\n")[0];

it("a queue whose name the deploy role doesn't cover passes, but every format says that up would fail", async () => {
  const change = addToProgram(({ aws, cluster }) => {
    for (const name of ["billing-jobs", "tickets-jobs"]) {
      new aws.sqs.Queue(name, { name, sqsManagedSseEnabled: true }, { provider: cluster.aws });
    }
  });
  const { judged, passed, shown, section } = await openPullRequest(change, BASE);
  expect([passed, readHeadline(shown)]).toEqual([true, "### Palisade: prod passed; up would fail"]);
  expect(section("Warnings").split("\n").slice(1)).toEqual([expect.stringContaining("for the name billing-jobs")]);
  expect(shown).not.toMatch(/no node/i);
  const outcomes = [{ stack: "prod", status: "evaluated", result: judged }] as const;
  const combined = { project: ".", commit: undefined, outcomes };
  expect(readHeadline(renderCombinedReport("markdown", combined))).toBe(readHeadline(shown));
  expect(renderCombinedReport("text", combined)).toMatch(/PASSED prod \(up would fail\).*prod passed; up would fail/s);
});

it("an unmet need that Pulumi waits for is in the headline", async () => {
  const change = addToProgram(({ cluster, k8s }) => {
    const spec = {
      storageClassName: "fast",
      accessModes: ["ReadWriteOnce"],
      resources: { requests: { storage: "1Gi" } },
    };
    new k8s.core.v1.PersistentVolumeClaim("data", { metadata: { namespace: "shop" }, spec }, cluster.kubernetes);
  });
  const { shown } = await openPullRequest(change, BASE);
  expect(readHeadline(shown)).toBe("### Palisade: prod passed with 1 unmet need; up may fail");
});

it("new permissions of the deploy role need bootstrap first", async () => {
  const keys = { "account.deployPermissions": [...QUEUES, { actions: ["sns:ListTopics"], resources: ["*"] }] };
  const { shown, section } = await openPullRequest({ keys }, BASE);
  expect(readHeadline(shown)).toBe("### Palisade: prod passed; up needs bootstrap first");
  expect(section("Warnings")).toContain("needs new IAM permissions");
});

it("routine edits get no worst case", async () => {
  const keys = {
    "workers.0.max": 15,
    "tags.team": "shop",
    "gitOps.repositories.0.tag": "v1.5.0",
    "logs.namespaces": [{ name: "shop" }],
    "talos.workerPatches": [{ machine: { sysctls: { "vm.max_map_count": "262144" } } }],
  };
  const { shown, section } = await openPullRequest({ keys }, BASE);
  expect(shown).not.toMatch(/cilium|undone|\*\*Data|up may fail|no data is|no port is/i);
  expect(section("Other")).toContain("aws-ebs-csi-driver (only its controller)");
  expect(section("Nodes")).toContain("changes machine.sysctls.vm.max\\_map\\_count; replaces the workers");
});

it("a team's launch template and secret are no machine configurations", async () => {
  const { state } = await record({
    program: ({ aws, cluster }) => {
      const options = { provider: cluster.aws };
      new aws.ec2.LaunchTemplate("plain", {}, options);
      new aws.ec2.LaunchTemplate("tagged", { tags: { "palisade:pool": "team" } }, options);
      new aws.secretsmanager.SecretVersion("team-machine-config-z", { secretId: "a", secretString: "b" }, options);
    },
  });
  expect(
    Object.keys(extractMachineConfigs(state))
      .filter((name) => !name.match(/^control-plane-[a-e]$/))
      .sort(),
  ).toEqual(["worker-general", "worker-ingress"]);
});

describe("an upgrade", () => {
  const useKubernetes = (version: string): Commit => ({
    keys: { "talos.version": "v1.14.1", "talos.image": { id: "ami-0123456789abcdef0" }, "kubernetes.version": version },
  });

  it.each([
    ["1.36.2", "1.36.8", ""],
    ["1.35.4", "1.36.8", "; up cannot be undone"],
    ["1.36.8", "1.37.4", "; up cannot be undone; up installs Kubernetes 1.37, which is untested"],
  ])("of Kubernetes from %s to %s has the headline 'passed%s'", async (from, to, remarks) => {
    const { shown } = await openPullRequest(useKubernetes(to), useKubernetes(from));
    expect(readHeadline(shown)).toBe(`### Palisade: prod passed${remarks}`);
    expect(shown.includes("removed APIs")).toBe(remarks !== "");
  });

  it("to an untested Talos says so", async () => {
    const keys = { "talos.version": "v1.15.0", "talos.image": { id: "ami-0123456789abcdef1" } };
    const { shown } = await openPullRequest({ keys }, useKubernetes("1.36.8"));
    expect(readHeadline(shown)).toMatch(/; up cannot be undone; up installs Talos 1\.15, which is untested$/);
  });
});

describe("single sign-on", () => {
  const SIGN_ON = { issuerUrl: "https://login.example.com", clientId: "palisade" };
  const TEAMS: Commit = {
    keys: { "access.singleSignOn": undefined },
    program: ({ cluster, palisade, k8s }) => {
      new palisade.ApplicationNamespace("shop", { cluster, groups: { edit: ["shop-team"] } });
      const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "view" };
      const binding = { metadata: { namespace: "shop" }, roleRef, subjects: [{ kind: "User", name: "sso:ann" }] };
      new k8s.rbac.v1.RoleBinding("ann", binding, cluster.kubernetes);
    },
  };
  const signOn = (more: object): Commit => ({ keys: { "access.singleSignOn": { ...SIGN_ON, ...more } } });

  it("lists the grants that it turns on, and says that administrators need no MFA", async () => {
    const { shown, section } = await openPullRequest(signOn({ groups: { administrators: ["platform"] } }), TEAMS);
    expect(readHeadline(shown)).toBe("### Palisade: prod passed; up gives 3 users and groups access by single sign-on");
    expect(section("Access")).toMatch(/sso:shop-team gets .*edit \(reads Secrets\).* in shop/);
    expect(section("Access")).toContain("User sso:ann gets view in shop");
    expect(section("Access")).toContain("Without requiredClaim, administrators need no MFA");
  });

  it("that is already on repeats no grant", async () => {
    const more = { groups: { administrators: ["platform"] }, requiredClaim: { name: "amr", values: ["mfa"] } };
    expect((await openPullRequest(signOn(more), TEAMS)).shown).not.toContain("need no MFA");
    const { shown } = await openPullRequest(signOn({ ...more, groupsClaim: "teams" }), { ...TEAMS, ...signOn(more) });
    expect([readHeadline(shown), shown.includes("Role bindings")]).toEqual(["### Palisade: prod passed", false]);
  });
});

it("an operator's new custom resource gets one line on what wasn't checked", async () => {
  const addObjects = (...objects: readonly (readonly [apiVersion: string, kind: string])[]): Commit =>
    addToProgram(({ cluster, k8s }) => {
      for (const [apiVersion, kind] of objects) {
        const args = { apiVersion, kind, metadata: { namespace: "shop" }, spec: {} };
        new k8s.apiextensions.CustomResource(kind.toLowerCase(), args, cluster.kubernetes);
      }
    });
  const known = [
    ["cert-manager.io/v1", "Issuer"],
    ["policy/v1", "PodDisruptionBudget"],
  ] as const;
  const all = addObjects(...known, ["postgresql.cnpg.io/v1", "Cluster"], ["postgresql.cnpg.io/v1", "Pooler"]);
  expect((await openPullRequest(all, BASE)).section("Not evaluated").split("\n").slice(1)).toEqual([
    expect.stringMatching(/^- Cluster `cluster`, Pooler `pooler`: pods that an operator creates .* quota/),
  ]);
  expect((await openPullRequest(addObjects(...known), BASE)).section("Not evaluated")).toBe("");
});
