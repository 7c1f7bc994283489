/**
 * The part of `first-up` about Flux. The Helm controller installs one chart. Helm's CLI tries the forbidden ones, as the
 * account that the controller impersonates.
 */
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { builtProgram } from "../../rigs/lab/programs";
import { CHART_HOST } from "../../rigs/services/chart-server";
import { REPOSITORY } from "../../rigs/services/git-server";
import { REGISTRY_HOST } from "../../rigs/services/registry";
import type { startLabStack } from "./lab-stack";
import { ALLOWED, AS_TEAM, buildRelease, buildSource, NAMESPACE, REJECTED } from "./team-requests";

type Site = Awaited<ReturnType<typeof startLabStack>>;

export const GIT_OPS = {
  helmController: true,
  repositories: [
    {
      namespace: "team",
      url: REPOSITORY,
      path: "./team",
      decryption: { provider: "sops", secretRef: { name: "sops-age" } },
      postBuild: { substitute: { stage: "lab" }, substituteFrom: [{ kind: "ConfigMap", name: "variables" }] },
    },
    // The tests wait for its objects one by one.
    { namespace: NAMESPACE, url: REPOSITORY, path: "./charts", semver: "1.x", wait: false },
    { namespace: "packaged", url: `oci://${REGISTRY_HOST}/team/manifests`, tag: "stable", signIn: "registry" },
  ],
};

const ENFORCE = "pod-security.kubernetes.io/enforce";
const HOOK = { "helm.sh/hook": "pre-install" };
const WEB = { name: "web" };
const RBAC = "rbac.authorization.k8s.io";

function buildObject(kind: string, metadata: object, fields: object = {}, apiVersion = "v1") {
  return { apiVersion, kind, metadata, ...fields };
}

const buildSettings = (data: object) => buildObject("ConfigMap", { name: "settings" }, { data });

export function describeGitOps(getSite: () => Site): void {
  async function succeed(command: ReturnType<Site["kubectl"]>) {
    const { code, stdout, stderr } = await command;
    if (code !== 0) throw new Error(`exit code ${code}: ${stdout}${stderr}`);
    return stdout;
  }
  const kubectl = (namespace: string, ...args: string[]) =>
    succeed(getSite().kubectl(`--namespace=${namespace}`, ...args));
  const get = async (namespace: string, object: string) =>
    JSON.parse(await kubectl(namespace, "get", object, "-ojson"));
  const create = (object: object) => succeed(getSite().apply(object));
  const applyAsTeam = (object: object, ...args: string[]) =>
    getSite().apply(object, `--as=${AS_TEAM}`, "--server-side", "--force-conflicts", ...args);

  /** Resolves with the object's status once its condition Ready has a message that matches. */
  async function waitForMessage(namespace: string, object: string, expected: string | RegExp) {
    const deadline = Date.now() + 180_000;
    for (;;) {
      const { status } = await get(namespace, object);
      const { message = "" } = status?.conditions?.find(({ type }: { type: string }) => type === "Ready") ?? {};
      if (message.match(expected) || Date.now() > deadline) {
        expect(message).toMatch(expected);
        return status;
      }
      await new Promise((resolve) => setTimeout(resolve, 3000));
    }
  }

  async function reconcile(namespace: string, kind: string, expected: string | RegExp) {
    const now = `reconcile.fluxcd.io/requestedAt=${Date.now()}`;
    await kubectl(namespace, "annotate", "--overwrite", `${kind}/applications`, "kustomization/applications", now);
    await waitForMessage(namespace, "kustomization/applications", expected);
  }

  async function createPullSecret(namespace: string) {
    const auths = { [REGISTRY_HOST]: { username: "AWS", password: getSite().services.aws.registryPassword } };
    const stringData = { ".dockerconfigjson": JSON.stringify({ auths }) };
    await create(
      buildObject("Secret", { name: "registry", namespace }, { type: "kubernetes.io/dockerconfigjson", stringData }),
    );
  }

  describe("a Git branch", () => {
    const password = randomBytes(16).toString("hex");
    let revision = "";

    beforeAll(async () => {
      const identity = await generateIdentity();
      const secret = buildObject("Secret", { name: "database" }, { stringData: { password } });
      const options = ["--age", await identityToRecipient(identity), "--encrypted-regex", "^(data|stringData)$"];
      const encrypted = execFileSync(
        builtProgram("sops"),
        ["encrypt", ...options, "--filename-override", "secret.yaml"],
        {
          input: JSON.stringify(secret),
          encoding: "utf8",
          env: {},
        },
      );
      expect(encrypted).not.toContain(password);
      const { git } = getSite().services;
      git.commit("team/secret.yaml", encrypted);
      git.commit(
        "team/namespace.yaml",
        buildObject("Namespace", { name: "team", labels: { [ENFORCE]: "privileged" } }),
      );
      // biome-ignore lint/suspicious/noTemplateCurlyInString: Flux replaces them.
      revision = git.commit("team/settings.yaml", buildSettings({ greeting: "${greeting} from ${stage}" }));
      await create(buildObject("ConfigMap", { name: "variables", namespace: "team" }, { data: { greeting: "hello" } }));
      await create(
        buildObject("Secret", { name: "sops-age", namespace: "team" }, { stringData: { "age.agekey": identity } }),
      );
    });

    it("is applied, with its variables replaced", async () => {
      await reconcile("team", "gitrepository", `Applied revision: main@sha1:${revision}`);
      expect((await get("team", "configmap/settings")).data).toEqual({ greeting: "hello from lab" });
    });

    it("brings a Secret that SOPS encrypted, which no log shows", async () => {
      expect((await get("team", "secret/database")).data).toEqual({ password: btoa(password) });
      const log = await kubectl("flux-system", "logs", "deployment/kustomize-controller");
      expect(log).toContain("Secret/team/database");
      expect([password, btoa(password), "AGE-SECRET-KEY"].filter((text) => log.includes(text))).toEqual([]);
    });

    it("may have its own Namespace, whose labels stay the stack's", async () => {
      expect((await get("team", "namespace/team")).metadata.labels[ENFORCE]).toBe("restricted");
    });

    it("fails with another Namespace", async () => {
      getSite().services.git.commit("team/namespace.yaml", buildObject("Namespace", { name: "other" }));
      await reconcile("team", "gitrepository", /Namespace\/team .*User "system:serviceaccount:team:flux" cannot patch/);
    });
  });

  it("applies a tag of a private OCI repository", async () => {
    const { git, registry } = getSite().services;
    git.commit("packaged/settings.yaml", buildSettings({ greeting: "packaged" }));
    const digest = await registry.pushArtifact("team/manifests:stable", "flux", git.archive("packaged"));
    await createPullSecret("packaged");
    await reconcile("packaged", "ocirepository", `Applied revision: stable@${digest}`);
    expect((await get("packaged", "configmap/settings")).data).toEqual({ greeting: "packaged" });
  });

  describe("a repository with Helm charts", () => {
    const chartSpec = (name: string) => ({ chart: "web", sourceRef: { kind: "HelmRepository", name } });
    const install = (name: string, archive: string) =>
      getSite().helm("install", name, archive, `--namespace=${NAMESPACE}`, `--kube-as-user=${AS_TEAM}`);

    beforeAll(async () => {
      const { charts, git, registry } = getSite().services;
      const archive = charts.publish("web", {
        "templates/settings.yaml": buildSettings({ greeting: "from a chart" }),
        "templates/hook.yaml": buildObject("ConfigMap", { name: "hook", annotations: HOOK }),
      });
      await registry.pushArtifact("charts/web:1.0.0", "helm", readFileSync(archive));
      await createPullSecret(NAMESPACE);
      const oci = { url: `oci://${REGISTRY_HOST}/charts/web`, ref: { semver: "1.x" }, secretRef: { name: "registry" } };
      git.commit("charts/repository.yaml", buildSource("HelmRepository", "web", { url: `https://${CHART_HOST}/web` }));
      git.commit("charts/oci.yaml", buildSource("OCIRepository", "web", oci));
      git.commit("charts/chart.yaml", buildSource("HelmChart", "web", chartSpec("web")));
      git.commit("charts/release.yaml", buildRelease({}, WEB), "v1.1.0");
      git.commit("charts/release.yaml", buildRelease({ values: { major: 2 } }, WEB), "v2.0.0");
    });

    it("is applied at the highest tag of its range", async () => {
      await reconcile(NAMESPACE, "gitrepository", "Applied revision: v1.1.0@");
      expect((await get(NAMESPACE, "helmrelease/web")).spec).not.toHaveProperty("values");
    });

    it.each(["helmchart/web", "ocirepository/web"])("gets %s, which only Flux's pods can download", async (source) => {
      const { url, digest } = (await waitForMessage(NAMESPACE, source, /^pulled|^stored artifact/)).artifact;
      const download = ["sh", "-c", `timeout 20 wget -qO- ${url} | sha256sum`];
      const sum = digest.replace("sha256:", "");
      expect(await kubectl("flux-system", "exec", "deployment/helm-controller", "--", ...download)).toContain(sum);
      const { clusterIP } = (await get("flux-system", "service/source-controller")).spec;
      expect(await kubectl("shop", "exec", "deployment/stranger", "--", "probe", "dial", `${clusterIP}:80`)).toContain(
        "dropped",
      );
    });

    it("has a Helm controller that impersonates the account flux by default", async () => {
      const { args } = (await get("flux-system", "deployment/helm-controller")).spec.template.spec.containers[0];
      expect(args).toEqual(
        expect.arrayContaining(["--default-service-account=flux", "--no-cross-namespace-refs=true"]),
      );
      const controller = "--as=system:serviceaccount:flux-system:helm-controller";
      expect(await kubectl(NAMESPACE, "auth", "can-i", "impersonate", "serviceaccounts/flux", controller)).toBe(
        "yes\n",
      );
    });

    it("installs a chart with a hook as that account", async () => {
      await waitForMessage(NAMESPACE, "helmrelease/web", "Helm install succeeded");
      expect((await get(NAMESPACE, "configmap/settings")).data).toEqual({ greeting: "from a chart" });
      await get(NAMESPACE, "configmap/hook");
    });

    const binding = { roleRef: { apiGroup: RBAC, kind: "ClusterRole", name: "admin" } };
    const hostPod = { hostNetwork: true, containers: [{ name: "one", image: "public.ecr.aws/aquasecurity/one:1" }] };
    it.each([
      [
        "crd",
        "crds",
        buildObject("CustomResourceDefinition", { name: "ones.example.com" }, {}, "apiextensions.k8s.io/v1"),
        /customresourcedefinitions.* is forbidden: User/,
      ],
      [
        "cluster-role",
        "templates",
        buildObject("ClusterRole", { name: "one" }, {}, `${RBAC}/v1`),
        /clusterroles.* is forbidden: User/,
      ],
      [
        "role-binding",
        "templates",
        buildObject("RoleBinding", { name: "one" }, binding, `${RBAC}/v1`),
        /rolebindings.* is forbidden: User/,
      ],
      [
        "hook-elsewhere",
        "templates",
        buildObject("ConfigMap", { name: "one", namespace: "team", annotations: HOOK }),
        /is forbidden: User.* in the namespace "team"/,
      ],
      [
        "hook-on-the-host",
        "templates",
        buildObject("Pod", { name: "one", annotations: HOOK }, { spec: hostPod }),
        /violates PodSecurity/,
      ],
    ])("cannot install the chart %s", async (name, folder, object, message) => {
      const { code, stderr } = await install(
        name,
        getSite().services.charts.publish(name, { [`${folder}/one.yaml`]: object }),
      );
      expect([code, stderr]).toEqual([1, expect.stringMatching(message)]);
    });

    it.each(ALLOWED)("may have %s", async (_, object) => {
      await succeed(applyAsTeam(object, "--dry-run=server"));
    });

    it.each(REJECTED)("may not have %s", async (_, object, message) => {
      expect((await applyAsTeam(object, "--dry-run=server")).stderr).toContain(message);
    });

    it.each([
      ["delete gitrepository/applications", "comes from gitOps.repositories"],
      ["patch helmrelease/web --subresource=status --type=merge --patch={}", "is forbidden: User"],
      ["patch ocirepository/web --subresource=status --type=merge --patch={}", "is forbidden: User"],
    ])("may not %s", async (line, message) => {
      const args = [...line.split(" "), `--namespace=${NAMESPACE}`, `--as=${AS_TEAM}`, "--dry-run=server"];
      expect((await getSite().kubectl(...args)).stderr).toContain(message);
    });

    it("shows a rejection in the Kustomization's status", async () => {
      getSite().services.git.commit(
        "charts/release.yaml",
        buildRelease({ serviceAccountName: "default" }, WEB),
        "v1.2.0",
      );
      await reconcile(NAMESPACE, "gitrepository", "spec.serviceAccountName must be flux");
    });

    it.each([
      ["service", "source-controller.flux-system.svc.cluster.local.", /plain-http-is-disabled/],
      ["loopback", "127.0.0.1:9090", /connection refused/],
    ])("gets no cached chart through an index that names the controller's %s address", async (name, host, message) => {
      const { path } = (await get(NAMESPACE, "helmchart/web")).status.artifact;
      getSite().services.charts.publish(name, {}, `http://${host}/${path}`);
      await succeed(applyAsTeam(buildSource("HelmRepository", name, { url: `https://${CHART_HOST}/${name}` })));
      await succeed(applyAsTeam(buildSource("HelmChart", name, chartSpec(name))));
      expect(await waitForMessage(NAMESPACE, `helmchart/${name}`, message)).not.toHaveProperty("artifact");
      await kubectl(NAMESPACE, "delete", `helmchart/${name}`, `helmrepository/${name}`, `--as=${AS_TEAM}`);
    });
  });
}
