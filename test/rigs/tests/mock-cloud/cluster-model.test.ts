/** The simulated cluster, while its instances come and go. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ClusterStatus, parseClusterStatus } from "../../../../model/control-plane/cluster-target";
import type { CloudResource } from "../../mock-cloud/cloud";
import { ClusterModel } from "../../mock-cloud/cluster-model";

let folder: string;
/** Ids of instances by identity. */
let instances: Record<string, string>;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "palisade-cluster-"));
  instances = { a: "i-1", b: "i-2", c: "i-3" };
});
afterEach(() => rmSync(folder, { recursive: true }));

/** A new object for each call, as the engine makes one. What it knows of the cluster is in the folder. */
function ask(request: "look" | "reconcile", planned = ["a", "b", "c"]): ClusterStatus {
  const resources = Object.entries(instances).map(
    ([identity, id]): CloudResource => ({
      type: "aws:ec2/instance:Instance",
      region: "eu-central-1",
      id,
      urn: identity,
      inputs: { tags: { "palisade:identity": identity } },
      outputs: {},
    }),
  );
  const target = JSON.stringify({ controlPlanes: planned.map((identity) => ({ identity })) });
  const model = new ClusterModel(folder, () => resources);
  return parseClusterStatus(model.run({ PALISADE_CLUSTER: target }, JSON.stringify({ request, seconds: 1 })));
}

it("is created by a reconcile request, and not by a look", () => {
  expect(ask("look").cluster).toBe("none");
  expect(ask("reconcile")).toMatchObject({ cluster: "whole", settled: true, apiReady: true });
  expect(ask("look").cluster).toBe("whole");
});

it("adds a replaced member again", () => {
  ask("reconcile");
  instances["b"] = "i-9";
  expect(ask("look")).toMatchObject({ cluster: "degraded", settled: false });
  expect(ask("reconcile")).toMatchObject({ cluster: "whole" });
});

it("is lost if two of three members are replaced before the next request", () => {
  ask("reconcile");
  instances = { a: "i-8", b: "i-9", c: "i-3" };
  expect(ask("reconcile")).toMatchObject({ cluster: "degraded", apiReady: false, problem: { step: "members" } });
  expect(ask("reconcile").settled).toBe(false);
});

it("removes members that left the plan", () => {
  ask("reconcile");
  expect(ask("look", ["a"])).toMatchObject({ cluster: "degraded", settled: true, extraMembers: ["b", "c"] });
  expect(ask("reconcile", ["a"])).toMatchObject({ cluster: "whole", extraMembers: [] });
});
