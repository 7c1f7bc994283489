/** The simulated AWS provider with real nodes: its calls to the lab, and what functions can see. The lab here only records calls. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Cloud } from "../../../rehearsal/cloud/cloud";
import { NodeCloud } from "../../../rehearsal/cloud/node-cloud";
import { FUNCTION_CALLS } from "../../../rehearsal/cloud/node-function";
import { type NodeLab, NodeModel } from "../../../rehearsal/cloud/node-model";
import type { ProviderModel, ResourceKnown } from "../../../rehearsal/cloud/provider-model";
import type { PropertyMap } from "../../../sandbox/deployment";

const LAUNCHED = "2026-01-02T03:04:05.000Z";

let folder: string;
let lab: NodeLab & { readonly started: object[] };
let aws: NodeModel;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "palisade-node-model-"));
  lab = rememberingLab();
  aws = new NodeModel(plainModel(new Cloud(folder)), folder, lab, { group: "general-a", address: "10.0.8.20/24" });
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

/** Stores what it gets, without any rules. */
function plainModel(cloud: Cloud): ProviderModel {
  const region = "eu-west-1";
  return {
    version: "7.0.0",
    configure: () => {},
    difference: () => ({ changed: [], replacing: [], deleteBeforeReplace: false }),
    create: ({ urn, type, inputs }) => {
      const id = String(inputs["name"] ?? `${type} ${cloud.resources.length}`);
      cloud.put({ urn, type, inputs, outputs: inputs, id, region });
      return { id, outputs: inputs };
    },
    previewCreate: ({ inputs }) => inputs,
    update: (before, inputs) => {
      cloud.put({ ...before, inputs, region });
      return inputs;
    },
    previewUpdate: (_, inputs) => inputs,
    read: () => undefined,
    delete: (known) => cloud.remove({ ...known, region }),
    invoke: () => ({ answered: "by the stand-in" }),
  };
}

function rememberingLab() {
  const nodes: Record<string, { address: string; pods: string; instance: string; launched: string }> = {};
  const started: object[] = [];
  return {
    folder,
    nodes,
    started,
    console: (name: string) => `console of ${name}`,
    startNode: async (node: { readonly name: string; readonly address: string }) => {
      started.push(node);
      nodes[node.name] = { address: node.address, pods: "", instance: `i-${started.length}`, launched: LAUNCHED };
    },
    terminate: async (name: string) => {
      delete nodes[name];
    },
    inside: (program: string, args: readonly string[]): [string, readonly string[]] => [program, args],
  };
}

async function created(type: string, inputs: PropertyMap): Promise<ResourceKnown> {
  const urn = `urn:${type}`;
  return { urn, type, inputs, ...(await aws.create({ urn, type, inputs })) };
}

async function controlPlane(tags: PropertyMap): Promise<ResourceKnown> {
  const subnet = await created("aws:ec2/subnet:Subnet", { cidrBlock: "10.0.4.0/23" });
  const port = await created("aws:ec2/networkInterface:NetworkInterface", {
    subnetId: subnet.id,
    privateIps: ["10.0.4.10"],
  });
  return await created("aws:ec2/instance:Instance", {
    primaryNetworkInterface: { networkInterfaceId: port.id },
    userDataBase64: "Zmlyc3Q=",
    tags,
  });
}

const CONTROL_PLANE = { Name: "control-plane-a", "palisade:role": "control-plane" };

it("a control plane has a node with its address and user data until its instance is deleted", async () => {
  const instance = await controlPlane(CONTROL_PLANE);
  expect(lab.started).toEqual([{ name: "control-plane-a", address: "10.0.4.10/23", userData: "Zmlyc3Q=" }]);
  await aws.delete(instance);
  expect(lab.nodes).toEqual({});
  expect(readFileSync(join(folder, "consoles", "control-plane-a-i-1.txt"), "utf8")).toBe("console of control-plane-a");
});

it("another instance has no node", async () => {
  await aws.delete(await controlPlane({ Name: "bastion", "palisade:role": "bastion" }));
  expect(lab.started).toEqual([]);
});

it("one group has a worker, which is replaced when its launch template gets a new version", async () => {
  const template = await created("aws:ec2/launchTemplate:LaunchTemplate", { name: "t", userData: "d29ya2Vy" });
  const group = (name: string, version: string) => ({
    name,
    mixedInstancesPolicy: {
      launchTemplate: { launchTemplateSpecification: { launchTemplateId: template.id, version } },
    },
  });
  await created("aws:autoscaling/group:Group", group("general-b", "1"));
  const known = await created("aws:autoscaling/group:Group", group("general-a", "1"));
  const worker = { name: "general-a", address: "10.0.8.20/24", userData: "d29ya2Vy" };
  expect(lab.started).toEqual([worker]);
  await aws.update(known, { ...group("general-a", "1"), maxSize: 3 });
  expect(lab.started).toHaveLength(1);
  await aws.update(known, group("general-a", "2"));
  expect(lab.started).toEqual([worker, worker]);
});

it("functions see running nodes, their consoles, secrets and objects", async () => {
  const { id } = await controlPlane(CONTROL_PLANE);
  await created("aws:secretsmanager/secretVersion:SecretVersion", { secretId: "arn:a", secretString: "kind: Some\n" });
  const facts = new NodeCloud(folder, lab);
  expect(facts.instances()).toEqual([
    { id, state: "running", launched: new Date(LAUNCHED), address: "10.0.4.10", tags: CONTROL_PLANE },
  ]);
  expect(facts.console(id)).toBe("console of control-plane-a");
  expect(facts.console("i-none")).toBeUndefined();
  expect(facts.secret("arn:a")).toContain("kind: Some");
  expect(facts.secret("arn:b")).toBeUndefined();
  expect(facts.object("bucket/a/b.json")).toBeUndefined();
  facts.putObject("bucket/a/b.json", "{}");
  expect(facts.object("bucket/a/b.json")).toBe("{}");
});

const INVOCATION = "aws:lambda/getInvocation:getInvocation";

async function madeFunction(code: string): Promise<void> {
  mkdirSync(join(folder, "code"));
  const path = join(folder, "code", "index.js");
  writeFileSync(path, `exports.handler = async (event) => { ${code} };`);
  await created("aws:lambda/function:Function", {
    name: "f",
    timeout: 30,
    environment: { variables: { WORD: "hello" } },
    code: { assets: { "index.js": { path } } },
  });
}

it("a function's own code runs with its variables, and its calls are recorded", async () => {
  await madeFunction("console.log('called'); return { word: process.env.WORD, event };");
  const { result } = await aws.invoke(INVOCATION, { functionName: "f", input: '{"request":"look"}' });
  expect(JSON.parse(String(result))).toEqual({ word: "hello", event: { request: "look" } });
  expect(JSON.parse(readFileSync(join(folder, FUNCTION_CALLS), "utf8"))).toMatchObject({
    payload: { request: "look" },
    answer: { word: "hello" },
    log: ["called"],
  });
});

it("other calls go to the simulated provider", async () => {
  expect(await aws.invoke("aws:ec2/getAmi:getAmi", {})).toEqual({ answered: "by the stand-in" });
});

it("a call fails if its function fails or does not exist", async () => {
  await expect(aws.invoke(INVOCATION, { functionName: "f", input: "{}" })).rejects.toThrow(/ResourceNotFoundException/);
  await madeFunction("throw new TypeError('no');");
  await expect(aws.invoke(INVOCATION, { functionName: "f", input: "{}" })).rejects.toThrow(/TypeError: no/);
});
