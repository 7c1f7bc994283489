/** What the real engine changes when a control plane node doesn't boot: in that run, in a retry, and in the revert. */

import type { EngineRun } from "../../rigs/engine/engine-stack";
import { UNBOOTABLE_AMI } from "../../rigs/mock-cloud/cluster-model";
import { changeStackFileSection } from "../../support/stack/changed-settings";
import { readUpdatedStack } from "../released/projects";
import { expectHeldBack, onEngine, removeStacks, succeeded } from "./engine-run";

const REACHES_NODES =
  /(?:Instance::control-plane|SecretVersion::.*machine-config|LaunchTemplate::|:Group::workers|:Release::|Admission)/;

function listChanged({ log }: EngineRun): readonly string[] {
  // A failed run leaves the deletion of a replaced secret version to the next one.
  const urns = log.changes.flatMap(({ urn, kind }) =>
    !kind.startsWith("delete") && REACHES_NODES.test(urn) ? urn : [],
  );
  return [...new Set(urns.map((urn) => urn.split(":").slice(-3).join(":")))];
}

afterAll(removeStacks);

test("a failed upgrade of five nodes costs one, and reaches no worker, add-on or other stored configuration", async () => {
  const five = changeStackFileSection(readUpdatedStack("27369fb-init", "dev"), "controlPlane", { count: 5 });
  const old = changeStackFileSection(five, "kubernetes", { version: "1.35.4" });
  const bad = changeStackFileSection(five, "talos", { image: { id: UNBOOTABLE_AMI } });
  const { stack } = await onEngine(old);
  const up = () => stack.up({ policies: false });
  const read = (name: string) => stack.cloud().resources.find(({ urn }) => urn.endsWith(`:${name}`))?.inputs;
  const readGroup = () => read("Group::workers-general-a");
  const NODE_A = ["SecretVersion::node-secrets-machine-config-a", "Instance::control-plane-a"];
  const SIZES = ["Group::workers-general-a", "Release::add-ons-cluster-autoscaler"];
  succeeded(await up());
  const group = readGroup();

  await stack.configure(bad);
  const failed = await up();
  expect(failed.printed).toContain("control plane node a: connect: Talos does not answer");
  expect(failed.printed).not.toContain("error serializing property");
  expect([failed.succeeded, listChanged(failed)]).toEqual([false, NODE_A]);

  const pools = JSON.parse(bad.values["palisade:workers"] ?? "") as readonly object[];
  const workers = JSON.stringify(pools.map((pool) => ({ ...pool, max: 7 })));
  await stack.configure({ ...bad, values: { ...bad.values, "palisade:workers": workers } });
  const retried = expectHeldBack(await up());
  expect(retried.printed).toContain("not changed in this run: control plane nodes b, c, d, e");
  expect(listChanged(retried)).toEqual(SIZES);
  expect(JSON.stringify(read("Release::add-ons-cluster-autoscaler"))).toContain('"tag":"v1.35.');
  expect(readGroup()).toEqual({ ...group, maxSize: 7 });

  await stack.configure(old);
  expect(listChanged(succeeded(await up()))).toEqual([...NODE_A, ...SIZES]);
  expect(readGroup()).toEqual(group);
  const healthy = succeeded(await up());
  expect(healthy.printed).not.toContain("not changed in this run");
  expect(listChanged(healthy)).toEqual([]);

  // The new nodes come first, so a bad AMI costs no member. A good one changes everything in one run.
  await stack.configure(changeStackFileSection(old, "controlPlane", { count: 3 }));
  succeeded(await up());
  await stack.configure(five);
  const instances = listChanged(succeeded(await up())).filter((name) => name.startsWith("Instance"));
  expect(instances.map((name) => name.at(-1)).join("")).toBe("deabc");
});
