import { checkQuotaRaise } from "../../operations/incidents/raise-quota";
import { heal } from "../../operations/reconcile/healing";
import { pauseHealing } from "../../operations/reconcile/healing-journal";
import { releaseInstance } from "../../operations/reconcile/removal";
import { Environment } from "./environment";
import { createObservation } from "./observations";

describe("with a hung node", () => {
  let site: Environment;
  let calls: string[];
  let failing: string;
  const record = (name: string) => async (): Promise<void> => {
    calls.push(name);
    if (name === failing) throw new Error("denied");
  };
  const getTarget = (autoHeal = true) => ({ ...site.target("abc"), backupFunction: "backup", autoHeal });

  async function runAfter(minutes: number, autoHeal = true): Promise<void> {
    const backdate = (time: string): string => new Date(Date.parse(time) - minutes * 60_000).toISOString();
    for (const [key, text] of site.objects) site.objects.set(key, text.replace(/(?<="at":")[^"]+/, backdate));
    const repairs = { start: record("start"), reboot: record("reboot"), reimage: record("reimage") };
    await heal(getTarget(autoHeal), site.dependencies, repairs);
  }

  beforeEach(async () => {
    [site, calls, failing] = [await Environment.make(""), [], ""];
    site.dependencies.cloud.backUp = record("backup");
    for (const identity of "abc") {
      const node = await site.launch(identity, 90);
      node.member = site.etcd.add(node.address, false);
      await node.configure();
    }
    site.instances = site.instances.map((one) => ({ ...one, address: site.node(one.identity).address }));
    await site.node("b").stop();
    await runAfter(0);
  });
  afterEach(() => site.stop());

  test.each([
    ["nothing", "reboot backup reimage", "down reboot reimage"],
    ["backup", "reboot backup", "down reboot reimage failed"],
    ["reboot", "reboot reboot", "down reboot failed reboot failed"],
  ])("if %s fails, the calls are: %s", async (name, expected, journal) => {
    failing = name;
    for (const minutes of [5, 10]) await runAfter(minutes);
    expect(calls.join(" ")).toBe(expected);
    expect(site.done.includes("remove-member b")).toBe(name === "nothing");
    expect([...site.objects.values()].map((text) => JSON.parse(text).do).join(" ")).toBe(journal);
  });

  test("a failed backup does not use up the day's reimage", async () => {
    failing = "backup";
    for (const minutes of [5, 10]) await runAfter(minutes);
    failing = "";
    for (const minutes of [5, 10]) await runAfter(minutes);
    expect(calls.join(" ")).toBe("reboot backup reboot backup reimage");
    expect(site.log).toContainEqual(expect.objectContaining({ node: "b", machineUuids: expect.any(Array) }));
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
    ["palisade up", () => releaseInstance("b", getTarget(), site.dependencies)],
    ["a damaged record", () => site.objects.set([...site.objects.keys()].join().replace("1.json", "2.json"), "{")],
    ["a record that cannot be written", () => Object.assign(site.dependencies.cloud, { createRecord: record("") })],
  ])("%s prevents the reboot", async (_, change) => {
    await change();
    await runAfter(5);
    expect(calls).not.toContain("reboot");
  });
});

test.each([
  ["voter silent voter", {}, "b does not vote"],
  ["voter voter voter", { errors: ["NOSPACE", "CORRUPT"] }, "reports CORRUPT"],
  ["voter voter voter", { dbSize: `${2 ** 30 - 4096}` }, "already fills 1 GiB"],
])("raise-quota rejects %s with %j", (nodes, etcd, message) => {
  const seen = createObservation(nodes);
  Object.assign(seen.nodes[0]?.etcd ?? {}, etcd);
  expect(() => checkQuotaRaise(seen, 2 ** 30)).toThrow(message);
});
