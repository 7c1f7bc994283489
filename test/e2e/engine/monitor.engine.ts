/** One program with transforms, a hook and reads gives the same resources offline and on the engine. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { LocalWorkspace, Stack } from "@pulumi/pulumi/automation";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { selectResourcesForPolicies } from "../../../cli/lib/exported-state";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { recordResources } from "../../../cli/offline/recorder";
import { engineVariables } from "../../rigs/engine/engine-variables";
import { writeMockPlugins } from "../../rigs/engine/mock-plugins";
import { findPulumi } from "../../rigs/engine/pulumi-command";

/** Each transform notes its turn, and which values it got as outputs. */
const PROGRAM = `
const vpc = (inputs, options) => new pulumi.CustomResource("aws:ec2/vpc:Vpc", "shared", inputs, options);
if (pulumi.getStack() === "network") return { vpcId: vpc({ cidrBlock: "10.9.0.0/16" }).id };
const note = (turn, more) => ({ custom, props, opts }) => {
  if (!custom) return { props, opts: { ...opts, retainOnDelete: true } };
  const seen = [props.data, props.data.password].map(pulumi.Output.isInstance);
  const turns = (props.metadata.annotations?.turns ?? "") + turn + "(" + seen + ") ";
  return { props: { ...props, metadata: { ...props.metadata, annotations: { turns } } }, opts: { ...opts, ...more } };
};
const create = (name, data, options) => new pulumi.CustomResource("kubernetes:core/v1:ConfigMap", name,
  { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace: "default" }, data }, options);
pulumi.runtime.registerResourceTransform((args) => args.name === "skipped" ? undefined : note("stack")(args));
const vpcId = new pulumi.StackReference(pulumi.getOrganization() + "/shop/network").requireOutput("vpcId");
vpc({}, { id: vpcId });
const outer = new pulumi.ComponentResource("a:b:Outer", "outer", {}, { transforms: [note("outer", { protect: true })] });
const inner = new pulumi.ComponentResource("a:b:Inner", "inner", {}, { parent: outer, transforms: [note("inner")] });
create("own", { vpcId }, { parent: inner, transforms: [note("own", { ignoreChanges: ["data"] })] });
create("child", { vpcId }, { parent: inner, hooks: { afterCreate: [() => {}] } });
create("secret", { password: pulumi.secret("made up") });
create("skipped", { password: pulumi.secret("made up") });
`;

/** Notes which resources the engine sends to policies of either kind. */
const PACK = `
const note = ({ urn }) => require("node:fs").appendFileSync(__dirname + "/seen", urn + "\\n");
new (require("@pulumi/policy").PolicyPack)("seen", { policies: [
  { name: "resource", description: "Notes it.", validateResource: note },
  { name: "stack", description: "Notes all.", validateStack: ({ resources }) => resources.forEach(note) },
] });
`;

const folder = mkdtempSync(join(tmpdir(), "palisade-monitor-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function summarize(resources: readonly UntypedStateResource[]) {
  return resources
    .filter(({ type }) => !type.startsWith("pulumi:"))
    .map(({ urn, inputs, protect, retainOnDelete, ignoreChanges }) => ({
      urn,
      options: { protect, retainOnDelete, ignoreChanges },
      inputs: JSON.parse(JSON.stringify(inputs), (key, value) => (key === "plaintext" ? undefined : value)),
    }))
    .toSorted((a, b) => a.urn.localeCompare(b.urn));
}

it("records what the engine deploys", async () => {
  const { command } = await findPulumi("tools");
  for (const name of ["home", "backend", "cloud", "project", "project/policy"]) mkdirSync(join(folder, name));
  const workDir = join(folder, "project");
  writeFileSync(
    join(workDir, "index.js"),
    `module.exports = ((pulumi) => {${PROGRAM}})(require("@pulumi/pulumi")) ?? {};`,
  );
  writeFileSync(join(workDir, "package.json"), '{"name":"shop","main":"index.js"}');
  writeFileSync(join(workDir, "Pulumi.yaml"), "name: shop\nruntime: nodejs\nmain: index.js\n");
  symlinkSync(join(PALISADE_ROOT, "node_modules"), join(workDir, "node_modules"), "dir");
  const pack = join(workDir, "policy");
  writeFileSync(join(pack, "index.js"), PACK);
  writeFileSync(join(pack, "package.json"), '{"name":"seen","version":"1.0.0","main":"index.js"}');
  writeFileSync(join(pack, "PulumiPolicy.yaml"), readFileSync(join(PALISADE_ROOT, "policy/PulumiPolicy.yaml")));
  writeMockPlugins(join(folder, "bin"), command.command);
  writeFileSync(join(folder, "passphrase"), "of no use to anybody");
  const workspace = await LocalWorkspace.create({
    workDir,
    pulumiHome: join(folder, "home"),
    pulumiCommand: command,
    secretsProvider: "passphrase",
    envVars: engineVariables(folder),
  });
  const { outputs } = await (await Stack.create("network", workspace)).up();
  const stack = await Stack.create("dev", workspace);
  await stack.up({ policyPacks: [pack] });
  const exported = await stack.exportStack();
  expect(JSON.stringify(exported)).toContain("Vpc::shared");
  const { resources } = selectResourcesForPolicies({ ...exported, version: 3 }).deployment;
  expect(new Set(readFileSync(join(pack, "seen"), "utf8").trim().split("\n"))).toEqual(
    new Set(resources.filter(({ type }) => type !== "pulumi:pulumi:StackReference").map(({ urn }) => urn)),
  );
  const deployed = summarize(resources);
  const mocks = [{ read: "organization/shop/network", outputs: { vpcId: outputs["vpcId"]?.value } }];
  const { deployment } = await recordResources({ project: "shop", stack: "dev", mocks }, () =>
    new Function("pulumi", PROGRAM)(pulumi),
  );
  expect(summarize(deployment.deployment.resources)).toEqual(deployed);
  expect(JSON.stringify(deployed)).toMatch(/own\S+ inner\S+ outer\S+ stack/);
});
