/**
 * Short-lived talosconfigs, the daily check and `verify`, on real nodes. moto stands in for STS and KMS. For `verify`, a
 * routing rule stands in for Cilium, and the node's audit file for the forwarder and CloudWatch.
 */
import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type Document, parse, parseAllDocuments } from "yaml";
import { withTalosClient } from "../../../operations/reconcile/session";
import { TalosClient } from "../../../operations/talos/client";
import type { VerifyResultRow } from "../../../operations/verify/verify";
import { encryptTextWithAge } from "../../../pki/age";
import { renderBundle } from "../../../pki/bundle-yaml";
import { createSelfSignedCa } from "../../../pki/certificate-authority";
import { issueClientCertificateAndKey } from "../../../pki/client-certificate";
import { Site } from "../../rigs/drills/site";
import { BUSYBOX } from "../../rigs/lab/images";
import { builtProgram } from "../../rigs/lab/programs";
import { until } from "../../rigs/lab/until";
import { readOutput } from "./cilium-cluster";
import { sendPlannedAdmission } from "./planned-admission";

const NODE = "control-plane-a";
const KEPT = ".palisade/cluster-access/drill.talosconfig";

let site: Site;

const kubectl = async (...args: string[]) => (await site.cluster.kubectl(args)).stdout;
const exec = (command: string, ...more: string[]) => site.command(["talosconfig", "--exec", command, ...more]);
const addressOf = (node: string) => site.cluster.lab.nodes[node]?.address.split("/")[0] ?? "";

beforeAll(async () => {
  // This lab installs no sensors.
  const addOns = { falco: { enabled: false }, logs: { enabled: false } };
  site = await Site.start("watched", {
    "controlPlane.count": 1,
    // The cluster-wide default deny needs Cilium, which this lab lacks.
    "network.defaultDeny": false,
    addOns,
    protection: { disposable: true },
  });
  await site.form();
  await until(async () => (await kubectl("get", "nodes")).match(/ Ready/g)?.length === 2, 180, 2);
  await sendPlannedAdmission(site, "apply");
});
afterEach(() => {
  site.fault = undefined;
});
afterAll(() => site?.stop());

describe("a talosconfig", () => {
  test.each([
    ["os:reader", "yes no no"],
    ["os:operator", "yes yes no"],
    ["os:admin", "yes yes yes"],
  ])("of %s may read logs, defragment etcd, read the configuration: %s", async (role, wanted) => {
    rmSync(KEPT, { force: true });
    const tried = await exec(
      'for one in "logs apid" "etcd defrag" "get machineconfig"; do talosctl $one >/dev/null && echo yes || echo no; done',
      "--role",
      role,
    );
    expect({ ...tried, stdout: tried.stdout.trim().replaceAll("\n", " ") }).toEqual({
      code: 0,
      stdout: wanted,
      said: expect.stringMatching(wanted.includes("no") ? /PermissionDenied/ : /.*/),
    });
    expect(existsSync(KEPT)).toBe(false);
  });

  test("works on a worker, is in no variable, and passes the exit code on", async () => {
    const { code, stdout } = await exec(
      "talosctl get machinetype; env | grep -c 'contexts\\|SESSION_TOKEN'; exit 7",
      "--node",
      addressOf("worker-general"),
    );
    expect([code, stdout]).toEqual([7, expect.stringMatching(/worker\n0\n$/)]);
  });

  test("is signed by KMS for the caller, is recorded, and expires", async () => {
    const file = site.file("short");
    expect(await site.command(["talosconfig", "--hours", "0.003", "-o", file])).toMatchObject({ code: 0 });
    const works = async () =>
      (await site.cluster.lab.run(builtProgram("talosctl"), ["--talosconfig", file, "version"])).code === 0;
    expect(await works()).toBe(true);
    const { subject, serialNumber } = new X509Certificate(
      atob(parse(readFileSync(file, "utf8")).contexts["palisade-drill"].crt),
    );
    const [signed, record] = site.logged.slice(-2).map((line) => JSON.parse(line));
    expect([signed, record]).toMatchObject([{ what: "signed" }, { what: "issued", role: "os:reader", serialNumber }]);
    expect(subject).toBe(`CN=${record.person}\nO=os:reader\nO=${record.person}`);
    expect(await until(async () => !(await works()), 20, 2)).toBe(true);
  });

  test("that IAM denies comes with what to do", async () => {
    const denied = { status: 403, text: "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>" };
    site.fault = ({ action }) => (action === "sts:AssumeRole" ? denied : undefined);
    expect(await exec("true", "--role", "os:admin")).toMatchObject({
      code: 2,
      said: expect.stringMatching(/MFA.*access.talos.admin/),
    });
  });

  test("comes from the encrypted bundle while AWS is down", async () => {
    const recipient = site.plan.backups?.backup.variables["SECRETS_RECIPIENTS"] ?? "";
    writeFileSync(site.file("bundle.age"), await encryptTextWithAge(renderBundle(site.secrets), [recipient]));
    site.fault = () => ({ status: 503, text: "" });
    const glass = ["--role", "os:admin", "--secrets", site.file("bundle.age"), "--identity"];
    expect(await exec("talosctl get machineconfig", ...glass, site.file("secrets.txt"))).toMatchObject({ code: 0 });
    expect(await exec("true", ...glass, site.file("snapshots.txt"))).toMatchObject({ code: 2 });
  });
});

test("the daily check passes for four CAs, both nodes, the API and etcd", async () => {
  const { answer, error } = await site.call("certificate-monitor");
  expect(error).toBeUndefined();
  expect(answer).toHaveLength(11);
});

async function verified(seconds: number) {
  const { code, stdout, said } = await site.command([
    "verify",
    "--image",
    BUSYBOX,
    "--seconds",
    String(seconds),
    "--json",
  ]);
  const rows = JSON.parse(stdout || said) as VerifyResultRow[];
  return { code, rows, failed: rows.filter(({ result }) => result === "FAIL").map(({ id }) => id) };
}

async function dropPodTraffic(verb: "add" | "del"): Promise<void> {
  for (const name of Object.keys(site.cluster.lab.nodes)) {
    const pid = readFileSync(site.file(`nodes/${name}/pid`), "utf8");
    await site.cluster.lab.run("nsenter", [
      "-t",
      pid,
      "-n",
      "ip",
      "rule",
      verb,
      "to",
      site.plan.machines.cluster.podCidr,
      "blackhole",
    ]);
  }
}

test("verify passes, and deletes its namespace", async () => {
  site.fault = ({ action, body }) => {
    if (action !== "logs:FilterLogEvents") return undefined;
    const [name = "?"] = /palisade-verify-\w+/.exec(String(body)) ?? [];
    const lines = readFileSync(site.file(`nodes/${NODE}/disk/var/log/audit/kube/kube-apiserver.log`), "utf8")
      .split("\n")
      .slice(0, -1);
    return {
      text: JSON.stringify({
        events: lines.filter((line) => JSON.parse(line).objectRef?.name === name).map((message) => ({ message })),
      }),
    };
  };
  const enforced = until(async () => (await kubectl("get", "networkpolicies", "-A")) !== "", 120, 0.3).then(() =>
    dropPodTraffic("add"),
  );
  const { code, stdout, said } = await site.command(["verify", "--image", BUSYBOX]);
  await enforced;
  await dropPodTraffic("del");
  process.stderr.write(stdout);
  expect([code, stdout.match(/ pass /g)?.length ?? said]).toEqual([0, 10]);
  expect(await kubectl("get", "namespaces")).not.toMatch(/verify\S+ +Active/);
});

/** Four settings of the API server at once, because each restart takes a while. */
async function weakenApiServer(): Promise<void> {
  const { os } = site.secrets.certs;
  const client = await issueClientCertificateAndKey({
    authority: os,
    commonName: "test",
    organizations: ["os:admin"],
    now: new Date(),
    hours: 1,
  });
  const address = addressOf(NODE);
  await withTalosClient(
    TalosClient.configured(await site.cluster.lab.reach(address, 50000), address, os.crt, client),
    async (talos) => {
      const documents = parseAllDocuments(await talos.configuration()) as Document[];
      const set = (kind: string, path: string, value: unknown) =>
        documents.find((one) => one.get("kind") === kind)?.setIn(path.split("."), value);
      set("KubeAuthenticationConfig", "configuration.anonymous.enabled", true);
      set("KubeAdmissionControlConfig", "configuration.defaults.enforce", "privileged");
      // Talos reserves the usual spelling of this argument.
      set("KubeAPIServerConfig", "extraArgs.tls_min_version", "VersionTLS12");
      const secretbox = { keys: [{ name: "key2", secret: site.secrets.secretboxEncryptionSecret }] };
      set("KubeEtcdEncryptionConfig", "config.resources", [
        { resources: ["secrets"], providers: [{ identity: {} }, { secretbox }] },
      ]);
      await talos.applyConfiguration(
        documents.map((one) => one.toString({ lineWidth: 0, directives: false })).join("---\n"),
      );
    },
  );
  const isWeak = async () =>
    (await kubectl("run", "weak", `--image=${BUSYBOX}`, "--privileged", "--dry-run=server")) !== "";
  expect(await until(isWeak, 240, 2)).toBe(true);
  await site.reconcile();
}

const NO_LINES: Site["fault"] = ({ action }) => (action === "logs:FilterLogEvents" ? { text: "{}" } : undefined);

test("a network that ignores policies, missing audit lines and a CA near its end fail their checks, and no others", async () => {
  site.fault = NO_LINES;
  const now = new Date(Date.now() - 3290 * 86_400_000);
  Object.assign(site.secrets.certs, {
    etcd: await createSelfSignedCa({ algorithm: "ECDSA-P256", organization: "etcd", now }),
  });
  await site.configure({});
  expect(await verified(30)).toMatchObject({ code: 1, failed: ["INF-20", "MON-05", "CRT-07"] });
  expect((await site.call("certificate-monitor")).error?.message).toMatch(
    /^step inspect: the etcd CA has 359 days left; see/,
  );
});

describe("verify", () => {
  const ADMISSION = "admission as planned";
  const [POLICY, BINDING] = ["validatingadmissionpolicy", "validatingadmissionpolicybinding"];
  const change = (...args: string[]) => readOutput(site.cluster.kubectl(args));
  const patch = (kind: string, name: string, spec: object) =>
    change("patch", kind, name, "--type=merge", `--patch=${JSON.stringify({ spec })}`);

  async function findRow(check: string): Promise<VerifyResultRow | undefined> {
    site.fault = NO_LINES;
    return (await verified(1)).rows.find((row) => row.check === check);
  }

  afterAll(async () => {
    await sendPlannedAdmission(site, "delete");
    // The next test needs a pod in the default namespace.
    await until(async () => (await kubectl("run", "try", `--image=${BUSYBOX}`, "--dry-run=server")) !== "", 30, 1);
  });

  test("finds a network policy that allows everything", async () => {
    const spec = { podSelector: {}, policyTypes: ["Ingress", "Egress"], ingress: [{}], egress: [{}] };
    const policy = { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata: { name: "all" }, spec };
    await readOutput(site.cluster.kubectl(["create", "--filename=-"], { input: JSON.stringify(policy) }));
    const row = await findRow("default deny holds");
    await change("delete", "networkpolicy", "all");
    expect(row).toMatchObject({
      result: "FAIL",
      seen: expect.stringContaining("everything is allowed by NetworkPolicy default/all (ingress, egress)"),
    });
  });

  test("accepts the API server's defaults", async () => {
    await sendPlannedAdmission(site, "apply");
    expect(await findRow(ADMISSION)).toMatchObject({
      result: "pass",
      seen: expect.stringMatching(/^\d+ policies and bindings/),
    });
  });

  test("finds a missing binding, a narrower selector and a changed policy, and names an accepted change", async () => {
    const services = "services-have-no-external-ips";
    await change("delete", BINDING, "pods-stay-off-control-plane-nodes");
    await patch(BINDING, "images-need-a-version", { matchResources: { objectSelector: { matchLabels: { a: "" } } } });
    const rule = { apiGroups: [""], apiVersions: ["v1"], resources: ["services"], operations: ["CREATE"] };
    await patch(POLICY, services, {
      matchConstraints: { resourceRules: [rule] },
      validations: [{ expression: "object.replicas > 1" }],
    });
    await patch(BINDING, "host-paths-stay-in-kube-system", { validationActions: ["Warn"] });
    await change("label", BINDING, "host-paths-stay-in-kube-system", "palisade/verify=accepted");
    const row = await findRow(ADMISSION);
    expect(row?.result).toBe("FAIL");
    for (const problem of [
      "missing: binding pods-stay-off-control-plane-nodes",
      "binding images-need-a-version (matchResources.objectSelector)",
      `policy ${services} (matchConstraints.resourceRules, validations)`,
      "accepted: binding host-paths-stay-in-kube-system (validationActions)",
    ])
      expect(row?.seen).toContain(problem);
  });
});

test("the other checks fail with a weakened API server, a node of another CA and a control plane that doesn't answer", async () => {
  site.fault = NO_LINES;
  await kubectl("run", "unguarded", `--image=${BUSYBOX}`);
  await site.cluster.lab.terminate("worker-general");
  await site.cluster.lab.startNode({ name: "stranger", address: site.cluster.planned.nodes.at(-1)?.address ?? "" });
  await site.account.runInstance("10.20.16.99", "z");
  await weakenApiServer();
  const { rows } = await verified(1);
  expect(rows.filter(({ result }) => result !== "FAIL")).toEqual([]);
  expect(rows.find(({ id }) => id === "INF-20")?.seen).toMatch(
    /^no such policy in default, which network\.defaultDeny would cut off; /,
  );
  expect((await site.call("certificate-monitor")).error?.message).toMatch(
    /has another CA.*10.20.16.99 does not answer/,
  );
});
