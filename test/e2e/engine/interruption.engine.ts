/**
 * The engine is killed again and again, before and after what it had asked the cloud for; each time an operator's recovery goes on. With PALISADE_KILLS=types
 * it is killed for each type of resource that the cloud has, at both moments, while it makes and while it destroys one: half an hour, told on standard error.
 *
 * The sweep then gives `prod` one accident at a time, and follows the messages. It deletes several types by hand at once, and with PALISADE_KILLS=types each
 * on its own. interruption-quick.engine.ts has its other accidents.
 */
import { cpSync, writeSync } from "node:fs";
import { join } from "node:path";
import { listPendingOperations } from "../../../cli/commands/recovery/pending";
import { recover, repairState } from "../../rigs/lifecycle/recovery";
import type { Interruption } from "../../rigs/mock-cloud/interruption";
import { changeStackFileSection } from "../../support/stack/changed-settings";
import { AccidentSite } from "./accident-site";
import { DELETED_BY_HAND, NEVER_DELETED_ALONE } from "./deleted-by-hand";
import { expectHeldBack, type OnEngine, onEngine, removeStacks, succeeded } from "./engine-run";

const EACH_TYPE = process.env["PALISADE_KILLS"] === "types";
const KILLS = 6;
/** Of making and destroying one environment, for the types that there is one resource of. */
const ROUNDS = 12;

let environment: OnEngine;

beforeAll(async () => {
  environment = await onEngine("staging");
});
afterAll(removeStacks);

async function killedAndRecovered(operation: "up" | "destroy", interruption: Interruption) {
  const { stack } = environment;
  const run = await stack[operation]({ policies: false, interruption });
  if (run.succeeded) throw new Error("the engine was not killed");
  const recovered = await recover(stack);
  expect(recovered.lock).toMatch(/locked by 1 lock.*pulumi cancel/);
  expect(recovered.pending.length).toBeGreaterThan(0);
  return recovered;
}

/** The first operation of each of `kills` runs, in turn before it and after it. How many creations had taken place when the engine was gone. */
async function killedInTurn(operation: "up" | "destroy", kills: number): Promise<number> {
  let found = 0;
  for (let kill = 0; kill < kills; kill++) {
    found += (await killedAndRecovered(operation, { at: "first", moment: kill % 2 === 0 ? "before" : "after" })).found;
  }
  return found;
}

/**
 * Kills at the first resource of each type in `left` that is not made, or not gone, yet, and takes the type out of `left`. What the engine did meanwhile to
 * others cannot be interrupted any more: their types stay for another round.
 */
async function killedAtTypes(
  operation: "up" | "destroy",
  order: readonly JournaledResource[],
  moment: Interruption["moment"],
  left: Set<string>,
): Promise<void> {
  const { stack } = environment;
  for (const type of new Set(order.map((one) => one.type).filter((one) => left.has(one)))) {
    const there = new Set(stack.cloud().resources.map(({ urn }) => urn));
    const next = order.find((one) => one.type === type && there.has(one.urn) === (operation === "destroy"));
    if (next === undefined) continue;
    const at = { operation: operation === "up" ? "create" : "delete", urn: next.urn } as const;
    await killedAndRecovered(operation, { at, moment });
    expect(twins()).toEqual([]);
    left.delete(type);
    writeSync(2, `${operation}, ${moment}: ${type}, ${left.size} types left\n`);
  }
}

interface JournaledResource {
  readonly urn: string;
  readonly type: string;
}

/** In the order in which the cloud did it. */
function journaled(operation: "create" | "delete"): readonly JournaledResource[] {
  return environment.stack
    .cloud()
    .journal()
    .filter((entry) => entry.operation === operation);
}

/** URNs that more than one resource of the cloud has: what was made twice. */
function twins(): readonly string[] {
  const urns = environment.stack.cloud().resources.map(({ urn }) => urn);
  return urns.filter((urn, place) => urns.indexOf(urn) !== place);
}

it(`creates the environment even if it is killed ${KILLS} times`, async () => {
  const { stack } = environment;
  expect(await killedInTurn("up", KILLS)).toBeGreaterThan(0);
  succeeded(await stack.up({ policies: false }));
  expect(twins()).toEqual([]);
  expect(succeeded(await stack.preview({ policies: false })).log.changes).toEqual([]);
  expect(stack.exported().deployment.pending_operations ?? []).toEqual([]);
});

it.each(["before", "after"] as const)(
  "replaces control planes even if it is killed %s each step of the second one",
  async (moment) => {
    const { stack, loaded } = environment;
    const image = { id: `ami-0000000000000000${moment === "before" ? 3 : 4}` };
    await stack.configure(changeStackFileSection(loaded.stackFile, "talos", { image }));
    const urn = stack.cloud().resources.find((one) => one.urn.endsWith("Instance::control-plane-b"))?.urn ?? "";
    const count = stack.cloud().resources.length;
    for (const operation of ["delete", "create"] as const) {
      await killedAndRecovered("up", { at: { operation, urn }, moment });
    }
    // With a member missing the last control plane is left as it is. The next run replaces it.
    expectHeldBack(await stack.up({ policies: false }));
    succeeded(await stack.up({ policies: false }));
    expect(twins()).toEqual([]);
    expect(stack.cloud().resources).toHaveLength(count);
    expect(succeeded(await stack.preview({ policies: false })).log.changes).toEqual([]);
  },
);

it("destroys the environment even if it is killed meanwhile", async () => {
  const { stack, loaded } = environment;
  await stack.configure(
    changeStackFileSection(loaded.stackFile, "protection", {
      confirmRemoval: loaded.plan.environment,
      deletionProtection: false,
      disposable: true,
    }),
  );
  succeeded(await stack.up({ policies: false }));
  await killedInTurn("destroy", 2);
  succeeded(await stack.destroy());
  expect(stack.cloud().outsideCluster).toEqual([]);
});

if (EACH_TYPE) {
  it("creates and destroys an environment even if it is killed before and after each type of resource", async () => {
    const { stack } = environment;
    const made = journaled("create");
    const gone = journaled("delete");
    const types = (list: readonly JournaledResource[]) => new Set(list.map(({ type }) => type));
    for (const moment of ["before", "after"] as const) {
      const [making, destroying] = [types(made), types(gone)];
      for (let round = 0; round < ROUNDS && making.size + destroying.size > 0; round++) {
        await killedAtTypes("up", made, moment, making);
        succeeded(await stack.up({ policies: false }));
        expect(succeeded(await stack.preview({ policies: false })).log.changes).toEqual([]);
        await killedAtTypes("destroy", gone, moment, destroying);
        succeeded(await stack.destroy());
        expect(stack.cloud().outsideCluster).toEqual([]);
      }
      expect([moment, ...making, ...destroying]).toEqual([moment]);
    }
  });
}

describe("the sweep", () => {
  const REFRESH = { flags: { refresh: true } };
  const NODE_B = "Instance::control-plane-b";
  const GROUP = "SecurityGroup::security-groups-worker";
  let site: AccidentSite;

  beforeAll(async () => {
    site = await AccidentSite.create();
  });
  beforeEach(() => site.reset("deployed"));

  it("deletes one resource of each AWS type", () => {
    const swept = DELETED_BY_HAND.flatMap(({ labels }) => labels.map((label) => site.read(label).type));
    const types = new Set(site.resources.map(({ type }) => type).filter((type) => type.startsWith("aws:")));
    expect([...swept, ...Object.keys(NEVER_DELETED_ALONE)].sort()).toEqual([...types].sort());
  });

  const deletions: typeof DELETED_BY_HAND = EACH_TYPE
    ? DELETED_BY_HAND.flatMap(({ labels }) => labels.map((label) => ({ part: label, labels: [label] })))
    : DELETED_BY_HAND;
  it.each(deletions)("repairs what was deleted by hand: $part", async ({ labels, cures }) => {
    for (const label of labels) site.deleteByHand(label);
    const followed = await site.followMessages(REFRESH);
    await site.expectRepaired();
    if (cures !== undefined) expect(followed).toEqual(cures);
  });

  it("enables a key that is pending deletion, if the preview has stopped the run", async () => {
    site.deleteByHand("Key::keys-backups");
    const preview = await site.stack.preview({ ...REFRESH, policies: false });
    expect(await site.followMessages(REFRESH, preview)).toEqual(["aws kms cancel-key-deletion", "aws kms enable-key"]);
    await site.expectRepaired();
  });

  it("creates a security group and a function again, and completes an alarm, after their creations have failed", async () => {
    await site.reset("empty");
    expect((await site.up({ failedCall: site.findUrn(GROUP) })).succeeded).toBe(false);
    const open = site.read(GROUP).id;
    expect(await site.runPrintedCommands(await site.up())).toEqual(["pulumi destroy"]);
    expect((await site.up({ failedCall: site.findUrn("Function::reconcile") })).succeeded).toBe(false);
    expect(site.read(GROUP).id).not.toBe(open);
    expect(await site.runPrintedCommands(await site.up())).toEqual(["pulumi destroy"]);
    const alarm = site.findUrn("MetricAlarm::health-alarms-alert-api");
    expect((await site.up({ failedCall: alarm })).succeeded).toBe(false);
    expect(site.read(alarm).inputs).not.toHaveProperty("tags");
    expect(await site.followMessages()).toEqual(["pulumi refresh"]);
    await site.expectRepaired();
  });

  it("deploys without a lost zone, in which a node's creation has failed", async () => {
    const { a, c } = site.readMembers();
    site.deleteByHand(NODE_B);
    expect((await site.up({ ...REFRESH, failedCall: site.findUrn(NODE_B) })).succeeded).toBe(false);
    const unavailableZone = site.read("Subnet::network-control-plane-b").inputs["availabilityZone"];
    site.deleteByHand(NODE_B);

    await site.configure({ account: { unavailableZone } });
    expect(await site.followMessages(REFRESH)).toEqual(["pulumi refresh"]);
    expect(site.readMembers()).toMatchObject({ a, c });
    expect(() => site.read(NODE_B)).toThrow("the cloud has no");
    await site.configure({});
    expect(await site.followMessages(REFRESH)).toEqual([]);
    await site.expectRepaired();
  });

  it("continues with Pulumi's copy of a removed state", async () => {
    expect((await site.stack.runPulumi("pulumi stack rm --force --preserve-config")).succeeded).toBe(true);
    const stateFile = join(site.stack.folder, "backend/.pulumi/stacks/palisade/prod.json");
    cpSync(`${stateFile}.bak`, stateFile);
    expect(await site.followMessages(REFRESH)).toEqual([]);
    await site.expectRepaired();
  });

  it("finishes a first up that is killed three times, with recover after each", async () => {
    await site.reset("empty");
    await site.kill("create", "Vpc::network", "after");
    await repairState(site.stack);
    await site.kill("create", GROUP, "halfway");
    await repairState(site.stack);
    const open = site.read(GROUP).id;
    await site.runPrintedCommands(await site.up());
    await site.kill("create", NODE_B, "after");
    await repairState(site.stack);
    await site.followMessages();
    expect(site.read(GROUP).id).not.toBe(open);
    await site.expectRepaired();
  });

  it("finishes a first up that is killed at a node, with recover only after another up", async () => {
    await site.reset("empty");
    await site.kill("create", NODE_B, "after");
    expect((await site.up()).printed).toContain("npx palisade recover prod");
    await repairState(site.stack);
    await site.followMessages();
    await site.expectRepaired(/Key::/);
  });

  it.each([
    ["delete", "Invocation::member-guard-b", "at once"],
    ["delete", NODE_B, "after another up"],
    ["create", NODE_B, "at once"],
    ["create", NODE_B, "after another up"],
  ] as const)(
    "replaces the nodes if up is killed after its call to %s %s, with recover %s",
    async (operation, label, when) => {
      await site.configure({ talos: { image: { id: "ami-00000000000000003" } } });
      await site.kill(operation, label, "after");
      if (when !== "at once") await site.up();
      await repairState(site.stack);
      await site.followMessages();
      await site.expectRepaired(/Instance::control-plane/);
      expect(site.read("Instance::control-plane-c").inputs["ami"]).toBe("ami-00000000000000003");
    },
  );

  it("finishes an interrupted replacement that creates before it deletes", async () => {
    const flowLog = "FlowLog::network";
    const { id } = site.read(flowLog);
    await site.kill("create", flowLog, "after", { replace: [site.findUrn(flowLog)] });
    expect(listPendingOperations(site.stack.exported())).toMatchObject([{ live: { id, isPredecessor: true } }]);
    await repairState(site.stack);
    expect(await site.followMessages()).toEqual([]);
    expect(site.read(flowLog).id).not.toBe(id);
    await site.expectRepaired();
  });
});
