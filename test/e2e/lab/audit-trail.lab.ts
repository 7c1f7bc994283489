/**
 * Names in Talos' log, `kubernetes.adminKubeconfigHours` and `logs.privilegeAlarms`, on a single control plane node.
 * Palisade's own evaluators stand in for Fluent Bit and CloudWatch, a mock for the user's ARN, and BusyBox for Cilium.
 */
import { randomUUID, X509Certificate } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { parse } from "yaml";
import { loadEnvironment } from "../../../cli/lib/environment";
import { soleControlPlaneNodeStatusSchema } from "../../../model/control-plane/single-node";
import { getAlarmLinePattern, planLogAlarms } from "../../../model/monitoring/log-alarms";
import { signOperatorCertificate } from "../../../operations/access/operator";
import { matchesFilterPattern } from "../../../policy/monitoring/filter-patterns";
import type { AwsCall, Reply } from "../../rigs/drills/moto";
import { Site } from "../../rigs/drills/site";
import { BUSYBOX } from "../../rigs/lab/images";
import { builtProgram } from "../../rigs/lab/programs";
import { until } from "../../rigs/lab/until";
import { readOutput } from "./cilium-cluster";
import { sendPlannedAdmission } from "./planned-admission";
import { readLogLines } from "./talos-strangers";

const NODE = "control-plane-a";
/** Longer than the 64 characters that X.509 has for a common name. */
const USER = "arn:aws:sts::111122223333:assumed-role/AWSReservedSSO_Platform_0123456789abcdef/alice+ops@example.com";
const USER_ROLES = ["arn:aws:iam::111122223333:role/aws-reserved/sso.amazonaws.com/*AWSReservedSSO_Platform_*"];
const [BINDING, EXEC] = ["alert-cluster-binding", "alert-system-exec"];

type AuditEvent = {
  readonly verb: string;
  readonly stage: string;
  readonly requestURI: string;
  readonly user: { readonly username: string; readonly groups: readonly string[] };
  readonly objectRef?: { readonly resource?: string; readonly subresource?: string };
};

let site: Site;

const readConfig = () => loadEnvironment({ environment: site.plan.environment, file: site.file("stack.yaml") }).config;
const readAuditLines = () => readLogLines(site, NODE, "audit/kube/kube-apiserver.log").slice(0, -1);
const readAuditEvents = () => readAuditLines().map((line) => JSON.parse(line) as AuditEvent);
const talosctl = (role: string, words: string) =>
  site.command(["talosconfig", "--role", role, "--exec", `talosctl ${words}`]);

/** Waits for lines with a text, because Talos writes its log files only every 15 seconds. */
async function findLines(log: string, text: string): Promise<readonly string[]> {
  const read = () => readLogLines(site, NODE, log).filter((line) => line.includes(text));
  expect(await until(() => read().length > 0, 45)).toBe(true);
  return read();
}

function listTalosAlarmLines(): readonly string[] {
  const pattern = new RegExp(getAlarmLinePattern(readConfig(), "alert-talos-api"));
  return readLogLines(site, NODE, "apid.log*").filter((line) => pattern.test(line));
}

function listAlarms(events: readonly AuditEvent[]): readonly string[] {
  return planLogAlarms(readConfig())
    .filter(({ pattern }) => events.some((event) => matchesFilterPattern(pattern, event)))
    .map(({ key }) => key);
}

/** Runs kubectl as `palisade-operator`, or with another of the site's kubeconfigs. */
function kubectl(words: string, { file = "operator", websockets = true, input = "" } = {}) {
  const program = [`KUBECTL_REMOTE_COMMAND_WEBSOCKETS=${websockets}`, builtProgram("kubectl")];
  return site.cluster.lab.run("env", [...program, "--kubeconfig", site.file(file), ...words.split(" ")], { input });
}

/** Runs requests, and returns the audit events since then. */
async function record(send: () => Promise<unknown>): Promise<readonly AuditEvent[]> {
  const start = readAuditLines().length;
  await send();
  const marker = randomUUID();
  await kubectl(`get --raw /${marker}`);
  expect(await until(() => readAuditLines().some((line) => line.includes(marker)), 30)).toBe(true);
  return readAuditEvents().slice(start);
}

function intercept({ action, headers, body }: AwsCall): Reply | undefined {
  const name = action.split(":")[1];
  if (name === "GetCallerIdentity" && headers["x-amz-security-token"] === undefined)
    return { text: `<${name}Response><${name}Result><Arn>${USER}</Arn></${name}Result></${name}Response>` };
  if (name === "LookupEvents") return { text: "{}" };
  if (name !== "FilterLogEvents") return undefined;
  const [namespace = "none"] = /palisade-verify-\w+/.exec(String(body)) ?? [];
  const lines = readAuditLines().filter((line) => line.includes(namespace));
  return { text: JSON.stringify({ events: lines.map((message) => ({ message })) }) };
}

/** Starts a pod that `diagnose` takes for Cilium's agent. With `stdinOnce`, an attach ends with its input. */
async function startPod(namespace: string): Promise<void> {
  const container = {
    name: "cilium-agent",
    image: BUSYBOX,
    command: ["/bin/busybox", "cat"],
    stdin: true,
    stdinOnce: true,
  };
  const metadata = { name: "agent", namespace, labels: { "k8s-app": "cilium" } };
  const spec = { tolerations: [{ operator: "Exists" }], containers: [container], terminationGracePeriodSeconds: 0 };
  const input = JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata, spec });
  await site.cluster.kubectl(["create", "namespace", namespace]);
  await site.cluster.kubectl(["label", "namespace", namespace, "pod-security.kubernetes.io/enforce=privileged"]);
  // Kubernetes' controllers create the service account later than the API starts.
  await until(async () => (await site.cluster.kubectl(["create", "--filename=-"], { input })).code === 0, 180, 2);
}

/** Fetches a kubeconfig with talosctl, and returns the hours for which its certificate is still valid. */
async function fetchKubeconfig(file: string): Promise<number> {
  expect(await talosctl("os:admin", `kubeconfig ${site.file(file)}`)).toMatchObject({ code: 0 });
  expect(await kubectl("get nodes", { file })).toMatchObject({ code: 0 });
  const { users } = parse(readFileSync(site.file(file), "utf8"));
  const { validTo } = new X509Certificate(atob(users[0].user["client-certificate-data"]));
  return (Date.parse(validTo) - Date.now()) / 3_600_000;
}

beforeAll(async () => {
  site = await Site.start("audit-trail", {
    "controlPlane.count": 1,
    protection: { disposable: true },
    // A test turns both on in the running node.
    "kubernetes.adminKubeconfigHours": 8760,
    "logs.auditWrites": false,
    "access.talos.admin": USER_ROLES,
    "access.talos.reader": USER_ROLES,
  });
  await site.launch(NODE);
  site.cluster.startAddOns();
  await site.reconcile();
  for (const namespace of ["kube-system", "flux-system", "team"]) await startPod(namespace);
  await sendPlannedAdmission(site, "apply");
  const server = await site.cluster.lab.reach(site.plan.controlPlane.nodes[0]?.address ?? "", 6443);
  const api = { server, name: site.plan.access.kubernetes.serverName, authority: site.secrets.certs.k8s.crt };
  const { crt, key } = await signOperatorCertificate(site.secrets, api, new Date());
  const kubeconfig = parse(readFileSync(site.file("kubeconfig"), "utf8"));
  kubeconfig.users[0].user = { "client-certificate-data": btoa(crt), "client-key-data": btoa(key) };
  writeFileSync(site.file("operator"), JSON.stringify(kubeconfig), { mode: 0o600 });
  await readOutput(site.cluster.kubectl(["wait", "-A", "pod", "-l", "k8s-app=cilium", "--for=condition=Ready"]));
  site.fault = intercept;
});
afterAll(() => site?.stop());

test("provisioning, the controllers, a backup, verify and diagnose raise no alarm", async () => {
  await record(async () => {
    expect((await site.call("etcd-backup")).error).toBeUndefined();
    const verified = await site.command(["verify", "--role", "admin", "--image", BUSYBOX, "--json"]);
    expect(JSON.parse(verified.stdout || verified.said)).toContainEqual(expect.objectContaining({ result: "pass" }));
    for (const flags of [[], ["--namespace", "team"]])
      expect((await site.command(["diagnose", ...flags])).stdout).toContain("this machine reaches the API");
  });
  await talosctl("os:reader", "mounts");
  await findLines("apid.log*", "MachineService/Mounts]");
  const events = readAuditEvents();
  const writers = events
    .filter(({ verb, objectRef }) => objectRef?.resource === "clusterrolebindings" && !/get|list|watch/.test(verb))
    .map(({ user }) => user.username);
  process.stderr.write(`${events.length} audit events, with ${writers.length} writes of ClusterRoleBindings\n`);
  expect(new Set(writers)).toEqual(new Set(["system:apiserver", "talos:admin", "palisade-reconcile"]));
  // Only the group has a binding, so the name also works in a cluster that an earlier release has deployed.
  expect(events.find(({ objectRef }) => objectRef?.subresource === "exec")).toMatchObject({
    user: { username: "palisade-diagnose", groups: [expect.stringMatching(/^palisade:operators:/), expect.anything()] },
    responseStatus: { code: 101 },
  });
  expect([listAlarms(events), listTalosAlarmLines()]).toEqual([[], []]);
});

describe("Talos' log", () => {
  test.each([
    ["memory", "OK [/machine.MachineService/Memory]"],
    ["read /etc/hosts", "PermissionDenied [/machine.MachineService/Read]"],
  ])("has the caller's ARN for talosctl %s", async (words, start) => {
    await talosctl("os:reader", words);
    for (const log of ["apid.log*", "machined.log*"])
      expect(await findLines(log, start)).toContainEqual(expect.stringContaining(USER));
  });

  test("matches the alarm for talosctl config new, and names the caller", async () => {
    expect(await talosctl("os:admin", `config new ${site.file("new")}`)).toMatchObject({ code: 0 });
    const [line] = await findLines("apid.log*", "GenerateClientConfiguration]");
    expect(line).toContain(USER);
    expect(listTalosAlarmLines()).toContain(line);
  });
});

test.each(["get machineconfig", "kubeconfig -", "etcd defrag", "config new FILE"])(
  "a reader with a name is denied talosctl %s",
  async (words) => {
    expect(await talosctl("os:reader", words.replace("FILE", site.file("denied")))).toMatchObject({
      code: 1,
      said: expect.stringMatching(/PermissionDenied|not authorized/),
    });
  },
);

function testAuditAlarms(): void {
  const create = "create clusterrolebinding test:Admins --clusterrole=cluster-admin --user=bob";
  const label = "label clusterrolebinding test:Admins --overwrite a=b";
  const run = "agent -- /bin/busybox true";

  test.each<[string, number, string[]]>([
    [`${create} --dry-run=server`, 0, []],
    [create, 0, [BINDING]],
    [create, 1, []],
    ["get clusterrolebinding test:Admins", 0, []],
    [`${label} --dry-run=server`, 0, []],
    [`${label} --field-manager=?dryRun=All`, 0, [BINDING]],
    ["delete clusterrolebinding test:Admins --as=system:other --as-group=system:masters", 0, [BINDING]],
    [`exec -n flux-system ${run}`, 0, [EXEC]],
    [`exec -n kube-system --as=palisade-diagnose --as-group=system:masters ${run}`, 0, [EXEC]],
    [`exec -n team ${run}`, 0, []],
    ["logs -n kube-system agent", 0, []],
  ])("kubectl %s exits with %d, and raises %j", async (words, code, alarms) => {
    const events = await record(async () => expect(await kubectl(words)).toMatchObject({ code }));
    expect(listAlarms(events)).toEqual(alarms);
  });

  test("a server-side apply of a binding raises the alarm, as in up, but not as in a preview", async () => {
    const input = await readOutput(kubectl(`${create} --dry-run=client --output=json`));
    const apply = (flags: string) => record(() => readOutput(kubectl(`apply --server-side ${flags}`, { input })));
    expect(listAlarms(await apply("--dry-run=server -f -"))).toEqual([]);
    expect(listAlarms(await apply("-f -"))).toEqual([BINDING]);
    await readOutput(kubectl("delete clusterrolebinding test:Admins"));
  });

  test.each([
    [`exec -n kube-system ${run}`, true, "get"],
    [`exec -n kube-system ${run}`, false, "create"],
    ["attach -n kube-system -i agent", true, "get"],
  ])("kubectl %s raises the alarm when it starts (WebSockets: %s, verb: %s)", async (words, websockets, verb) => {
    const events = await record(() => kubectl(words, { websockets }));
    expect(listAlarms(events.filter((one) => one.verb === verb && one.stage === "ResponseStarted"))).toEqual([EXEC]);
  });
}

describe("with logs.auditWrites off", testAuditAlarms);

test("talosctl kubeconfig gives a year, and an hour once the node has rebooted with that setting", async () => {
  expect(await fetchKubeconfig("year")).toBeCloseTo(8760, 0);
  await site.configure({ "kubernetes.adminKubeconfigHours": 1, "logs.auditWrites": true });
  const take = async (step: string) => (await site.call("reconcile", { request: "single-node", step })).answer;
  const events = await record(async () => {
    expect(await take("apply")).toMatchObject({ configuration: "outdated" });
    await until(
      async () => soleControlPlaneNodeStatusSchema.safeParse(await take("inspect")).data?.apiReady === true,
      240,
      5,
    );
    expect(await take("inspect")).toMatchObject({ configuration: "current", apiReady: true });
  });
  expect(listAlarms(events)).toEqual([]);
  expect(await fetchKubeconfig("hour")).toBeCloseTo(1, 1);
  expect(await kubectl("get nodes", { file: "year" })).toMatchObject({ code: 0 });
});

describe("with logs.auditWrites on", () => {
  beforeAll(async () => {
    for (const namespace of ["kube-system", "flux-system", "team"])
      await until(async () => (await kubectl(`exec -n ${namespace} agent -- /bin/busybox true`)).code === 0, 180, 2);
  });
  testAuditAlarms();
});
