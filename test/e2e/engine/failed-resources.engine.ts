/**
 * A first deployment with `--continue-on-error`, on the real clock. The mock cluster never forms, so only the failure
 * can end the program's waits.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { EngineEvent } from "@pulumi/pulumi/automation";
import { ClusterStart } from "../../rigs/mock-cloud/cluster-start";
import { FAILED_CALL, REJECTED_CALL } from "../../rigs/mock-cloud/failed-call";
import { NO_POLICIES, writeProgram } from "./deployed-keys";
import { onEngine, removeStacks, succeeded } from "./engine-run";

const TOPIC = 'new (require("@pulumi/aws/sns").Topic)("orders");';
/** The team's resource is registered only if the cluster can be reached. */
const PROGRAM = `const cluster = await require("./program/deploy").deploy();
cluster.kubernetes.provider.id.apply(() => { ${TOPIC} });
return cluster.outputs;`;

afterEach(removeStacks);

test.each([
  [REJECTED_CALL, "Function::reconcile"],
  [REJECTED_CALL, "Instance::control-plane-a"],
  [FAILED_CALL, "Instance::bastion"],
  [REJECTED_CALL, "TargetGroup::api-load-balancer-internal"],
])("with %s=%s, the run ends, names that resource, and deletes nothing", async (variable, label) => {
  const { stack } = await onEngine("staging");
  writeProgram(stack, TOPIC);
  succeeded(await stack.up(NO_POLICIES));
  writeProgram(stack, PROGRAM);
  new ClusterStart(join(stack.folder, "cloud")).delay(Number.MAX_SAFE_INTEGER);
  const eventLog = join(stack.folder, "events.json");
  const variables = `${variable}=${label} PALISADE_ACCEPT_CHANGES=policies PULUMI_DEBUG_COMMANDS=true PULUMI_SKIP_CHECKPOINTS=true`;
  const run = await stack.runPulumi(
    `${variables} pulumi up --skip-preview --continue-on-error --event-log ${eventLog}`,
  );
  const events: EngineEvent[] = readFileSync(eventLog, "utf8")
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  const lastStep = events.findLast((event) => event.resOutputsEvent?.metadata.new?.custom ?? event.resOpFailedEvent);
  const seconds = Date.now() / 1000 - (lastStep?.timestamp ?? 0);
  const errors = events.flatMap(({ diagnosticEvent }) =>
    diagnosticEvent?.severity === "error" ? diagnosticEvent.message : [],
  );
  expect(run.succeeded).toBe(false);
  expect(errors.filter((message) => message.includes("was not deployed"))).toEqual([expect.stringContaining(label)]);
  expect(run.printed.match(/waiting for.*|unhandled exception.*|.*\bcycle\b.*/g)).toBeNull();
  expect(seconds).toBeLessThan(120);
  expect(
    stack
      .cloud()
      .journal()
      .filter(({ operation }) => operation === "delete"),
  ).toEqual([]);
});
