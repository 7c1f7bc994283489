/** One program with transforms, a hook and a stack reference gives the same resources offline and on the engine. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { LocalWorkspace, Stack } from "@pulumi/pulumi/automation";
import { ROOT } from "../../../cli/lib/root";
import { record } from "../../../cli/offline/recorder";
import type { StateResource } from "../../../model/state";
import { engineVariables } from "../../rigs/engine/engine-variables";
import { findPulumi } from "../../rigs/engine/pulumi-command";
import { writeStandIns } from "../../rigs/engine/stand-ins";

/** Each transform notes its turn, and which values it got as outputs. */
const PROGRAM = `
if (pulumi.getStack() === "network") return { vpcId: "vpc-1" };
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
const outer = new pulumi.ComponentResource("a:b:Outer", "outer", {}, { transforms: [note("outer", { protect: true })] });
const inner = new pulumi.ComponentResource("a:b:Inner", "inner", {}, { parent: outer, transforms: [note("inner")] });
create("own", { vpcId }, { parent: inner, transforms: [note("own", { ignoreChanges: ["data"] })] });
create("child", { vpcId }, { parent: inner, hooks: { afterCreate: [() => {}] } });
create("secret", { password: pulumi.secret("made up") });
create("skipped", { password: pulumi.secret("made up") });
`;

const folder = mkdtempSync(join(tmpdir(), "palisade-monitor-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function summarize(resources: readonly StateResource[]) {
  return resources
    .filter(({ type }) => !type.startsWith("pulumi:"))
    .map(({ urn, inputs = {}, protect, retainOnDelete, ignoreChanges }) => ({
      urn,
      options: { protect, retainOnDelete, ignoreChanges },
      inputs: JSON.parse(JSON.stringify(inputs), (key, value) => (key === "plaintext" ? undefined : value)),
    }))
    .toSorted((a, b) => a.urn.localeCompare(b.urn));
}

it("records what the engine deploys", async () => {
  const { command } = await findPulumi("tools");
  for (const name of ["home", "backend", "cloud", "project"]) mkdirSync(join(folder, name));
  const workDir = join(folder, "project");
  writeFileSync(
    join(workDir, "index.js"),
    `module.exports = ((pulumi) => {${PROGRAM}})(require("@pulumi/pulumi")) ?? {};`,
  );
  writeFileSync(join(workDir, "package.json"), '{"name":"shop","main":"index.js"}');
  writeFileSync(join(workDir, "Pulumi.yaml"), "name: shop\nruntime: nodejs\nmain: index.js\n");
  symlinkSync(join(ROOT, "node_modules"), join(workDir, "node_modules"), "dir");
  writeStandIns(join(folder, "bin"), command.command);
  writeFileSync(join(folder, "passphrase"), "of no use to anybody");
  const workspace = await LocalWorkspace.create({
    workDir,
    pulumiHome: join(folder, "home"),
    pulumiCommand: command,
    secretsProvider: "passphrase",
    envVars: engineVariables(folder),
  });
  await (await Stack.create("network", workspace)).up();
  const stack = await Stack.create("dev", workspace);
  await stack.up();
  const deployed = summarize((await stack.exportStack()).deployment.resources);
  const mocks = [{ read: "organization/shop/network", outputs: { vpcId: "vpc-1" } }];
  const { deployment } = await record({ project: "shop", stack: "dev", mocks }, () =>
    new Function("pulumi", PROGRAM)(pulumi),
  );
  expect(summarize(deployment.deployment.resources)).toEqual(deployed);
  expect(JSON.stringify(deployed)).toMatch(/own\S+ inner\S+ outer\S+ stack/);
});
