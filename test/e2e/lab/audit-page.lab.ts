/**
 * Runs each query of docs/guides/audit.md in Bash, with the real AWS CLI and jq. moto stands in for CloudWatch Logs.
 *
 * - The lines of Kubernetes, Talos and the Lambda functions come from a real node and the real bundle. This file wraps
 *   them as Fluent Bit would. A mock of STS names the callers, and a certificate stands in for single sign-on.
 * - CloudTrail's records are NOT RECORDED. They have the fields that the IAM User Guide shows in "Logging IAM and AWS
 *   STS API calls with AWS CloudTrail", and the parameter of Secrets Manager's GetSecretValue.
 */
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { delimiter } from "node:path";
import { promisify } from "node:util";
import { parse } from "yaml";
import { signOperatorCertificate } from "../../../operations/access/operator";
import { issueClientCertificateAndKey } from "../../../pki/client-certificate";
import { readBlocks } from "../../docs/pages";
import { awsVariables } from "../../rigs/aws-api/aws-api";
import { type AwsCall, type Moto, type Reply, startMoto } from "../../rigs/drills/moto";
import { Site } from "../../rigs/drills/site";
import { builtProgram } from "../../rigs/lab/programs";
import { until } from "../../rigs/lab/until";
import { loadTestEnvironment } from "../../support/stack/test-environments";
import { installAwsCli } from "../package/deployment";
import { readLogLines } from "./talos-strangers";

const [SETUP = "", ...QUERIES] = readBlocks("docs/guides/audit.md", "sh");
const { plan } = loadTestEnvironment("prod");
const ALICE = "alice@example.com";
/** The first two names contain Alice's. */
const OTHERS = ["malice@example.com", "alice@example.com.au", "bob@example.com"];
const PLATFORM = "AWSReservedSSO_Platform_0123456789abcdef";
const DEPLOY = "palisade-prod-deploy";
const DAY_MS = 86_400_000;
/** Every line arrives yesterday, so that no test depends on the time of day. */
const MIDNIGHT = (Math.floor(Date.now() / DAY_MS) - 1) * DAY_MS;
const DAY = new Date(MIDNIGHT).toISOString().slice(0, 10);

let moto: Moto;
let awsCli: string;
const actions = new Set<string>();

const getSessionArn = (name: string, role = PLATFORM) => `arn:aws:sts::111122223333:assumed-role/${role}/${name}`;

async function callLogs(action: string, input: object): Promise<void> {
  const headers = {
    authorization: `AWS4-HMAC-SHA256 Credential=stand-in/20260101/${plan.account.region}/logs/aws4_request`,
    "content-type": "application/x-amz-json-1.1",
    "x-amz-target": `Logs_20140328.${action}`,
  };
  const response = await fetch(moto.settings.endpoint, { method: "POST", headers, body: JSON.stringify(input) });
  expect(response.status).toBe(200);
}

async function store(key: string, messages: readonly string[], timestamp = MIDNIGHT + DAY_MS / 2): Promise<void> {
  const stream = {
    logGroupName: plan.audit.logGroups.find((group) => group.key === key)?.name,
    logStreamName: randomUUID(),
  };
  await callLogs("CreateLogStream", stream);
  await callLogs("PutLogEvents", { ...stream, logEvents: messages.map((message) => ({ timestamp, message })) });
}

/** Runs the page's query that begins with `start`, and returns the columns of its lines. */
async function runQuery(start: string, person = ALICE): Promise<{ rows: string[][]; stderr: string }> {
  const script = [SETUP, `PERSON=${person} FROM=${DAY} TO=${DAY}`, QUERIES.find((query) => query.startsWith(start))];
  const env = { ...awsVariables(moto.address), PATH: awsCli + delimiter + process.env["PATH"], TZ: "Pacific/Auckland" };
  const { stdout, stderr } = await promisify(execFile)("bash", ["--norc", "-c", script.join("\n")], {
    env,
    maxBuffer: 2 ** 26,
  });
  expect([...actions]).toEqual(["logs:FilterLogEvents"]);
  return { rows: stdout.match(/\S.*/g)?.map((line) => line.split("\t")) ?? [], stderr };
}

async function listRows(start: string, person?: string): Promise<string[][]> {
  const { rows, stderr } = await runQuery(start, person);
  expect(stderr).toBe("");
  return rows;
}

const STARTS = {
  aws: 'search trail "$PERSON"',
  kubernetes: "search kubernetes-audit",
  talos: "search nodes",
  keys: "search trail GetSecretValue",
  administrators: "search talosconfig",
  deployRole: "search trail AssumeRole",
  restore: "search restore-test",
};

beforeAll(async () => {
  awsCli = installAwsCli();
  moto = await startMoto(plan.account, undefined, ({ action }) => void actions.add(action));
  for (const { name } of plan.audit.logGroups) await callLogs("CreateLogGroup", { logGroupName: name });
});
afterAll(() => moto?.stop());

describe("CloudTrail's records", () => {
  const TIME = `${DAY}T12:00:00Z`;
  const ADDRESS = "192.0.2.7";
  const PIPELINE = "repo:example/platform:environment:prod";
  const BUNDLE = `${plan.secrets.bundle.namePrefix}1`;

  const asSession = (name: string, role = PLATFORM) => ({
    type: "AssumedRole",
    principalId: `AROAEXAMPLE:${name}`,
    arn: getSessionArn(name, role),
    sessionContext: { sessionIssuer: { type: "Role", arn: `arn:aws:iam::111122223333:role/${role}`, userName: role } },
  });
  const buildRecord = (userIdentity: object, service: string, eventName: string, fields: object = {}) =>
    JSON.stringify({
      userIdentity,
      eventTime: TIME,
      eventSource: `${service}.amazonaws.com`,
      eventName,
      sourceIPAddress: ADDRESS,
      requestParameters: null,
      responseElements: null,
      ...fields,
    });
  const assume = (caller: object, role: string, session: string, action = "AssumeRole") =>
    buildRecord(caller, "sts", action, {
      requestParameters: { roleArn: `arn:aws:iam::111122223333:role/${role}`, roleSessionName: session },
      responseElements: { assumedRoleUser: { arn: getSessionArn(session, role) } },
    });
  const read = (caller: object, secretId: string, action = "GetSecretValue") =>
    buildRecord(caller, "secretsmanager", action, { requestParameters: { secretId } });

  beforeAll(async () => {
    const user = { type: "IAMUser", arn: `arn:aws:iam::111122223333:user/staff/${ALICE}`, userName: ALICE };
    const bundleArn = `arn:aws:secretsmanager:eu-central-1:111122223333:secret:${BUNDLE}-AbCdEf`;
    await store("trail", [buildRecord(user, "ec2", "TooEarly")], MIDNIGHT - 1);
    await store("trail", [buildRecord(user, "ec2", "RunInstances", { errorCode: "UnauthorizedOperation" })], MIDNIGHT);
    await store("trail", [buildRecord(asSession(ALICE), "ec2", "StopInstances")], MIDNIGHT + DAY_MS - 1);
    await store("trail", [buildRecord(user, "ec2", "TooLate")], MIDNIGHT + DAY_MS);
    await store("trail", [
      ...OTHERS.map((name) =>
        buildRecord(asSession(name), "iam", "GetUser", { requestParameters: { userName: ALICE } }),
      ),
      buildRecord({ type: "AWSService" }, "iam", "GetUser", { requestParameters: { userName: ALICE } }),
      assume(asSession(ALICE), DEPLOY, ALICE),
      assume(asSession("carol"), DEPLOY, "dave"),
      assume({ type: "WebIdentityUser", userName: PIPELINE }, DEPLOY, "ci", "AssumeRoleWithWebIdentity"),
      assume({ type: "AWSAccount", principalId: "AIDAEXAMPLE", accountId: "777788889999" }, DEPLOY, "erin"),
      buildRecord(asSession("grace"), "sts", "AssumeRole", {
        errorCode: "AccessDenied",
        errorMessage: `not authorized to perform: sts:AssumeRole on resource: arn:aws:iam::111122223333:role/${DEPLOY}`,
      }),
      ...[`${DEPLOY}-2`, `old-${DEPLOY}`].map((role) => assume(asSession("frank"), role, "frank")),
      read(asSession(ALICE, DEPLOY), bundleArn),
      read(asSession(ALICE, DEPLOY), BUNDLE),
      read(asSession("ci", DEPLOY), `${plan.secrets.machineConfigs["a"]?.namePrefix}1`),
      buildRecord(asSession("carol"), "secretsmanager", "GetSecretValue", {
        errorCode: "AccessDenied",
        errorMessage: `not authorized to perform: secretsmanager:GetSecretValue on resource: ${BUNDLE}`,
      }),
      read(asSession("frank"), BUNDLE, "DescribeSecret"),
      read(asSession("frank"), BUNDLE.replace("/prod/", "/prod-eu/")),
      read(asSession("frank"), "/shop/database"),
    ]);
  });

  test("show one person's calls of one day, and nobody else's", async () => {
    const rows = await listRows(STARTS.aws);
    expect(rows.map((row) => row.slice(3).join(" ")).sort()).toEqual([
      "AssumeRole allowed",
      "GetSecretValue allowed",
      "GetSecretValue allowed",
      "RunInstances UnauthorizedOperation",
      "StopInstances allowed",
    ]);
    expect(rows).toContainEqual([TIME, getSessionArn(ALICE), "ec2.amazonaws.com", "StopInstances", "allowed"]);
  });

  test("show who requested this environment's keys", async () => {
    expect(await listRows(STARTS.keys)).toEqual([
      [`1 ${DAY}T12`, getSessionArn("carol"), "AccessDenied"],
      [`2 ${DAY}T12`, getSessionArn(ALICE, DEPLOY), "allowed"],
      [`1 ${DAY}T12`, getSessionArn("ci", DEPLOY), "allowed"],
    ]);
  });

  test("show who is behind each session of the deploy role", async () => {
    expect(await listRows(STARTS.deployRole)).toEqual([
      [TIME, getSessionArn(ALICE), ADDRESS, getSessionArn(ALICE, DEPLOY)],
      [TIME, getSessionArn("carol"), ADDRESS, getSessionArn("dave", DEPLOY)],
      [TIME, PIPELINE, ADDRESS, getSessionArn("ci", DEPLOY)],
      [TIME, "AIDAEXAMPLE", ADDRESS, getSessionArn("erin", DEPLOY)],
      [TIME, getSessionArn("grace"), ADDRESS, "AccessDenied"],
    ]);
  });
});

describe("a real cluster's lines", () => {
  const NODE = "control-plane-a";
  const AUDIT_LOG = "audit/kube/kube-apiserver.log";
  let site: Site;
  let caller = ALICE;

  function nameCaller({ action, headers }: AwsCall): Reply | undefined {
    const name = "GetCallerIdentity";
    if (action !== `sts:${name}` || headers["x-amz-security-token"] !== undefined) return undefined;
    const result = `<${name}Result><Arn>${getSessionArn(caller)}</Arn></${name}Result>`;
    return { text: `<${name}Response>${result}</${name}Response>` };
  }

  function talosctl(person: string, role: string, words: string): ReturnType<Site["command"]> {
    caller = person;
    return site.command(["talosconfig", "--role", role, "--exec", `talosctl ${words}`]);
  }

  async function getConfigMap({ crt, key }: { crt: string; key: string }, name: string): Promise<void> {
    const kubeconfig = parse(readFileSync(site.file("kubeconfig"), "utf8"));
    kubeconfig.users[0].user = { "client-certificate-data": btoa(crt), "client-key-data": btoa(key) };
    writeFileSync(site.file("user"), JSON.stringify(kubeconfig), { mode: 0o600 });
    const path = `/api/v1/namespaces/default/configmaps/${name}`;
    await site.cluster.lab.run(builtProgram("kubectl"), ["--kubeconfig", site.file("user"), "get", "--raw", path]);
  }

  /** Adds the fields of the forwarder's `path_key` and `record_modifier`. Only the audit log is parsed as JSON. */
  function wrapLines(file: string): readonly string[] {
    const added = { file: `/var/log/${file}`, cluster: plan.prefix, node: "a" };
    // The text after the last line break is empty or incomplete.
    const lines = readLogLines(site, NODE, file).slice(0, -1);
    return lines.map((log) => JSON.stringify({ ...added, ...(file === AUDIT_LOG ? JSON.parse(log) : { log }) }));
  }

  beforeAll(async () => {
    const roles = [`arn:aws:iam::111122223333:role/aws-reserved/sso.amazonaws.com/*${PLATFORM}`];
    site = await Site.start("audit-page", {
      "controlPlane.count": 1,
      protection: { disposable: true },
      "access.talos.admin": roles,
      "access.talos.reader": roles,
    });
    await site.launch(NODE);
    site.cluster.startAddOns();
    await site.reconcile();
    site.fault = nameCaller;

    const server = await site.cluster.lab.reach(site.plan.controlPlane.nodes[0]?.address ?? "", 6443);
    const api = { server, name: site.plan.access.kubernetes.serverName, authority: site.secrets.certs.k8s.crt };
    await getConfigMap(await signOperatorCertificate(site.secrets, api, new Date()), "of-operator");
    for (const commonName of [ALICE, ...OTHERS].flatMap((name) => [getSessionArn(name), `sso:${name}`])) {
      const subject = { commonName, organizations: ["nobody"], now: new Date(), hours: 1 };
      // Every request has Alice's name in its path.
      await getConfigMap(await issueClientCertificateAndKey({ authority: site.secrets.certs.k8s, ...subject }), ALICE);
    }
    for (const name of OTHERS) expect(await talosctl(name, "os:reader", "mounts")).toMatchObject({ code: 0 });
    expect(await talosctl(ALICE, "os:admin", "memory")).toMatchObject({ code: 0 });
    expect(await talosctl(ALICE, "os:reader", "read /etc/hosts")).toMatchObject({ code: 1 });

    // Talos writes its log files only every 15 seconds.
    const hasLastCall = (file: string) => wrapLines(file).some((line) => line.includes("PermissionDenied"));
    expect(await until(() => ["apid.log", "machined.log"].every(hasLastCall), 45)).toBe(true);
    await store("nodes", ["apid.log", "machined.log", "etcd.log"].flatMap(wrapLines));
    await store("kubernetes-audit", wrapLines(AUDIT_LOG));
    await store("talosconfig", site.logged);
  });
  afterAll(() => site?.stop());

  test("show one person's Kubernetes requests under both names, and nobody else's", async () => {
    const request = ["get", `/api/v1/namespaces/default/configmaps/${ALICE}`, "403"];
    expect(await listRows(STARTS.kubernetes)).toEqual([
      [expect.stringMatching(/^\d{4}-/), getSessionArn(ALICE), ...request],
      [expect.stringMatching(/^\d{4}-/), `sso:${ALICE}`, ...request],
    ]);
  });

  test("show the deploy role's Kubernetes requests", async () => {
    const rows = await listRows(STARTS.kubernetes, "palisade-operator");
    expect(rows.map(([, , , path]) => path)).toContain("/api/v1/namespaces/default/configmaps/of-operator");
    expect(new Set(rows.map(([, user]) => user))).toEqual(new Set(["palisade-operator"]));
  });

  test("print a cut line as an error, and the other lines too", async () => {
    const line = wrapLines(AUDIT_LOG).find((one) => one.includes(`"sso:${ALICE}"`)) ?? "";
    await store("kubernetes-audit", [line.slice(0, -10)], MIDNIGHT);
    const { rows, stderr } = await runQuery(STARTS.kubernetes);
    expect([rows.length, stderr]).toEqual([2, expect.stringContaining(`sso:${ALICE}`)]);
  });

  test("show one person's Talos calls with their times, and nobody else's", async () => {
    const lines = (await listRows(STARTS.talos)).map(([, line]) => line);
    expect(lines).toContainEqual(expect.stringContaining("OK [/machine.MachineService/Memory]"));
    expect(lines).toContainEqual(expect.stringContaining("PermissionDenied [/machine.MachineService/Read]"));
    // This line of machined has the ARN only in `talos-role`, as do all lines of Talos 1.13 that name a call.
    expect(lines).toContainEqual(expect.stringMatching(/ machined .*MachineService\/Memory\]/));
    for (const line of lines) expect(line).toMatch(/\d\d:\d\d:\d\d/);
    expect(lines.join()).not.toContain("MachineService/Mounts]");
    for (const name of OTHERS) expect((await listRows(STARTS.talos, name)).join()).toContain("MachineService/Mounts]");
  });

  test("show who got an administrator's certificate", async () => {
    const time = expect.stringMatching(/^\d{4}-/);
    expect(await listRows(STARTS.administrators)).toEqual([[time, time, getSessionArn(ALICE), "talos"]]);
  });

  test("show a restore test that passed, and none that failed", async () => {
    const failed = await site.call("restore-test");
    expect(failed.error?.message).toContain("no complete backup");
    expect((await site.call("etcd-backup")).error).toBeUndefined();
    const { answer, log } = await site.call("restore-test");
    await store("restore-test", [...failed.log, JSON.stringify(failed.error), ...log]);
    const [[time = "", id] = [], ...others] = await listRows(STARTS.restore);
    expect([answer, others]).toEqual([expect.objectContaining({ id }), []]);
    expect(Date.now() - Date.parse(time)).toBeLessThan(600_000);
  });
});

test("each query of the page has a test", () => {
  expect(QUERIES).toEqual(Object.values(STARTS).map((start) => expect.stringContaining(start)));
});
