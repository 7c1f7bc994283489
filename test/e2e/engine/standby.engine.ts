/** The real engine deploys a waiting standby without the program's own resources, and deletes none that exist. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { formatAwaitingFailoverMessage } from "../../../model/standby";
import type { EngineRun, EngineStack } from "../../rigs/engine/engine-stack";
import { changeStackFileSection } from "../../support/stack/changed-settings";
import { readUpdatedStack } from "../released/projects";
import { onEngine, removeStacks, succeeded } from "./engine-run";

const PROGRAM = `import { ApplicationNamespace, deploy } from "./program/deploy";

export = async () => {
  const cluster = await deploy();
  new ApplicationNamespace("shop", { cluster });
  return cluster.outputs;
};
`;
let stack: EngineStack;

const atStage = (stage: string) =>
  changeStackFileSection(readUpdatedStack("27369fb-init", "dev"), "standby", { of: "prod", stage });
const hasResource = (name: RegExp): boolean => stack.cloud().resources.some(({ urn }) => name.test(urn));

function expectWaiting({ log, succeeded }: EngineRun): void {
  const errors = log.errors.filter((error) => !/update failed/.test(error));
  expect([succeeded, errors]).toEqual([false, [expect.stringContaining(formatAwaitingFailoverMessage("dev"))]]);
}

beforeAll(async () => {
  ({ stack } = await onEngine(atStage("waiting")));
  writeFileSync(join(stack.folder, "project/index.ts"), PROGRAM);
});
afterAll(removeStacks);

it("deploys the cluster and its add-ons, and nothing of the program's own", async () => {
  expectWaiting(await stack.up({ policies: false }));
  expect([/Release::add-ons-cilium$/, /StorageClass::/, /ApplicationNamespace/].map(hasResource)).toEqual([
    true,
    true,
    false,
  ]);
});

it("keeps no old bastion after a new AMI, and replaces nothing else", async () => {
  const before = stack.cloud().resources;
  const bastion = { image: { id: "ami-0123456789abcdef0" } };
  await stack.configure(changeStackFileSection(atStage("waiting"), "access", { bastion }));
  expectWaiting(await stack.up({ policies: false }));
  const after = stack.cloud().resources;
  const gone = before.filter(({ id }) => !after.some((other) => other.id === id));
  const bastions = before.filter(({ urn }) => /Instance::bastion/.test(urn));
  expect(bastions).not.toEqual([]);
  expect(gone.map(({ urn }) => urn)).toEqual(bastions.map(({ urn }) => urn));
  expect(after).toHaveLength(before.length);
});

it("deploys the rest at the next stage, and keeps it if the stage is set back", async () => {
  await stack.configure(atStage("workloads"));
  succeeded(await stack.up({ policies: false }));
  await stack.configure(atStage("waiting"));
  expectWaiting(await stack.up({ policies: false }));
  expect(hasResource(/ApplicationNamespace/)).toBe(true);
});
