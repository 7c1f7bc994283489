/**
 * The real Fluent Bit and kube-bench with the planned settings, on the files and processes of a real node. They run
 * beside it, not as pods. Two TLS servers stand in for CloudWatch and the SIEM.
 * PALISADE_AGENTS: a folder with `fluent-bit`, `kube-bench` and its `cfg`.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, mkdirSync, readdirSync, readFileSync, readlinkSync, renameSync, writeFileSync } from "node:fs";
import { createServer as createHttps } from "node:https";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { json } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import { createServer, type Server } from "node:tls";
import { parse, stringify } from "yaml";
import { isHelmRelease } from "../../../model/add-ons/plan";
import { createSelfSignedCa } from "../../../pki/certificate-authority";
import { Site } from "../../rigs/drills/site";
import { until } from "../../rigs/lab/until";
import { issueTestServerCertificate } from "../../support/operations/certificates";
import { callWithCertificate } from "./talos-strangers";

const AGENTS = process.env["PALISADE_AGENTS"] ?? "";

let site: Site;
let forwarder: ChildProcess | undefined;
let servers: Server[] = [];
let isDown = false;
/** Lines by log group, and "siem". */
const got: Record<string, string[]> = {};

const linesOf = (name: string) =>
  (name === "CloudWatch" ? ["nodes", "kubernetes-audit"] : [name]).flatMap((one) => got[one] ?? []);
const keep = (name: string, line: string) => {
  got[name] ??= [];
  got[name].push(line);
};
const logFile = (path: string) => site.file(`nodes/control-plane-a/disk/var/log/${path}`);
const arrives = (name: string, text: string) => until(() => linesOf(name).some((line) => line.includes(text)), 60, 0.5);

function planned(kind: string, name: string) {
  const objects = site.plan.addOns.parts.flatMap((part) => (isHelmRelease(part) ? [] : part.objects));
  return JSON.parse(JSON.stringify(objects.find((one) => one.kind === kind && one.metadata.name === name)));
}

/** As the container runtime writes it. */
function podPrints(name: string, text: string): void {
  const file = logFile(`pods/kube-system_${name}-abcde_1/${name}/0.log`);
  mkdirSync(dirname(file), { recursive: true });
  appendFileSync(
    file,
    text
      .trimEnd()
      .split("\n")
      .map((line) => `${new Date().toISOString()} stdout F ${line}\n`)
      .join(""),
  );
}

function startForwarder(): void {
  const env = {
    NODE_NAME: "a",
    AWS_ACCESS_KEY_ID: "stand-in",
    AWS_SECRET_ACCESS_KEY: "stand-in",
    AWS_EC2_METADATA_DISABLED: "true",
  };
  forwarder = spawn(join(AGENTS, "fluent-bit"), ["--quiet", `--config=${site.file("fluent-bit.yaml")}`], {
    env,
    stdio: ["ignore", "ignore", "inherit"],
  });
}

async function stopForwarder(signal: NodeJS.Signals): Promise<void> {
  if (forwarder?.kill(signal)) await once(forwarder, "exit");
}

beforeAll(async () => {
  const authority = await createSelfSignedCa({ algorithm: "Ed25519", organization: "talos", now: new Date() });
  const siem = { endpoint: "tls://siem.example.com:6514", cidrs: ["198.51.100.0/28"], certificates: authority.crt };
  site = await Site.start("agents", {
    "controlPlane.count": 1,
    protection: { disposable: true },
    "logs.siem": siem,
  });
  await site.form();
  const { crt: cert, key } = await issueTestServerCertificate("localhost", authority);
  servers = [
    createHttps({ cert, key }, async (request, response) => {
      const { logGroupName = "", logEvents = [] } = (await json(request).catch(() => ({}))) as {
        logGroupName?: string;
        logEvents?: { message: string }[];
      };
      for (const { message } of isDown ? [] : logEvents) keep(logGroupName.replace("/palisade/drill/", ""), message);
      response.writeHead(isDown ? 503 : 200, { "x-amzn-RequestId": "1" }).end("{}");
    }),
    createServer({ cert, key }, (socket) =>
      createInterface(socket)
        .on("line", (line) => keep("siem", line))
        .on("error", () => {}),
    ),
  ];
  for (const server of servers) await once(server.listen(0, "127.0.0.1"), "listening");
  const [cloudWatch, collector] = servers.map((server) => (server.address() as AddressInfo).port);
  // Only places change: folders and addresses.
  const { data } = planned("ConfigMap", "log-forwarder");
  const settings = parse(
    data["fluent-bit.yaml"]
      .replaceAll("/var/log/", logFile(""))
      .replaceAll(/\/(?:var\/lib|etc)\/log-forwarder/g, site.cluster.lab.folder),
  );
  settings.service.http_listen = "127.0.0.1";
  for (const output of settings.pipeline.outputs) {
    Object.assign(
      output,
      output.name === "tcp"
        ? { host: "localhost", port: collector }
        : { endpoint: "https://localhost", port: cloudWatch, "tls.ca_file": site.file("siem.pem") },
    );
  }
  writeFileSync(site.file("siem.pem"), data["siem.pem"]);
  writeFileSync(site.file("fluent-bit.yaml"), stringify(settings));
  startForwarder();
});
afterAll(async () => {
  await stopForwarder("SIGKILL");
  for (const server of servers) server.close();
  await site?.stop();
});

test.each(["CloudWatch", "siem"])("%s gets the audit log, and the logs of Talos and etcd", async (name) => {
  for (const text of [
    '"objectRef":{',
    "/apid.log",
    "/etcd.log",
    "/machined.log",
    '"cluster":"palisade-drill","node":"a"',
  ]) {
    expect([text, await arrives(name, text)]).toEqual([text, true]);
  }
});

test("a healthy node raises no alarm, and the forwarder counts what verify reads", async () => {
  expect(Object.keys(got).sort()).toEqual(["kubernetes-audit", "nodes", "siem"]);
  expect(linesOf("nodes").filter((line) => line.includes('"auditID"'))).toEqual([]);
  const sent = async () =>
    JSON.parse(await (await fetch("http://127.0.0.1:2020/api/v1/metrics")).text()).output.siem.proc_records > 0;
  expect(await until(sent, 10, 1)).toBe(true);
});

test("a rejected call to the Talos API raises its alarm", async () => {
  await site.command(["talosconfig", "--exec", "talosctl etcd defrag"]);
  expect(await arrives("alert-talos-api", "EtcdDefragment")).toBe(true);
});

test("another cluster's certificate raises that alarm, and an expired one doesn't", async () => {
  for (const kind of ["expired", "foreign"] as const) await callWithCertificate(site, "control-plane-a", kind);
  expect(await arrives("nodes", "has expired")).toBe(true);
  expect(await arrives("alert-talos-api", "unknown authority")).toBe(true);
  expect(linesOf("alert-talos-api").join()).not.toContain("expired");
});

test("each line of a rotated log is sent once, and a deleted log is released", async () => {
  const files = {
    "rotated.log": "rotated.log.1",
    "audit/kube/rotated.log": "audit/kube/rotated-2027-01-01T00-00-00.000.log",
  };
  const count = (text: string) => linesOf("CloudWatch").filter((line) => line.includes(text)).length;
  for (const round of [1, 2]) {
    for (const [name, rotated] of Object.entries(files)) {
      appendFileSync(logFile(name), `{"log":"round ${round} of ${name}"}\n`);
      expect(await arrives("CloudWatch", `round ${round} of ${name}`)).toBe(true);
      // The second round replaces the file of the first.
      renameSync(logFile(name), logFile(rotated));
      writeFileSync(logFile(name), "");
    }
    await setTimeout(20_000);
  }
  expect([1, 2].flatMap((round) => Object.keys(files).map((name) => count(`round ${round} of ${name}`)))).toEqual([
    1, 1, 1, 1,
  ]);
  const folder = `/proc/${forwarder?.pid}/fd`;
  const open = readdirSync(folder).map((name) => readlinkSync(join(folder, name)));
  expect(open.filter((path) => /rotated.*\(deleted\)/.test(path))).toEqual([]);
});

test("lines as the kernel and Falco write them raise alarms, but not their notices", async () => {
  appendFileSync(
    logFile("auditd.log"),
    "type=AVC msg=avc:  denied  { read } for pid=1 permissive=1\ntype=AVC msg=avc:  denied  { read } for pid=1 permissive=0\n",
  );
  podPrints("falco", '{"priority":"Notice"}\n{"priority":"Critical"}');
  expect(await Promise.all([arrives("alert-kernel", "permissive=0"), arrives("alert-falco", "Critical")])).toEqual([
    true,
    true,
  ]);
  expect([linesOf("alert-kernel").length, linesOf("alert-falco").length]).toEqual([1, 1]);
});

test.each(["SIGTERM", "SIGKILL"] as const)(
  "no line is lost over %s, an outage of CloudWatch and a rotation",
  async (signal) => {
    const file = logFile(`${signal}.log`);
    isDown = true;
    appendFileSync(file, `${signal} unsent\n`);
    expect(await arrives("siem", `${signal} unsent`)).toBe(true);
    await stopForwarder(signal);
    appendFileSync(file, `${signal} rotated\n`);
    renameSync(file, `${file}.1`);
    appendFileSync(file, `${signal} new\n`);
    await site.cluster.kubectl(["create", "namespace", signal.toLowerCase()]);
    const ids = readFileSync(logFile("audit/kube/kube-apiserver.log"), "utf8").match(/"auditID":"[^"]+"/g) ?? [];
    isDown = false;
    startForwarder();
    for (const name of ["CloudWatch", "siem"]) {
      const missing = () => {
        const there = new Set(linesOf(name).map((line) => /"auditID":"[^"]+"|SIG[A-Z]+ [a-z]+/.exec(line)?.[0]));
        return [...ids, ...["unsent", "rotated", "new"].map((word) => `${signal} ${word}`)].filter(
          (one) => !there.has(one),
        );
      };
      await until(() => missing().length === 0, 60, 1);
      expect(missing().slice(-5)).toEqual([]);
    }
    expect(ids.length).toBeGreaterThan(500);
  },
);

/** Among the node's processes, without its files. */
async function benchmark(role: string, node: string) {
  const {
    containers: [{ command, env }],
    securityContext,
  } = planned("CronJob", `kube-bench-${role}`).spec.jobTemplate.spec.template.spec;
  const inside = [
    "-t",
    readFileSync(site.file(`nodes/${node}/pid`), "utf8"),
    "-p",
    "unshare",
    "--mount-proc",
    `--setuid=${securityContext.runAsUser}`,
  ];
  const variables = env.map(({ name, value }: Record<string, string>) => `${name}=${value}`);
  return await site.cluster.lab.run(
    "nsenter",
    [...inside, "env", "-C", AGENTS, `PATH=${AGENTS}:/usr/bin:/bin`, ...variables, ...command],
    { timeout: 120_000 },
  );
}

test.each([
  ["control-plane", "control-plane-a"],
  ["worker", "worker-general"],
])("kube-bench has the expected result on a %s", async (role, node) => {
  const { code, stdout, stderr } = await benchmark(role, node);
  expect({ code, stderr, differences: stdout.match(/^differs.*/gm) }).toEqual({
    code: 0,
    stderr: "",
    differences: null,
  });
});

test("another result raises its alarm", async () => {
  const { code, stdout } = await benchmark("control-plane", "worker-general");
  podPrints("kube-bench", stdout);
  expect([code, await arrives("alert-kube-bench", "differs")]).toEqual([1, true]);
});
