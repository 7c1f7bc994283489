/** `diagnose` on real nodes with planted faults. The real reconcile function looks at them, and moto is AWS. */
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { generateSecretsBundle } from "../../../pki/new-bundle";
import { type Settings, Site } from "../../rigs/drills/site";
import { readState, writeState } from "../../rigs/lab/lab-state";
import { KUBERNETES } from "../../rigs/lab/programs";
import { issueApiServerCertificate } from "../../support/cli/access/api-server";
import { recordDiagnosis } from "../../support/cli/diagnose/transcript";
import { runNft } from "./cilium-cluster";

const MIRROR = "mirror.example.com";
/** Nodes start without this kubelet's image, so they have to pull it. */
const OTHER_KUBERNETES = KUBERNETES.slice(1).replace(/\d+$/, (patch) => String(Number(patch) + 1));
/** A registry that has no image. */
const REGISTRY = `
  const [host, file] = process.argv.slice(1);
  require("node:https").createServer(require(file), (_, response) => response.writeHead(404).end()).listen(443, host);`;

let site: Site;
let caCertificates: Readonly<Record<"right" | "wrong", string>>;

async function start(name: string): Promise<void> {
  const { k8s: right, etcd: wrong } = (await generateSecretsBundle(new Date())).certs;
  caCertificates = { right: right.crt, wrong: wrong.crt };
  site = await Site.start(name, { "controlPlane.count": 1, "protection.disposable": true });
  const { lab } = site.cluster;
  const state = readState(lab.folder);
  writeState(lab.folder, { ...state, names: { ...state.names, [MIRROR]: state.management } });
  writeFileSync(site.file("mirror.json"), JSON.stringify(await issueApiServerCertificate(right, MIRROR)), {
    mode: 0o600,
  });
  lab.startService("mirror", process.execPath, ["--eval", REGISTRY, state.management, site.file("mirror.json")]);
}

function useMirror(authority: keyof typeof caCertificates, more: Settings = {}): Promise<void> {
  return site.configure({
    registryMirrors: ["ghcr.io", "registry.k8s.io"].map((registry) => ({ registry, endpoint: `https://${MIRROR}` })),
    "talos.trustedRoots": [{ name: "mirror", certificates: caCertificates[authority] }],
    ...more,
  });
}

/** Runs the command until it has a failure in the check, as somebody would who waits. Returns its first problem. */
async function diagnose(fault: string, check: string): Promise<string> {
  const end = Date.now() + 8 * 60_000;
  for (;;) {
    const { code, stdout, said } = await site.command(["diagnose"]);
    if (new RegExp(`^fail +${check}`, "m").test(stdout) || code !== 1 || Date.now() > end) {
      const problem = recordDiagnosis(fault, stdout);
      expect([code, said]).toEqual([1, expect.stringContaining("Diagnosing")]);
      return problem;
    }
    await sleep(20_000);
  }
}

const UNTRUSTED =
  /because it doesn't trust the certificate .* x509: certificate signed by unknown authority.* talos\.trustedRoots/;

describe("a control plane node that doesn't join", () => {
  beforeAll(() => start("diagnose-control-plane"));
  afterAll(() => site?.stop());

  test("because port 50000 is blocked", async () => {
    // The function calls from the router's address.
    await runNft(
      site.cluster,
      "table inet planted { chain out { type filter hook output priority 0; tcp dport 50000 drop; }; }",
    );
    await site.launch("control-plane-a");
    expect(await diagnose("blocked-port", "control plane")).toMatch(
      /^control plane node a, step connect: Talos runs, but .* on port 50000 Console of i-.* security groups/,
    );
  });

  test("because the mirror has another CA", async () => {
    await runNft(site.cluster, "delete table inet planted");
    await useMirror("wrong", { "kubernetes.version": OTHER_KUBERNETES });
    await site.reconcile(({ controlPlanes: [node] }) => !["booting", "waiting"].includes(node?.state ?? "booting"));
    while (!site.cluster.lab.console("control-plane-a").includes("x509")) await sleep(1_000);
    const problem = await diagnose("mirror-with-wrong-ca", "control plane");
    expect(problem).toMatch(/^control plane node a, step /);
    expect(problem).toMatch(UNTRUSTED);
  });
});

describe("a cluster with an API", () => {
  beforeAll(async () => {
    await start("diagnose-cluster");
    await useMirror("right");
    await site.launch("control-plane-a");
    site.cluster.startAddOns();
    await site.reconcile();
  });
  afterAll(() => site?.stop());

  test("whose mirror lacks the image of an add-on", async () => {
    expect(await diagnose("missing-image", "add-ons")).toMatch(
      /^kube-system\/coredns has 0 of \d pods ready: the pod coredns-\S+ cannot pull registry\.k8s\.io\/coredns\S+ Events: .*not found/,
    );
  });

  test("whose worker doesn't trust the mirror", async () => {
    await useMirror("wrong", { "kubernetes.version": OTHER_KUBERNETES });
    await site.launch(site.plan.machines.workers[0]?.name ?? "");
    const problem = await diagnose("mirror-with-wrong-ca-worker", "nodes");
    expect(problem).toMatch(/^worker i-\w+, step register: /);
    expect(problem).toMatch(UNTRUSTED);
  });
});
