import { guardOf } from "../../model/control-plane/replacement-guard";
import { HEALTH_ALARMS } from "../../model/monitoring/health";
import { checkHealth, type Health } from "../../operations/reconcile/health";
import { look } from "../../operations/reconcile/reconcile";
import { Environment } from "./environment";

const GIB = 2 ** 30;
const NOSPACE = "memberID:1 alarm:NOSPACE ";
const PODS = "/api/v1/namespaces/kube-system/pods";
let site: Environment;

function createObject(name: string, minutes: number, ready = "True", spec: object = { nodeName: "one" }): object {
  const creationTimestamp = new Date(Date.now() - minutes * 60_000).toISOString();
  const metadata = { name, creationTimestamp, labels: { "app.kubernetes.io/name": name } };
  return { metadata, spec, status: { conditions: [{ type: "Ready", status: ready }] } };
}

const serve = (path: string, ...items: object[]) => site.kubernetes.lists.set(path, items);
const check = (): Promise<Health> => checkHealth(site.target("abc"), site.dependencies);

async function listBreaches(): Promise<string> {
  const { metrics } = await check();
  return HEALTH_ALARMS.filter(({ metric, threshold }) => (metrics[metric] ?? 0) >= threshold)
    .map(({ key }) => key.replace("alert-", ""))
    .join();
}

beforeEach(async () => {
  site = await Environment.make("");
  for (const identity of "abc") {
    const node = await site.launch(identity, 90);
    node.member = site.etcd.add(node.address, false);
    await node.configure();
  }
  serve("/api/v1/namespaces", createObject("kube-system", 90));
  serve("/api/v1/nodes", createObject("one", 90));
  serve(PODS, createObject("falco", 90), createObject("log-forwarder", 90));
});
afterEach(() => site.stop());

test("a healthy cluster reports 0 to every alarm", async () => {
  expect((await check()).metrics).toEqual(
    Object.fromEntries(HEALTH_ALARMS.filter(({ key }) => key !== "alert-drain").map(({ metric }) => [metric, 0])),
  );
});

const setEtcd = (values: Partial<ReturnType<Environment["node"]>>) => () => Object.assign(site.node("b"), values);
const breakFalco = (minutes: number) => () =>
  serve(PODS, createObject("falco", minutes, "False"), createObject("log-forwarder", 90));

test.each<[string, string, () => unknown]>([
  ["a terminated node", "voters", () => site.instances.pop()],
  ["a hung node", "voters", () => site.node("b").stop()],
  ["a replacement that is joining", "", () => site.launch("b", 9)],
  ["a replacement that never joins", "voters", () => site.launch("b", 11)],
  ["a cluster that is forming", "", () => Promise.all([..."abc"].map((identity) => site.launch(identity)))],
  ["no instance", "voters,api", () => site.instances.splice(0)],
  ["no ready API server", "api", () => Object.assign(site.kubernetes, { isReady: false })],
  ["etcd at 68%", "", setEtcd({ dbSize: 1.375 * GIB })],
  ["etcd at 70%", "etcd-quota", setEtcd({ dbSize: Math.ceil(1.4 * GIB) })],
  ["etcd at half of a raised quota", "", setEtcd({ dbSize: 2 * GIB, quota: 4 * GIB })],
  ["a small etcd that is not disarmed", "etcd-quota", setEtcd({ etcdErrors: [NOSPACE] })],
  ["a crashing Falco", "node-agents", breakFalco(3)],
  ["a starting Falco", "", breakFalco(1)],
  ["no forwarder", "node-agents", () => serve(PODS, createObject("falco", 90))],
  ["a new node", "", () => serve("/api/v1/nodes", createObject("two", 9))],
  ["a leaving node", "", () => serve("/api/v1/nodes", createObject("two", 90, "Unknown", { unschedulable: true }))],
  ["a new cluster", "", () => [serve(PODS), serve("/api/v1/namespaces", createObject("kube-system", 30))]],
  ["an unreadable quota", "reconcile", () => site.node("b").failures.set("Get", { code: 2, details: "broken" })],
])("%s breaches [%s]", async (_, expected, change) => {
  await change();
  expect(await listBreaches()).toBe(expected);
});

test("a node doesn't miss Falco where that is turned off", async () => {
  const target = { ...site.target("abc"), withoutFalco: true } as const;
  serve(PODS, createObject("log-forwarder", 90));
  expect((await checkHealth(target, site.dependencies)).metrics.NodesWithoutAgent).toBe(0);
  serve(PODS);
  expect((await checkHealth(target, site.dependencies)).metrics.NodesWithoutAgent).toBe(1);
});

test("what could not be read has no value", async () => {
  site.secrets.clear();
  expect(await check()).toEqual({ metrics: { FailedChecks: 1 }, errors: [expect.stringContaining("configuration")] });
});

test("a full etcd is degraded, and none of its nodes is replaced", async () => {
  site.node("b").etcdErrors = [NOSPACE];
  const status = await look(site.target("abc"), site.dependencies);
  expect(status).toMatchObject({ cluster: "degraded", problem: { next: expect.stringContaining("full-etcd.md") } });
  expect(guardOf(status, [..."abc"]).held.size).toBe(3);
});
