/** A team's database on the real engine: the pack stops a public one, and names what it did not evaluate. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { renderProjectFiles } from "../../../cli/commands/init/template";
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

/** Pulumi's compiler gets only this file, and the checkout's loader the rest. Each line with a comment throws. */
const THROWING = `import * as pulumi from "@pulumi/pulumi";

require("./cli/loader.cjs");
const { ApplicationNamespace, deploy } = require("./program/deploy");

function addResourceToVpc({ type }: pulumi.ResourceTransformationArgs): undefined {
  if (type === "aws:ec2/vpc:Vpc") new pulumi.ComponentResource("shop:index:Site", ""); // In a transformation
  return undefined;
}

export = async () => {
  pulumi.runtime.registerStackTransformation(addResourceToVpc);
  await deploy().catch((error: unknown) => void Promise.reject(error));
  void (async () => JSON.parse("null").key)(); // In the program
  void (async () => new (require("@pulumi/aws/sqs/queue").Queue)(""))(); // In Pulumi
  void (async () => new ApplicationNamespace("shop", {}))(); // In Palisade
};
`;

test("with the runtime of init, an exception names the program's line, wherever it is thrown", async () => {
  const { stack } = await onEngine("staging");
  const files = { "Pulumi.yaml": renderProjectFiles("")["Pulumi.yaml"] ?? "", "index.ts": THROWING };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(stack.folder, "project", name), text);
  const { printed } = await stack.preview({ policies: false, variables: { PULUMI_NODEJS_TRANSPILE_ONLY: "true" } });
  const lines = THROWING.split("\n").flatMap((line, index) => (line.includes("// In") ? [index + 1] : []));
  expect(lines).toHaveLength(4);
  for (const line of lines) expect(printed).toContain(`project/index.ts:${line}:`);
});
