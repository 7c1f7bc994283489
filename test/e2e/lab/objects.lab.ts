/** Palisade's own objects on the API server that Talos' configuration makes: whether it takes them, and what it refuses with them. */

import { join } from "node:path";
import { Provider as Aws } from "@pulumi/aws/provider";
import { Provider } from "@pulumi/kubernetes/provider";
import { CertificateApprover } from "../../../components/kubernetes/certificate-approver";
import { PodRole } from "../../../components/kubernetes/pod-role";
import { isHelmRelease } from "../../../model/add-ons/plan";
import { buildPodAwsIdentity } from "../../../model/kubernetes/aws-identity";
import type { Plan } from "../../../model/plan";
import { BUSYBOX } from "../../rigs/lab/images";
import type { LabCluster } from "../../rigs/lab/lab-cluster";
import { moduleSources } from "../../rigs/lab/programs";
import { until } from "../../rigs/lab/until";
import { ProgramRecording } from "../../support/components/recording";
import { stagingCluster, stagingPlan } from "./staging";

const SETTINGS = {
  applications: {
    exposure: "internet",
    pool: "general",
    domain: "apps.example.com",
    hostedZoneId: "Z0123456789ABCDEFGHIJ",
    images: ["ghcr.io/example/"],
    nodeAgents: [{ namespace: "site", serviceAccount: "flux", kubelet: true }],
  },
  network: {
    vpcCidr: "10.20.0.0/16",
    destinations: [
      { name: "orders", subnets: "database", ports: [5432], reason: "A test" },
      { name: "mail", hosts: ["smtp.example.com"], ports: [587], reason: "A test" },
    ],
  },
  gitOps: {
    repositories: [
      { namespace: "shop", url: "https://git.example.com/shop", reachable: true },
      { namespace: "blog", url: "https://git.example.com/blog", reachable: true },
      {
        namespace: "site",
        url: "https://git.example.com/site",
        reachable: true,
        hostnames: ["www", "help.apps.example.com"],
      },
      { namespace: "support", url: "https://git.example.com/support", reachable: true, hostnames: ["help"] },
    ],
  },
};
/** The definitions of Flux' kinds are only in its chart. */
const listObjects = ({ addOns }: Plan) =>
  addOns.parts
    .flatMap((part) => (isHelmRelease(part) ? [] : part.objects))
    .filter(({ apiVersion }) => !apiVersion.includes(".fluxcd.io"));
const plan = stagingPlan(1, SETTINGS);
/** These only audit until a test enforces them, so that earlier objects can exist, and other policies answer alone. */
const ISOLATION_POLICIES = [
  "pods-stay-off-control-plane-nodes",
  "anti-affinity-stays-in-its-namespace",
  "routes-use-reserved-hostnames",
  "routes-are-valid-for-envoy",
  "network-policies-open-no-named-host",
];
const objects = listObjects(plan).map((object) =>
  object.kind === "ValidatingAdmissionPolicyBinding" && ISOLATION_POLICIES.includes(object.metadata.name)
    ? { ...object, spec: { ...(object["spec"] as object), validationActions: ["Audit"] } }
    : object,
);

function buildRoute(namespace: string, hosts: readonly string[], kind = "HTTPRoute", name = "one"): object {
  const hostnames = hosts.length === 0 ? undefined : hosts.map((host) => `${host}.apps.example.com`);
  const spec = { parentRefs: [{ name: "applications", namespace: "gateway" }], hostnames };
  return { apiVersion: "gateway.networking.k8s.io/v1", kind, metadata: { name, namespace }, spec };
}

function buildService(name: string, externalIPs?: readonly string[]): object {
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name, namespace: "blog" },
    spec: { externalIPs, ports: [{ port: 80 }] },
  };
}

const GATEWAY_ISSUER = { kind: "ClusterIssuer", name: "lets-encrypt" };

function buildCertificate(kind: string, namespace: string, issuerRef: object, name = "one"): object {
  const spec = kind === "Certificate" ? { secretName: name, dnsNames: ["*.apps.example.com"] } : { request: btoa("x") };
  return { apiVersion: "cert-manager.io/v1", kind, metadata: { name, namespace }, spec: { ...spec, issuerRef } };
}

/** Created before the admission policies that would deny them. */
const EARLIER = [
  buildRoute("blog", ["shop"], "HTTPRoute", "earlier"),
  buildService("earlier", ["203.0.113.10"]),
  buildCertificate("Certificate", "blog", GATEWAY_ISSUER, "earlier"),
];

let cluster: LabCluster;

beforeAll(async () => {
  cluster = await stagingCluster("objects", 1, plan);
  const kinds = [
    join(moduleSources("kinds", "github.com/cilium/cilium"), "pkg/k8s/apis/cilium.io/client/crds/v2"),
    join(moduleSources("kinds", "github.com/cilium/cilium"), "pkg/k8s/apis/cilium.io/client/crds/v2alpha1"),
    join(moduleSources("kinds", "sigs.k8s.io/gateway-api"), "config/crd/standard"),
    join(moduleSources("kinds", "github.com/cert-manager/cert-manager"), "deploy/crds"),
    join(moduleSources("kinds", "github.com/kubernetes-csi/external-snapshotter/client/v8"), "config/crd"),
  ];
  // Kustomize's own files are in some of the folders, and are no objects.
  const files = kinds.flatMap((folder) => ["--filename", folder]);
  await kubectl("apply", "--server-side", ...files);
  expect((await kubectl("wait", "--for=condition=Established", "crd", "--all", "--timeout=60s")).code).toBe(0);
  const hasDns = async () => (await kubectl("get", "deployment", "coredns", "--namespace=kube-system")).code === 0;
  expect(await until(hasDns, 60, 1)).toBe(true);
  await kubectl("create", "namespace", "blog");
  expect(await apply(EARLIER)).toMatchObject({ code: 0 });
});

afterAll(async () => {
  await cluster?.lab.stop();
});

function kubectl(...args: readonly string[]) {
  return cluster.kubectl(args);
}

function withInput(items: readonly object[], ...args: readonly string[]) {
  // Not a List: kubectl would validate that itself, and reject a patch as incomplete.
  const input = items.map((item) => JSON.stringify(item)).join("\n");
  return cluster.kubectl([...args, "--filename", "-"], { input });
}

const apply = (items: readonly object[]) => withInput(items, "apply", "--server-side", "--validate=strict");

/** The objects without what their controllers write. */
async function contents(of: readonly object[] = objects): Promise<readonly object[]> {
  const { stdout } = await withInput(of, "get", "--output=json");
  const omitRevision = (key: string, value: unknown) =>
    key === "deployment.kubernetes.io/revision" ? undefined : value;
  const { items } = JSON.parse(stdout, omitRevision) as {
    readonly items: readonly { metadata: object; status?: object }[];
  };
  return items.map(({ status: _, ...item }) => ({
    ...item,
    metadata: { ...item.metadata, managedFields: undefined, resourceVersion: undefined },
  }));
}

test("the API server takes every object, and a second time changes nothing", async () => {
  const first = await apply(objects);
  expect([first.code, first.stderr]).toEqual([0, ""]);
  const before = await contents();
  expect(before).toHaveLength(objects.length);
  expect((await apply(objects)).code).toBe(0);
  expect(await contents()).toEqual(before);
});

test("it takes the objects of the certificate approver too, twice", async () => {
  const { stack } = await ProgramRecording.of(
    () => void new CertificateApprover("approver", { plan: plan.addOns.certificateApprover, options: {} }),
  );
  const own = stack.deployment.deployment.resources
    .filter(({ type }) => type.startsWith("kubernetes:"))
    .map(({ inputs }) => inputs);
  expect(own).toHaveLength(6);
  expect(await apply(own)).toMatchObject({ code: 0, stderr: "" });
  const before = await contents(own);
  await apply(own);
  expect(await contents(own)).toMatchObject(before);
});

const IMAGE = "ghcr.io/example/shop:1.2.3";
const RESTRICTED = {
  allowPrivilegeEscalation: false,
  capabilities: { drop: ["ALL"] },
  runAsNonRoot: true,
  seccompProfile: { type: "RuntimeDefault" },
};

function pod(namespace: string, spec: object = {}, container: object = {}) {
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "one", namespace },
    spec: { containers: [{ name: "main", image: IMAGE, securityContext: RESTRICTED, ...container }], ...spec },
  };
}

function deployment(image: string) {
  const labels = { app: "one" };
  const { spec } = pod("shop", {}, { image });
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "one", namespace: "shop" },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  };
}

/** What the API server says to a new object, which isn't made. */
async function answer(object: object, ...as: readonly string[]): Promise<string> {
  const { code, stderr } = await withInput([object], "create", "--dry-run=server", ...as);
  return code === 0 ? "taken" : stderr;
}

describe("admission", () => {
  beforeAll(async () => {
    // Kubernetes' own controllers start later than the API: they make default accounts, and put together the role "edit".
    const controlled = async () =>
      (await kubectl("get", "serviceaccount", "default", "--namespace=shop")).code === 0 &&
      (await kubectl("get", "clusterrole", "edit", "--output=jsonpath={.rules}")).stdout.length > 2;
    expect(await until(controlled, 120, 1)).toBe(true);
    // A route is rejected until the quota's controller has counted routes.
    expect(await until(async () => (await answer(buildRoute("shop", ["shop"]))) === "taken", 120, 1)).toBe(true);
    // The API server needs a moment to use new policies.
    expect(await until(async () => (await answer(deployment("ghcr.io/example/shop:latest"))) !== "taken", 60)).toBe(
      true,
    );
  });

  test("takes an ordinary pod", async () => {
    expect(await answer(pod("shop"))).toBe("taken");
    expect(await answer(deployment(`ghcr.io/example/shop@sha256:${"0".repeat(64)}`))).toBe("taken");
  });

  test.each([
    [
      "a privileged pod",
      pod("shop", {}, { securityContext: { privileged: true } }),
      'violates PodSecurity "restricted:v1.35"',
    ],
    [
      "an image without a version",
      deployment("ghcr.io/example/shop"),
      "a tag other than latest, or a digest: ghcr.io/example/shop",
    ],
    [
      "the image latest",
      deployment("ghcr.io/example/shop:latest"),
      "a tag other than latest, or a digest: ghcr.io/example/shop:latest",
    ],
    [
      "an image from elsewhere",
      deployment("nginx:1.29"),
      "not from a source in applications.images of the stack file: nginx:1.29",
    ],
    ["the default namespace", pod("default"), "use a namespace of your own"],
  ])("rejects %s", async (_, object, message) => {
    expect(await answer(object)).toContain(message);
  });

  test("lets a Deployment leave an image that is forbidden by now", async () => {
    const binding = ["validatingadmissionpolicybinding", "images-need-a-version"];
    await kubectl("patch", ...binding, "--type=merge", '--patch={"spec":{"validationActions":["Audit"]}}');
    const old = { ...deployment("ghcr.io/example/shop:latest"), kind: "ReplicaSet" };
    expect(await until(async () => (await withInput([old], "create")).code === 0, 60, 1)).toBe(true);
    await kubectl("patch", ...binding, "--type=merge", '--patch={"spec":{"validationActions":["Deny"]}}');
    expect(await until(async () => (await answer(deployment("ghcr.io/example/shop:latest"))) !== "taken", 60, 1)).toBe(
      true,
    );
    const { code, stderr } = await kubectl("scale", "replicaset", "one", "--replicas=0", "--namespace=shop");
    expect([code, stderr]).toEqual([0, ""]);
  });

  test("lets Cilium make the gateway's service, and teams none like it", async () => {
    const service = (namespace: string) => ({
      apiVersion: "v1",
      kind: "Service",
      metadata: { name: "cilium-gateway-applications", namespace },
      spec: { type: "NodePort", ports: [{ port: 8443 }] },
    });
    expect(await answer(service("gateway"))).toBe("taken");
    expect(await answer(service("shop"))).toContain("exceeded quota");
  });

  test("denies externalIPs", async () => {
    const team = "--as=system:serviceaccount:blog:flux";
    expect(await answer(buildService("one", ["203.0.113.11"]), team)).toContain("must not have externalIPs");
    expect(await answer(buildService("one"), team)).toBe("taken");
  });

  test.each([
    ["shop", ["shop", "unreserved"], "taken"],
    ["shop", [], "taken"],
    ["shop", ["*"], "taken"],
    ["blog", ["blog", "shop"], "shop.apps.example.com is reserved for the namespace shop"],
    ["blog", ["www"], "www.apps.example.com is reserved for the namespace site"],
    ["site", ["www", "help"], "taken"],
    ["support", ["help"], "taken"],
    ["site", ["unreserved"], "hostnames of this namespace: www.apps.example.com, help.apps.example.com"],
    ["site", ["*"], "hostnames of this namespace"],
    ["site", [], "spec.hostnames must be set"],
  ])("a route in %s for %j: %s", async (namespace, hosts, expected) => {
    for (const kind of ["HTTPRoute", "GRPCRoute"]) {
      expect(
        await answer(buildRoute(namespace, hosts, kind), `--as=system:serviceaccount:${namespace}:flux`),
      ).toContain(expected);
    }
  });

  // As an administrator: the policy exempts nobody, so neither a team nor cert-manager, which acts for an Ingress.
  test.each([
    ["shop", GATEWAY_ISSUER, "is reserved for the gateway"],
    ["gateway", GATEWAY_ISSUER, "taken"],
    ["shop", { name: "lets-encrypt" }, "taken"],
    ["shop", { kind: "Issuer", name: "lets-encrypt" }, "taken"],
    ["shop", { kind: "ClusterIssuer", name: "company" }, "taken"],
  ])("a certificate in %s from %j: %s", async (namespace, issuer, expected) => {
    for (const kind of ["Certificate", "CertificateRequest"])
      expect(await answer(buildCertificate(kind, namespace, issuer))).toContain(expected);
  });

  test("doesn't let a Certificate change to the gateway's issuer", async () => {
    expect(await apply([buildCertificate("Certificate", "shop", { name: "own" }, "own")])).toMatchObject({ code: 0 });
    const changed = await apply([buildCertificate("Certificate", "shop", GATEWAY_ISSUER, "own")]);
    expect(changed.stderr).toContain("is reserved for the gateway");
  });

  test("lets earlier routes and Services keep their names and addresses, but not add any", async () => {
    expect(await withInput(EARLIER, "label", "updated=true")).toMatchObject({ code: 0 });
    expect((await apply([buildRoute("blog", ["shop", "www"], "HTTPRoute", "earlier")])).stderr).toContain(
      "is reserved",
    );
    expect((await apply([buildService("earlier", ["203.0.113.11"])])).stderr).toContain("must not have externalIPs");
  });

  test("rejects a folder of the node where Pod Security would let it in", async () => {
    await kubectl("create", "namespace", "loose");
    await kubectl("label", "namespace", "loose", "pod-security.kubernetes.io/enforce=privileged");
    const volumes = [{ name: "host", hostPath: { path: "/var/log" } }];
    expect(await answer(pod("loose", { volumes }))).toContain("must not mount folders of the node");
    expect(await answer({ ...pod("kube-system", { volumes }, { image: BUSYBOX }) })).toBe("taken");
  });

  test("keeps what Palisade made from the team whose namespace it is", async () => {
    const team = "--as=system:serviceaccount:shop:flux";
    const remove = (name: string, ...as: readonly string[]) =>
      kubectl("delete", "networkpolicy", name, "--namespace=shop", "--dry-run=server", ...as);
    expect((await remove("default-deny", team)).stderr).toContain("only administrators change what Palisade made");
    expect((await remove("default-deny")).code).toBe(0);
    const own = { podSelector: {}, policyTypes: ["Ingress"] };
    const policy = {
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata: { name: "own", namespace: "shop" },
    };
    expect(await answer({ ...policy, spec: own }, team)).toBe("taken");
    expect(await answer({ ...pod("shop"), metadata: { name: "one", namespace: "kube-system" } }, team)).toContain(
      "forbidden",
    );
  });

  describe("a pod whose service account is of a PodRole", () => {
    const [roleArn, region] = ["arn:aws:iam::111122223333:role/uploads", "eu-central-1"];
    const { env, volumes, volumeMounts } = buildPodAwsIdentity(roleArn, region);

    /** The pod's specification as the API server would store it, or the error. */
    async function admit(spec: object = {}, container: object = {}): Promise<unknown> {
      const asked = pod("shop", { serviceAccountName: "web", ...spec }, container);
      const { code, stdout, stderr } = await withInput(
        [asked],
        "create",
        "--dry-run=server",
        "--output=jsonpath={.spec}",
      );
      return code === 0 ? JSON.parse(stdout) : { error: stderr };
    }

    beforeAll(async () => {
      const { stack } = await ProgramRecording.of(() => {
        const aws = new Aws("aws", { region: "eu-central-1" });
        const kubernetes = { provider: new Provider("kubernetes", { kubeconfig: "{}" }), deletedWith: aws };
        const applications = {
          surroundings: {},
          region,
          rolePrefix: "",
          roleArn: () => roleArn,
          tags: {},
          trust: () => ({}),
          addsRoles: true,
        };
        new PodRole("uploads", {
          cluster: { aws, kubernetes, applications },
          namespace: "shop",
          serviceAccount: "web",
          policy: {},
        });
      });
      const created = stack.deployment.deployment.resources.filter(({ type }) => type.startsWith("kubernetes:"));
      expect(await apply(created.map(({ inputs }) => inputs))).toMatchObject({ code: 0 });
      await until(async () => JSON.stringify(await admit()).includes(roleArn), 30, 1);
    });

    test("gets the identity in every container, though it has no volume", async () => {
      const [a, b, c] = ["a", "b", "c"].map((name) => ({ name, image: IMAGE, securityContext: RESTRICTED }));
      const container = { env, volumeMounts };
      expect(await admit({ initContainers: [a], containers: [b, c] })).toMatchObject({
        volumes,
        initContainers: [container],
        containers: [container, container],
      });
    });

    test("is unchanged if it has the identity already", async () => {
      expect(await admit({ volumes }, { env, volumeMounts })).toMatchObject({
        volumes,
        containers: [{ env, volumeMounts }],
      });
    });

    test.each([
      ["AWS_REGION", { value: "us-west-2" }, "AWS_DEFAULT_REGION"],
      ["AWS_REGION", { valueFrom: { configMapKeyRef: { name: "settings", key: "region" } } }, "AWS_DEFAULT_REGION"],
      ["AWS_DEFAULT_REGION", { value: "us-west-2" }, "AWS_REGION"],
    ])("keeps its own %s (%j), and %s follows it", async (name, value, other) => {
      const own = { name, ...value };
      const expected = [
        ...env.filter((one) => !one.name.endsWith("_REGION")),
        own,
        { name: other, value: `$(${name})` },
      ];
      expect(await admit({}, { env: [own] })).toMatchObject({ containers: [{ env: expected }] });
    });

    test("keeps its own volumes, and hundreds of variables with duplicates", async () => {
      const own = Array.from({ length: 300 }, (_, index) => ({ name: `V${index % 299}`, value: "1" }));
      const [volume, mount] = [
        { name: "cache", emptyDir: {} },
        { name: "cache", mountPath: "/cache" },
      ];
      expect(await admit({ volumes: [volume] }, { env: own, volumeMounts: [mount] })).toMatchObject({
        volumes: [volume, ...volumes],
        containers: [{ env: [...env, ...own], volumeMounts: [mount, ...volumeMounts] }],
      });
    });

    test("is the only one that gets the role", async () => {
      const other = await admit({ serviceAccountName: "default" });
      expect(other).toMatchObject({ containers: [expect.not.objectContaining({ env: expect.anything() })] });
    });
  });

  test("gives default service accounts no token", async () => {
    const account = await kubectl(
      "get",
      "serviceaccount",
      "default",
      "--namespace=loose",
      "--output=jsonpath={.automountServiceAccountToken}",
    );
    expect(account.stdout).toBe("false");
  });

  describe("the policies that isolate teams", () => {
    const asTeam = (namespace: string) => `--as=system:serviceaccount:${namespace}:flux`;
    const buildPolicy = (rule: object) => ({
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata: { name: "own", namespace: "shop" },
      spec: { podSelector: {}, egress: [rule] },
    });
    const buildAntiAffinity = (term: object) => {
      const terms = [{ topologyKey: "kubernetes.io/hostname", labelSelector: {}, ...term }];
      return pod("shop", { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } } });
    };
    const everywhere = { tolerations: [{ operator: "Exists" }], priorityClassName: "system-node-critical" };
    const template = { spec: pod("shop", { restartPolicy: "Never", nodeName: "a" }).spec };
    const cronJob = { schedule: "@daily", jobTemplate: { spec: { template } } };
    const to = [{ ipBlock: { cidr: "0.0.0.0/0" } }];
    const buildFiltered = (rule: object) => {
      const route = buildRoute("shop", ["shop"]) as { spec: object };
      return { ...route, spec: { ...route.spec, rules: [rule] } };
    };
    const setHeader = (name: string, value: string) => ({
      filters: [{ type: "RequestHeaderModifier", requestHeaderModifier: { set: [{ name, value }] } }],
    });
    const removeHost = { filters: [{ type: "ResponseHeaderModifier", responseHeaderModifier: { remove: ["Host"] } }] };
    const matchPath = (value: string) => buildFiltered({ matches: [{ path: { type: "RegularExpression", value } }] });
    const VIOLATIONS = [
      [matchPath("/\\x{100}"), "must be printable ASCII"],
      [matchPath("/(.{30}){30}"), "must not count a group"],
      [matchPath("/users/[^/]{1,999}"), "times its largest count"],
      [buildFiltered({ backendRefs: [{ name: "web", port: 80, weight: 0 }] }), "weight must be from 1"],
      [buildFiltered(setHeader("x-lines", "a\nb")), "must be one line"],
      [buildFiltered(setHeader("host", "other")), "must not modify the header Host"],
      [buildFiltered({ backendRefs: [{ name: "web", port: 80, ...removeHost }] }), "must not modify the header Host"],
      [buildFiltered(setHeader("x-share", "100%")), "single percent sign"],
      [pod("shop", { tolerations: [{ operator: "Exists" }] }), "must not tolerate"],
      [pod("shop", { tolerations: [{ key: "node-role.kubernetes.io/control-plane" }] }), "must not tolerate"],
      [pod("shop", { priorityClassName: "system-cluster-critical" }), "must not have a system priority class"],
      [pod("shop", { serviceAccountName: "flux", ...everywhere }), "must not"],
      [pod("shop", { nodeName: "a" }), "must not set nodeName"],
      [{ ...pod("shop"), apiVersion: "batch/v1", kind: "CronJob", spec: cronJob }, "must not set nodeName"],
      [buildAntiAffinity({ namespaces: ["shop", "blog"] }), "anti-affinity must stay"],
      [buildRoute("shop", ["unreserved"]), "must be shop.apps.example.com"],
      [buildRoute("shop", [], "GRPCRoute"), "must be shop.apps.example.com"],
      [buildPolicy({}), "opens the destination mail"],
      [buildPolicy({ to, ports: [{ port: 587 }] }), "opens the destination mail"],
      [buildPolicy({ to, ports: [{ protocol: "TCP" }] }), "opens the destination mail"],
      [buildPolicy({ to, ports: [{ port: "smtp" }] }), "opens the destination mail"],
      [buildPolicy({ ports: [{ port: 1, endPort: 1024 }] }), "opens the destination mail"],
    ] as const;

    test("reject violations, and earlier pods can still be changed", async () => {
      const earlier = { ...pod("shop", { nodeName: "a" }), metadata: { name: "earlier", namespace: "shop" } };
      expect(await apply([earlier])).toMatchObject({ code: 0 });
      expect(await apply(listObjects(plan))).toMatchObject({ code: 0, stderr: "" });
      expect(await until(async () => (await answer(buildPolicy({}), asTeam("shop"))) !== "taken", 60, 1)).toBe(true);
      for (const [object, message] of VIOLATIONS) expect(await answer(object, asTeam("shop"))).toContain(message);
      const image = ["set", "image", "pod/earlier", `main=${IMAGE}4`, "--namespace=shop"];
      expect(await kubectl(...image)).toMatchObject({ code: 0, stderr: "" });
      await kubectl("delete", "pod/earlier", "--namespace=shop", "--force");
    });

    test("check a route's names when it joins the gateway", async () => {
      const route = buildRoute("shop", ["unreserved"], "HTTPRoute", "late") as { spec: object };
      expect(await apply([{ ...route, spec: { ...route.spec, parentRefs: [] } }])).toMatchObject({ code: 0 });
      expect((await apply([route])).stderr).toContain("must be shop.apps.example.com");
    });

    test("let a team apply an earlier policy again, but not change it", async () => {
      const applyAsTeam = (rule: object) => withInput([buildPolicy(rule)], "apply", "--server-side", asTeam("shop"));
      expect(await apply([buildPolicy({ to })])).toMatchObject({ code: 0 });
      expect(await applyAsTeam({ to })).toMatchObject({ code: 0 });
      expect((await applyAsTeam({})).stderr).toContain("opens the destination mail");
      await kubectl("delete", "networkpolicy/own", "--namespace=shop");
    });

    test("admit add-ons, node agents, verify's pods and what stays within a namespace", async () => {
      await kubectl("create", "namespace", "palisade-verify-0");
      const others = ["kube-system", "flux-system", "cert-manager", "palisade-verify-0"];
      for (const object of [
        ...others.map((namespace) => pod(namespace, { tolerations: everywhere.tolerations })),
        pod("site", { serviceAccountName: "flux", ...everywhere }),
      ]) {
        expect(await until(async () => (await answer(object)) === "taken", 20, 1)).toBe(true);
      }
      for (const object of [
        pod("shop", {
          tolerations: [
            { key: "pool", operator: "Exists" },
            { operator: "Exists", effect: "NoExecute" },
          ],
        }),
        buildAntiAffinity({ namespaces: ["shop"] }),
        buildRoute("shop", ["shop"]),
        buildFiltered({ ...setHeader("x-share", "100%%"), backendRefs: [{ name: "web", port: 80 }] }),
        buildPolicy({ to: [{ namespaceSelector: {} }] }),
        buildPolicy({ to, ports: [{ port: 443 }, { port: 587, protocol: "UDP" }, { port: 588, endPort: 600 }] }),
      ]) {
        expect(await answer(object, asTeam("shop"))).toBe("taken");
      }
      expect(await answer(buildRoute("site", ["www"]), asTeam("site"))).toBe("taken");
    });
  });

  test("doesn't stop Kubernetes from deleting a namespace", async () => {
    expect((await kubectl("delete", "namespace", "shop", "--timeout=60s")).code).toBe(0);
  });
});

/** What each group may do (yes) and may not (no), in the namespace `gateway`. */
const PERMISSIONS: Readonly<Record<string, Readonly<Record<"yes" | "no", readonly string[]>>>> = {
  administrators: { yes: ["delete nodes", "get secrets", "create clusterrolebindings"], no: [] },
  sre: {
    yes: ["get pods", "get pods/log", "delete pods", "patch nodes", "create pods/eviction", "patch deployments/scale"],
    no: ["get secrets", "create pods/exec", "patch deployments", "create pods", "delete nodes", "create rolebindings"],
  },
  developers: {
    yes: [
      "get pods",
      "get pods/log",
      "list events",
      "get nodes",
      "get deployments",
      "list httproutes.gateway.networking.k8s.io",
    ],
    no: ["get secrets", "create pods/exec", "delete pods", "patch deployments", "patch nodes"],
  },
  backup: {
    yes: ["get persistentvolumeclaims", "create volumesnapshots.snapshot.storage.k8s.io"],
    no: ["get secrets", "get pods", "delete persistentvolumeclaims"],
  },
  monitoring: {
    yes: ["get pods", "get nodes/metrics", "list services"],
    no: ["get secrets", "get pods/log", "delete pods"],
  },
};

test.each(Object.entries(PERMISSIONS))("the group %s can do its table, and no more", async (group, { yes, no }) => {
  for (const [expected, questions] of Object.entries({ yes, no })) {
    for (const question of questions) {
      const as = ["--as=somebody", `--as-group=palisade:${group}`, "--namespace=gateway"];
      const [verb = "", resource = "", part = ""] = question.split(/[ /]/);
      const { stdout } = await kubectl("auth", "can-i", verb, resource, `--subresource=${part}`, ...as);
      expect([question, stdout.trim()]).toEqual([question, expected]);
    }
  }
});

test("the patches of CoreDNS' size take over only their own fields from Talos", async () => {
  const kubernetes = { version: plan.versions.kubernetes, dnsReplicas: 3, dnsMemoryMiB: 256 };
  const patches = listObjects(stagingPlan(1, { kubernetes })).filter(
    ({ kind, metadata }) => kind === "Deployment" && metadata.name === "coredns",
  );
  // The first patch comes again, and must not conflict with the others.
  for (const patch of [...patches, ...patches.slice(0, 1)]) {
    const force = `--force-conflicts=${patch.metadata.annotations?.["pulumi.com/patchForce"] ?? false}`;
    const manager = `--field-manager=patch-${patches.indexOf(patch)}`;
    expect(await withInput([patch], "apply", "--server-side", manager, force)).toMatchObject({ code: 0 });
  }
  const fields = ["resources.limits.memory", "resources.requests.memory", "env[*].value"];
  const path = `{.spec.replicas} ${fields.map((field) => `{.spec.template.spec.containers[0].${field}}`).join(" ")}`;
  const { stdout } = await kubectl("get", "deployment/coredns", "--namespace=kube-system", `--output=jsonpath=${path}`);
  expect(stdout).toBe("3 256Mi 70Mi 243MiB");
});
