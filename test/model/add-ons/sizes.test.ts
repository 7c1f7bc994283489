/** What follows the worker pools: CoreDNS' size, and the autoscaler's templates. */
import { checkConfig } from "../../../config/read/check";
import { getNestedValue } from "../../../config/read/schema-walk";
import { planAutoscaler } from "../../../model/add-ons/autoscaler";
import { listDnsReplicaWarnings, planCoreDnsSizePatches } from "../../../model/kubernetes/cluster-dns";
import { planNetwork } from "../../../model/network/network";
import { planWorkerGroups } from "../../../model/nodes";
import { toFlatConfigMap } from "../../support/config/arbitrary";
import { createEditedSample } from "../../support/config/sample";

function load(keys: object) {
  const values = toFlatConfigMap(createEditedSample(Object.entries(keys)));
  return checkConfig({ environment: "staging", values, isSecret: () => false }).config;
}
const listPatches = (keys: object) => planCoreDnsSizePatches(load(keys)).map(({ objects }) => objects[0]?.["spec"]);
const taints = [{ key: "batch", value: "true", effect: "NoSchedule" }];
const RESERVATION_PATCH = {
  apiVersion: "v1alpha1",
  kind: "KubeletConfig",
  config: { systemReserved: { memory: "128Mi" } },
};
const TAINTED = { name: "batch", instanceType: "m7i.large", size: 50, min: 50, max: 200, taints };

it.each<[object, readonly number[]]>([
  [{ "workers.0.max": 29 }, []],
  [{ "workers.0.max": 30 }, [3]],
  [{ "workers.0.max": 200 }, [5]],
  [{ "workers.1": TAINTED }, [5]],
  [{ "workers.1": { ...TAINTED, taints: [] } }, [14]],
  [{ "kubernetes.dnsReplicas": 2 }, [2]],
])("%j sets CoreDNS' replicas to %j", (keys, expected) => {
  expect(listPatches(keys)).toEqual(expected.map((replicas) => ({ replicas })));
});

it("gives Talos' own values for its memory limit", () => {
  const env = [{ name: "GOMEMLIMIT", value: "161MiB" }];
  const containers = [{ name: "coredns", env, resources: { limits: { memory: "170Mi" } } }];
  expect(listPatches({ "kubernetes.dnsMemoryMiB": 170 })).toEqual([{ template: { spec: { containers } } }]);
});

it("warns of more replicas than nodes", () => {
  expect([6, 7].map((count) => listDnsReplicaWarnings(load({ "kubernetes.dnsReplicas": count })).length)).toEqual([
    0, 1,
  ]);
});

describe("the autoscaler", () => {
  const plan = (pool: object) => {
    const config = load({ "workers.1": { ...TAINTED, ...pool } });
    return planAutoscaler(config, planNetwork(config)).values;
  };

  it.each([
    { instanceType: "r7i.large" },
    { labels: { team: "a" } },
    { taints: [] },
    { volume: { sizeGiB: 333, iops: 3000, throughputMiBps: 125 } },
  ])("restarts for %j", (pool) => expect(plan(pool)["podAnnotations"]).not.toEqual(plan({})["podAnnotations"]));

  it("keeps running for another size", () => expect(plan({ size: 51 })).toEqual(plan({})));

  it.each([{}, { "workers.0.autoHeal": false }])("with %j, removes no unready workers", (keys) => {
    const config = load(keys);
    const { values } = planAutoscaler(config, planNetwork(config));
    expect(getNestedValue(values, ["extraArgs", "scale-down-unready-enabled"])).toBe(false);
  });

  it.each<[object, object | undefined]>([
    [{ instanceType: "m7i.xlarge" }, { cpu: 3950, memory: 15_644 }],
    [{ instanceType: "m7i.24xlarge" }, undefined],
    [{ instanceType: "g5.xlarge" }, undefined],
    [{ patches: [RESERVATION_PATCH] }, undefined],
  ])("is told that a node of the pool %j has room for %j", (pool, expected) => {
    const config = load({ "workers.1": { ...TAINTED, ...pool } });
    expect(planWorkerGroups(config, planNetwork(config)).at(-1)?.maxAllocatable).toEqual(expected);
  });
});
