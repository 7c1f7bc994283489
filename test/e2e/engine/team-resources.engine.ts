/** A team's database on the real engine: the pack stops a public one, and names what it did not evaluate. */
import { computeDigest } from "../../../policy/kubernetes/helm-digest";
import { onEngine, removeStacks } from "./engine-run";

afterAll(removeStacks);

const DATABASE = `const { Instance } = require("@pulumi/aws/rds/instance");
  const settings = { engine: "postgres", instanceClass: "db.t4g.medium", publiclyAccessible: true };
  new Instance("orders", settings, { provider: cluster.aws, protect: true });
  return cluster.outputs;`;

test("a public, unencrypted database fails the preview, whose output names its type", async () => {
  const { stack } = await onEngine("staging");
  stack.edit({ file: "index.ts", find: "return cluster.outputs;", replace: DATABASE });
  const { succeeded, log, printed } = await stack.preview();
  const stopping = log.violations.filter(({ level }) => level === "mandatory").map(({ policy }) => policy);
  expect(stopping.toSorted()).toEqual(["data-must-be-encrypted-at-rest", "resources-must-not-be-public"]);
  expect(succeeded).toBe(false);
  expect(printed).toContain("Not evaluated by Palisade: Only general checks for aws:rds/instance:Instance. No costs");
});

const KUBERNETES = `const { secret } = require("@pulumi/pulumi");
  const { ConfigMap } = require("@pulumi/kubernetes/core/v1");
  const { Release } = require("@pulumi/kubernetes/helm/v3/release");
  const values = { password: secret("open-sesame"), tag: "1.0.0", vpc: cluster.outputs.vpcId };
  const chart = "oci://example.com/shop:1.2.3";
  new Release("shop", { name: "shop", namespace: "shop", chart, values }, cluster.kubernetes);
  new ConfigMap("cilium", { metadata: { name: "cilium-config", namespace: "kube-system" } }, cluster.kubernetes);
  return cluster.outputs;`;

test("a chart's digest has its plain strings only, and an add-on's object can't be declared again", async () => {
  const { stack } = await onEngine("staging");
  stack.edit({ file: "index.ts", find: "return cluster.outputs;", replace: KUBERNETES });
  const { printed } = await stack.preview();
  const strings = Object.entries({ password: null, tag: "1.0.0", vpc: null }).map(([key, value]) => [[key], value]);
  const digest = computeDigest([
    "oci://example.com/shop:1.2.3",
    "shop",
    { password: "", tag: "", vpc: "" },
    ...strings,
  ]);
  expect(printed).toContain(`(digest: ${digest})`);
  expect(printed).toContain("must not change ConfigMap kube-system/cilium-config");
});
