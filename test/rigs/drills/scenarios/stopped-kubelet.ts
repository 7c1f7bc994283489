/**
 * The only worker's kubelet stops, while its instance keeps running. The drill acts as EventBridge, Auto Scaling and
 * the cloud controller, and shortens the 30 minutes of waiting by backdating what the function reads.
 */
import assert from "node:assert/strict";
import { DRAINING_SINCE_ANNOTATION } from "../../../../operations/kubernetes/drain";
import type { LogEntry } from "../../../../operations/log";
import type { HealthCheckResult } from "../../../../operations/reconcile/health";
import { NOT_READY_MINUTES, NOTICE_MINUTES } from "../../../../operations/reconcile/worker-healing-decision";
import { buildHealthRows } from "../../../../operations/status";
import { BUSYBOX } from "../../lab/images";
import { freeAddress, prefixOf } from "../../lab/planned-cluster";
import { until } from "../../lab/until";
import type { Drill } from "../drill";
import type { AwsCall, Reply } from "../moto";
import { backdateInstances, skipMinutes } from "../schedule";

export const settings = { "controlPlane.count": 1, protection: { disposable: true } };

const WORKER = "worker-general";
const POD = "ledger-0";

export async function run(drill: Drill): Promise<void> {
  const { site } = drill;
  const old = site.instances.get(WORKER) ?? "";
  /** The lifecycle states of the group's instances, by ID. */
  const states = new Map([[old, "InService"]]);
  backdateInstances(site, (call) => answerAsAutoScaling(call, states));
  const hasCompletedHook = (id: string): boolean =>
    site.scaling.some((call) => call.startsWith(`CompleteLifecycleAction ${id}`));
  const node = await startPod(drill);

  await site.cluster.lab.stopKubelet(WORKER);
  drill.say("fault", `the kubelet of ${node} stops`);
  await awaitLog(drill, /^waits: .*minutes to recover/);
  await backdateReadyCondition(drill, node, NOT_READY_MINUTES - NOTICE_MINUTES);
  await awaitLog(drill, /^gives notice/);
  assert.equal(states.get(old), "InService");
  await skipMinutes(drill, NOTICE_MINUTES);
  await awaitLog(drill, /^replaces/);
  assert.equal(states.get(old), "Terminating:Wait");

  const address = `${freeAddress(site.plan, "worker", 1)}/${prefixOf(site.plan, "worker")}`;
  const successor = await site.launch(WORKER, { name: "worker-new", address });
  states.set(successor, "Pending:Wait");
  drill.say("aws", `${old} waits in the lifecycle hook, and ${successor} starts`);
  await sendUntil(drill, createScheduledEvent(drill, "reconcile-drains"), () => hasCompletedHook(old));
  assert.notEqual(await read(drill, `node/${node}`, `.metadata.annotations.${DRAINING_SINCE_ANNOTATION}`), "");
  assert.notEqual(await read(drill, `pod/${POD}`, ".metadata.deletionTimestamp"), "", "the pod was not evicted");
  await site.terminate(WORKER);
  states.delete(old);
  // On AWS, the cloud controller deletes the Node of a terminated instance.
  await kubectl(drill, ["delete", "node", node]);
  drill.say("aws", `${old} is terminated, and its Node is deleted`);

  const detail = { EC2InstanceId: successor, LifecycleTransition: "autoscaling:EC2_INSTANCE_LAUNCHING" };
  await sendUntil(drill, { source: "aws.autoscaling", detail }, () => hasCompletedHook(successor));
  states.set(successor, "InService");
  await awaitPod(drill, node);

  const { answer } = await site.call("reconcile", { request: "health" });
  const row = buildHealthRows(answer as HealthCheckResult).find(({ name }) => name === "healing");
  drill.say("status", `healing ${row?.state}: ${row?.detail}`);
  assert.ok(row?.state === "ok" && row.detail.includes(old), "status does not show the replacement");
  assert.equal(drill.steps, 0);
}

/** Answers for the workers' group. An instance that is marked as unhealthy enters the terminating lifecycle hook. */
function answerAsAutoScaling({ action, body }: AwsCall, states: Map<string, string>): Reply | undefined {
  const [, name] = action.split(":");
  const reply = (xml = ""): Reply => ({
    text: `<${name}Response><${name}Result>${xml}</${name}Result></${name}Response>`,
  });
  if (name === "DescribeInstanceRefreshes") return reply();
  if (name === "SetInstanceHealth") {
    const form = new URLSearchParams(String(body));
    if (form.get("HealthStatus") === "Unhealthy") states.set(form.get("InstanceId") ?? "", "Terminating:Wait");
    return reply();
  }
  if (name !== "DescribeAutoScalingGroups") return undefined;
  const instances = [...states].map(
    ([id, state]) => `<member><InstanceId>${id}</InstanceId><LifecycleState>${state}</LifecycleState></member>`,
  );
  const group = [
    "<AutoScalingGroupName>workers</AutoScalingGroupName><MaxSize>4</MaxSize><DesiredCapacity>1</DesiredCapacity>",
    "<Tags><member><Key>palisade:pool</Key><Value>general</Value></member></Tags>",
    `<Instances>${instances.join("")}</Instances>`,
  ];
  return reply(`<AutoScalingGroups><member>${group.join("")}</member></AutoScalingGroups>`);
}

/**
 * Starts a StatefulSet, and returns the name of its pod's Node. Kubernetes alone would never move this pod: it replaces
 * a StatefulSet's pod only when the kubelet confirms its end, or the Node is gone.
 */
async function startPod(drill: Drill): Promise<string> {
  const labels = { app: "ledger" };
  const containers = [{ name: "main", image: BUSYBOX, command: ["/bin/busybox", "sleep", "3600"] }];
  // With this toleration only the drain evicts the pod, however long the drill takes.
  const tolerations = [{ key: "node.kubernetes.io/unreachable", operator: "Exists", effect: "NoExecute" }];
  const template = { metadata: { labels }, spec: { containers, tolerations, terminationGracePeriodSeconds: 1 } };
  const { status, text } = await drill.writer.api.ask("POST", "/apis/apps/v1/namespaces/default/statefulsets", {
    metadata: { name: "ledger" },
    spec: { serviceName: "ledger", selector: { matchLabels: labels }, template },
  });
  assert.equal(status, 201, text);
  return await awaitPod(drill);
}

/** Waits until the pod runs on another Node than `former`, and returns that Node's name. */
async function awaitPod(drill: Drill, former?: string): Promise<string> {
  let node = "";
  const isRunning = async (): Promise<boolean> => {
    const [name = "", phase] = (await read(drill, `pod/${POD}`, ".spec.nodeName", ".status.phase")).split(" ");
    node = name;
    return phase === "Running" && name !== former;
  };
  assert.ok(await until(isRunning, 180, 3), `${POD} does not run`);
  drill.say("cluster", `${POD} runs on ${node}`);
  return node;
}

async function backdateReadyCondition(drill: Drill, node: string, minutes: number): Promise<void> {
  const lastTransitionTime = new Date(Date.now() - minutes * 60_000).toISOString();
  const patch = JSON.stringify({ status: { conditions: [{ type: "Ready", lastTransitionTime }] } });
  await kubectl(drill, ["patch", "node", node, "--subresource=status", "--patch", patch]);
  drill.say("clock", `${minutes} minutes are skipped`);
}

/** Sends the event of the health schedule until the healing of workers logs a matching line. */
async function awaitLog(drill: Drill, expected: RegExp): Promise<void> {
  const event = createScheduledEvent(drill, "reconcile-health");
  await sendUntil(drill, event, (lines) => lines.some((line) => expected.test(line)));
}

/** Invokes the function until `isDone`, which gets the lines that the healing of workers has logged. */
async function sendUntil(drill: Drill, event: object, isDone: (lines: readonly string[]) => boolean): Promise<void> {
  const lines: string[] = [];
  const onLog = (line: string): void => {
    const { step, what, reason } = JSON.parse(line) as LogEntry;
    if (step !== "heal-worker") {
      drill.log(line);
      return;
    }
    const text = `${what}: ${reason}`;
    if (text !== lines.at(-1)) drill.say("healing", text);
    lines.push(text);
  };
  const send = async (): Promise<boolean> => {
    await drill.site.call("reconcile", event, onLog);
    return isDone(lines);
  };
  assert.ok(await until(send, 180, 5), `the function did not get there: ${JSON.stringify(event)}`);
}

function createScheduledEvent({ site }: Drill, rule: string): object {
  const resources = site.plan.reconcile.triggers.flatMap(({ key, arn }) => (key === rule ? arn : []));
  return { source: "aws.events", resources, detail: {} };
}

/** Returns fields of an object, separated by spaces, or "" if the object doesn't exist. */
function read(drill: Drill, object: string, ...paths: readonly string[]): Promise<string> {
  const template = paths.map((path) => `{${path}}`).join(" ");
  return kubectl(drill, ["get", object, "--ignore-not-found", `--output=jsonpath=${template}`]);
}

async function kubectl({ site }: Drill, args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await site.cluster.kubectl(args);
  assert.equal(code, 0, stderr);
  return stdout;
}
