import { status } from "@grpc/grpc-js";
import { requireSafeQuotaRaise } from "../../operations/incidents/raise-quota";
import { runAutomaticHealing } from "../../operations/reconcile/healing";
import { pauseHealing } from "../../operations/reconcile/healing-journal";
import { prepareInstanceDeletion } from "../../operations/reconcile/removal";
import { createObservation } from "../support/operations/observations";
import { Environment } from "./environment";

const LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";

describe("healing", () => {
  let site: Environment;
  let calls: string[];
  let failing: string;
  const record = (name: string) => async (): Promise<void> => {
    calls.push(name);
    if (name === failing) throw new Error("denied");
  };
  const getTarget = (autoHeal = true) => ({ ...site.target("abc"), backupFunction: "backup", autoHeal });
  const listEvents = (): string => [...site.objects.values()].map((text) => JSON.parse(text).do).join(" ");

  /** The age of each API server's Lease, in seconds. */
  function setLeases(ages: Readonly<Record<string, number>>): void {
    const items = Object.entries(ages).map(([identity, seconds]) => ({
      metadata: { labels: { "kubernetes.io/hostname": `node-${identity}.ec2.internal` } },
      spec: { renewTime: new Date(Date.now() - seconds * 1000).toISOString() },
    }));
    site.kubernetes.lists.set(LEASES, items);
  }

  async function runAfter(minutes: number, autoHeal = true): Promise<void> {
    const backdate = (time: string): string => new Date(Date.parse(time) - minutes * 60_000).toISOString();
    for (const [key, text] of site.objects) site.objects.set(key, text.replace(/(?<="at":")[^"]+/, backdate));
    await runAutomaticHealing(getTarget(autoHeal), site.dependencies, {
      start: record("start"),
      reboot: record("reboot"),
    });
  }

  beforeEach(async () => {
    [site, calls, failing] = [await Environment.make(""), [], ""];
    site.dependencies.cloud.backUp = record("backup");
    for (const identity of "abc") {
      const node = await site.launch(identity, 90);
      node.member = Object.assign(site.etcd.add(node.address, false), { hostname: `node-${identity}` });
      await node.configure();
    }
    site.instances = site.instances.map((one) => ({ ...one, address: site.node(one.identity).address }));
  });
  afterEach(() => site.stop());

  test("leaves a node alone that only the function cannot reach", async () => {
    await site.node("b").stop();
    setLeases({ a: 0, b: 0, c: 0 });
    for (const minutes of [0, 5, 10]) await runAfter(minutes);
    expect({ calls, events: listEvents() }).toEqual({ calls: [], events: "" });
    expect(site.etcd.members).toHaveLength(3);
    expect(site.log.at(-1)).toMatchObject({ what: "waits", reason: expect.stringContaining("renews its Lease") });
  });

  test.each([
    ["leader", ["EtcdForfeitLeadership", "EtcdDefragment"], "defragment recovered"],
    ["leader that cannot hand over", ["EtcdForfeitLeadership"], "defragment"],
  ])("defragments a %s only as a follower", async (name, expected, events) => {
    const node = site.node("a");
    Object.assign(node, { dbSize: 2 ** 30 });
    if (name !== "leader") node.failures.set("EtcdForfeitLeadership", { code: status.UNKNOWN, details: "timed out" });
    await runAfter(0);
    expect(node.calls.filter((call) => /Forfeit|Defragment/.test(call))).toEqual(expected);
    expect(listEvents()).toBe(events);
  });

  describe("with a hung node", () => {
    beforeEach(async () => {
      await site.node("b").stop();
      setLeases({ a: 0, b: 90, c: 0 });
      await runAfter(0);
    });

    test.each(["nothing", "reboot"])("only reboots, and keeps the member, if %s fails", async (name) => {
      failing = name;
      for (const minutes of [5, 10, 10, 10, 10]) await runAfter(minutes);
      expect(calls).toEqual(["reboot", "reboot", "reboot"]);
      expect(listEvents()).toBe("down reboot reboot reboot");
      expect(site.etcd.members).toHaveLength(3);
    });

    test("reads the records of earlier releases", async () => {
      const [key = ""] = site.objects.keys();
      for (const [index, event] of ["reimage", "failed", "pause"].entries()) {
        const stored = { version: 1, at: new Date(), do: event, node: "c", instance: "i-old" };
        site.objects.set(key.replace("1.json", `${index + 2}.json`), JSON.stringify(stored));
      }
      await runAfter(19);
      expect(calls).toEqual([]);
      await runAfter(1);
      expect(listEvents()).toBe("down reimage failed pause reboot");
    });

    test("concurrent invocations reboot once", async () => {
      await Promise.all([runAfter(5), runAfter(0), runAfter(0)]);
      expect(calls).toEqual(["reboot"]);
    });

    test("the switch turns it off", async () => {
      await runAfter(5, false);
      expect(calls).toEqual([]);
    });

    test.each<[string, () => unknown]>([
      ["a pause", () => pauseHealing({ target: getTarget(), ...site.dependencies }, "test")],
      ["palisade up", () => prepareInstanceDeletion("b", getTarget(), site.dependencies)],
      ["an API that is not ready", () => Object.assign(site.kubernetes, { isReady: false })],
      ["a damaged record", () => site.objects.set([...site.objects.keys()].join().replace("1.json", "2.json"), "{")],
      ["a record that cannot be written", () => Object.assign(site.dependencies.cloud, { createRecord: record("") })],
    ])("%s prevents the reboot", async (_, change) => {
      await change();
      await runAfter(5);
      expect(calls).not.toContain("reboot");
    });
  });
});

test.each([
  ["voter silent voter", {}, "b does not vote"],
  ["voter voter voter", { errors: ["NOSPACE", "CORRUPT"] }, "reports CORRUPT"],
  ["voter voter voter", { dbSize: `${2 ** 30 - 4096}` }, "already fills 1 GiB"],
])("raise-quota rejects %s with %j", (nodes, etcd, message) => {
  const seen = createObservation(nodes);
  Object.assign(seen.nodes[0]?.etcd ?? {}, etcd);
  expect(() => requireSafeQuotaRaise(seen, 2 ** 30)).toThrow(message);
});
