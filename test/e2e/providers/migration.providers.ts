/**
 * Three programs that others wrote run from their own charts after one `up`, with only the entries that Palisade
 * prints. test/rigs/README.md lists what is real here. The tests build on each other, and every address is the lab's.
 */
import { randomBytes } from "node:crypto";
import { chmodSync, cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SecretsManager } from "@aws-sdk/client-secrets-manager";
import { readStackFile } from "../../../config/read/stack-file";
import { copyExampleProject } from "../../../dev/example-project";
import { FLUX_ADD_ON } from "../../../model/add-ons/flux";
import type { StatusRow } from "../../../operations/status";
import { linkPolicyPack } from "../../rigs/engine/project";
import { getOrCreateLabCa, issueServerCertificate } from "../../rigs/lab/lab-ca";
import { freeAddress } from "../../rigs/lab/planned-cluster";
import { prioritizeProcesses } from "../../rigs/lab/priority";
import { builtProgram } from "../../rigs/lab/programs";
import { build } from "../../rigs/lab/run";
import { WebBalancer } from "../../rigs/lab/web-balancer";
import { readOutput, retry } from "../lab/cilium-cluster";
import { connectStackToLab } from "./lab-stack";
import { createProject, ENVIRONMENT, MANIFESTS, runPalisade, TEAM_GROUP, WEB, WEB_CHART } from "./migration-project";
import { applyFix, applyPrintedSuppressions, readPrintedFixes } from "./printed-fixes";

const NEEDS_POLICY = "objects-must-have-what-they-need";
/** The processes whose time limits a busy machine breaks first. */
const URGENT = /^(?:\S*envoy -c|clang|\/usr\/local\/\w+\/(?:etcd|kube[\w-]+)) /;
const API_KEY = randomBytes(16).toString("hex");

let project: Awaited<ReturnType<typeof createProject>>;
let site: Awaited<ReturnType<typeof connectStackToLab>>;
let prioritizer: NodeJS.Timeout | undefined;
const start = Date.now();

function report(text: string): void {
  process.stderr.write(`${String(Math.round((Date.now() - start) / 1000)).padStart(5)} s  ${text}\n`);
}

function runInProject(...words: string[]): ReturnType<typeof runPalisade> {
  const result = runPalisade(project.folder, ...words);
  report(`$ npx palisade ${words.join(" ")}\n${result.output}`);
  return result;
}

const preview = () => runInProject("preview", ENVIRONMENT);

function checkManifests(): ReturnType<typeof runPalisade> {
  expect(runInProject("admission-rules", ENVIRONMENT, WEB.namespace, "--out", "rules.json").code).toBe(0);
  const chart = `pushgateway=charts/${WEB_CHART.name}`;
  return runInProject("check-manifests", "--rules", "rules.json", "--chart", chart, "deploy");
}

/** Pastes what a command has printed, and returns the instructions. */
function paste(output: string): readonly string[] {
  const fixes = readPrintedFixes(output);
  for (const fix of fixes) applyFix(project.files, fix);
  return [...new Set(fixes.map(({ instruction }) => instruction))].sort();
}

const kubectl = (namespace: string, line: string, ...more: string[]) =>
  readOutput(site.kubectl(`--namespace=${namespace}`, ...line.split(" "), ...more));

/** Copies the user's files to the engine's project, where Palisade is source code and not a package, and runs `up`. */
async function deploy(onStep?: (urn: string) => void): Promise<void> {
  for (const name of ["charts", "values.yaml", "policy/suppressions.yaml"])
    cpSync(join(project.folder, name), join(site.project, name), { recursive: true });
  const program = readFileSync(project.files.program, "utf8")
    .replace('"palisade";', '"./program/deploy";\nimport * as lab from "./test/rigs/drills/program/lab-add-ons";')
    .replace("  const cluster =", "  pulumi.runtime.registerStackTransformation(lab.skipMissingPrograms);\n$&");
  writeFileSync(join(site.project, "index.ts"), program);
  await site.stack.configure(readStackFile(project.folder, ENVIRONMENT));
  const variables = { PALISADE_HELM: builtProgram("helm") };
  try {
    const { log } = await site.run("up", { variables, policiesOf: site.project, ...(onStep && { onStep }) });
    expect(log.policyPacks).toHaveLength(1);
  } catch (error) {
    await site.printDiagnostics();
    throw error;
  }
}

function findWorker(): { readonly name: string; readonly instance: string; readonly address: string } {
  const [name, node] = Object.entries(site.lab.nodes).find(([one]) => one.startsWith("worker-")) ?? [];
  if (name === undefined || node === undefined) throw new Error("the lab has no worker");
  return { name, instance: node.instance, address: node.address.split("/")[0] ?? "" };
}

/** SIMULATED: folders of the worker take the place of the EBS driver, as volumes of the default StorageClass. */
async function provideVolumes(): Promise<void> {
  const storageClassName = await kubectl("default", "get storageclasses --output=jsonpath={.items[0].metadata.name}");
  for (const name of ["primary", "replica"]) {
    const path = `/var/lib/lab-volumes/${name}`;
    const folder = join(site.lab.folder, "nodes", findWorker().name, "disk", path);
    mkdirSync(folder, { recursive: true });
    chmodSync(folder, 0o777);
    const spec = { storageClassName, capacity: { storage: "1Gi" }, accessModes: ["ReadWriteOnce"], hostPath: { path } };
    await readOutput(site.apply({ apiVersion: "v1", kind: "PersistentVolume", metadata: { name }, spec }));
  }
}

async function readFluxRows(): Promise<readonly StatusRow[]> {
  const { stdout, stderr } = await site.command("status", "--json");
  if (!stdout.startsWith("{")) throw new Error(stdout + stderr);
  const rows = (JSON.parse(stdout).checks as readonly StatusRow[]).filter(({ name }) => name === "flux");
  report(`status: ${JSON.stringify(rows)}`);
  return rows;
}

beforeAll(async () => {
  for (const programs of ["helm", "kubectl"]) build(programs);
  project = await createProject();
});

afterAll(async () => {
  clearInterval(prioritizer);
  await site?.stop();
  if (project !== undefined) rmSync(project.folder, { recursive: true });
});

describe("before the deployment", () => {
  it("prints the entries that the two charts of the program lack", () => {
    const { output } = preview();
    expect(paste(output)).toEqual([
      'Add to allow of the ApplicationNamespace "cache"',
      'Add to allow of the ApplicationNamespace "external-secrets"',
    ]);
    const accepted = applyPrintedSuppressions(project.folder, output);
    expect(accepted.map(({ urn }) => urn.split("::").at(-1))).toEqual(["external-secrets"]);
  });

  it("prints the entries that the team's HelmRelease lacks", () => {
    expect(paste(checkManifests().output)).toContain(`Set in ${WEB.namespace} in gitOps.repositories`);
  });

  it("passes without a warning about a need once they are pasted", () => {
    const [previewed, checked] = [preview(), checkManifests()];
    expect([previewed.code, checked.code]).toEqual([0, 0]);
    expect(previewed.output).not.toContain(NEEDS_POLICY);
    expect(checked.output).toMatch(/ 0 denied, 0 with warnings, 0 undecided/);
    expect(readPrintedFixes(previewed.output + checked.output)).toEqual([]);
  });

  it("has exactly those entries in examples/external-secrets", () => {
    const readEntries = (program: string) =>
      /"external-secrets", \{\s+cluster,(.*?)\}\);/s.exec(program)?.[1]?.replaceAll(/[\s,]/g, "");
    expect(readEntries(project.example)).toContain("kubernetes-api");
    expect(readEntries(project.example)).toBe(readEntries(readFileSync(project.files.program, "utf8")));
  });

  it("passes that example as it is published", () => {
    const folder = copyExampleProject("external-secrets");
    cpSync(join(project.folder, "charts"), join(folder, "charts"), { recursive: true });
    const { code, output } = runPalisade(folder, "preview");
    rmSync(folder, { recursive: true });
    expect({ code, output }).toEqual({ code: 0, output: expect.not.stringContaining(NEEDS_POLICY) });
  });
});

describe("the first up", () => {
  beforeAll(() => {
    for (const programs of ["lab", "add-ons", "flux", "external-secrets"]) build(programs);
  }, 7_200_000);

  it("succeeds, with the policy pack", async () => {
    site = await connectStackToLab("migration", readStackFile(project.folder, ENVIRONMENT), {
      workloads: "migration",
      addOns: [FLUX_ADD_ON],
      real: ["kubernetes"],
    });
    prioritizer = setInterval(() => prioritizeProcesses(site.lab, URGENT), 10_000);
    linkPolicyPack(site.project);
    await new SecretsManager(site.account.settings).createSecret({ Name: "shop/api-key", SecretString: API_KEY });
    site.services.charts.publishFolder("prometheus", join(project.folder, "charts", WEB_CHART.name));
    for (const [name, text] of Object.entries(MANIFESTS)) site.services.git.commit(name, text);

    let volumes: Promise<unknown> | undefined;
    await deploy((urn) => {
      const [milestone] = /(?:Instance|Release|Kustomization)::.*$/.exec(urn) ?? [];
      if (milestone !== undefined) report(`creating ${milestone}`);
      if (milestone === "Release::valkey") volumes ??= retry(provideVolumes, 300).catch((error) => error);
    });
    expect(await volumes).toBeUndefined();
    report("up has ended");
  }, 3_600_000);

  it("gives Valkey a replica that returns what was written to the primary", async () => {
    const ask = (pod: number, line: string) => kubectl("cache", `exec valkey-${pod} -- valkey-cli ${line}`);
    const value = randomBytes(8).toString("hex");
    expect(await ask(0, `set order ${value}`)).toBe("OK");
    await retry(async () => expect(await ask(1, "get order")).toBe(value));
    expect(await ask(1, "info replication")).toMatch(/role:slave.*master_link_status:up/s);
  });

  it("brings the value from Secrets Manager into a pod, with the PodRole of External Secrets", async () => {
    expect(await kubectl("shop", "exec deployment/web -- cat /secrets/api-key")).toBe(API_KEY);
    const { requests, rejectedTokens } = site.services.aws;
    const actions = (requests.get("pod-external-secrets") ?? []).map(([{ action }]) => action);
    expect([[...new Set(actions)], [...rejectedTokens]]).toEqual([["secretsmanager:GetSecretValue"], []]);
  });

  it("lets the API server call the webhook of External Secrets, which rejects an invalid object", async () => {
    const metadata = { name: "empty", namespace: "shop" };
    const spec = { secretStoreRef: { kind: "ClusterSecretStore", name: "shop" } };
    const { stderr } = await site.apply({
      apiVersion: "external-secrets.io/v1",
      kind: "ExternalSecret",
      metadata,
      spec,
    });
    expect(stderr).toMatch(/admission webhook .* denied the request: either data or dataFrom/);
  });

  it("serves the web application that Flux's Helm controller has installed, through the gateway", async () => {
    await kubectl(WEB.namespace, "wait helmrelease/pushgateway --for=condition=Ready --timeout=280s");
    const { plan } = site.loaded;
    const [gateway] = plan.gateways;
    if (gateway === undefined) throw new Error("the plan has no gateway");
    // Without a hosted zone, the user provides the certificate.
    const { key, certificate } = issueServerCertificate(site.lab.folder, [WEB.host]);
    await kubectl("gateway", `create secret tls ${gateway.name}`, `--key=${key}`, `--cert=${certificate}`);
    const balancer = await WebBalancer.start(site.lab, gateway, freeAddress(plan, gateway.loadBalancer.segment, 3));
    const worker = findWorker();
    await balancer.register(worker.instance, worker.address);

    const options = ["--noproxy", "*", "-fsS", "--max-time", "10", "--connect-to", `::${balancer.address}:`];
    const request = (path: string, ...more: string[]) => {
      const trusted = ["--cacert", getOrCreateLabCa().certificate];
      return readOutput(site.lab.run("curl", [...options, ...trusted, ...more, `https://${WEB.host}${path}`]));
    };
    await retry(() => request("/metrics/job/migration", "--data-binary", "programs_running 3\n"), 240);
    expect(await request("/")).toMatch(/<title>Prometheus Pushgateway.*programs_running/s);
  });
});

describe("afterwards", () => {
  const ask = ["exec", "--namespace=shop", "deployment/web", "--", "sh", "-c"];
  const ping = () => site.kubectl(...ask, "(echo PING; sleep 2) | timeout 8 nc valkey.cache 6379");
  const patchAsTeam = (spec: object) =>
    site.kubectl(
      ...[
        "patch",
        "kustomization/applications",
        `--namespace=${WEB.namespace}`,
        "--type=merge",
        "--field-manager=flux",
      ],
      ...[`--patch=${JSON.stringify({ spec })}`, "--as=sso:alice", `--as-group=sso:${TEAM_GROUP}`],
    );

  it("prints no further entry in diagnose for the three programs", async () => {
    for (const namespace of ["cache", "external-secrets", WEB.namespace]) {
      const output = await readOutput(site.command("diagnose", "--namespace", namespace));
      report(`$ npx palisade diagnose --namespace ${namespace}\n${output}`);
      expect(readPrintedFixes(output)).toEqual([]);
    }
  });

  it("lets the team suspend its repository, and change nothing else of it", async () => {
    expect(await readFluxRows()).toMatchObject([{ state: "ok" }]);
    expect((await patchAsTeam({ path: "./other" })).stderr).toContain("only spec.suspend");
    await readOutput(patchAsTeam({ suspend: true }));
    expect(await readFluxRows()).toMatchObject([{ state: "ok", detail: expect.stringContaining("1 suspended") }]);
  });

  it("prints the entries for a dropped connection in diagnose, and with them the connection works", async () => {
    expect((await ping()).stdout).toBe("");
    const output = await readOutput(site.command("diagnose", "--namespace", "shop"));
    report(`$ npx palisade diagnose --namespace shop\n${output}`);
    expect(paste(output)).not.toEqual([]);
    // The next test needs an `up` that updates the Kustomization.
    const { stackFile } = project.files;
    writeFileSync(stackFile, readFileSync(stackFile, "utf8").replace("path: ./deploy", "path: ./deploy/"));
    await deploy();
    await retry(async () => expect((await ping()).stdout).toContain("+PONG"));
  });

  it("has kept the suspension through that up, until the team ends it", async () => {
    const read = () =>
      kubectl(WEB.namespace, "get kustomization/applications", "-ojsonpath={.spec.path} {.spec.suspend}");
    expect(await read()).toBe("./deploy/ true");
    await readOutput(patchAsTeam({ suspend: null }));
    expect(await read()).toBe("./deploy/");
  });

  it("names a source in status that is stuck because its server is gone", async () => {
    site.services.git.stop();
    const now = `reconcile.fluxcd.io/requestedAt=${Date.now()}`;
    await kubectl(WEB.namespace, "annotate --overwrite gitrepository/applications", now);
    const detail = expect.stringContaining(`GitRepository ${WEB.namespace}/applications is stuck`);
    await retry(async () => expect(await readFluxRows()).toContainEqual(expect.objectContaining({ detail })), 240);
  });

  it("destroys everything", async () => {
    await site.run("destroy");
    expect(site.stack.exported().deployment.resources ?? []).toEqual([]);
  });
});
