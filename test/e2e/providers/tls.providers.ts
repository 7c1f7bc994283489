/** `pulumi up` with the real TLS and random providers, which validate some inputs only on create. AWS is a mock. */
import { X509Certificate } from "node:crypto";
import { readdirSync, readlinkSync, realpathSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { getRandomResourceId, mockTlsOrRandomResourceOutputs } from "../../../cli/offline/key-resource-model";
import { PreviewPrivateKeyGenerator } from "../../../cli/offline/throw-away-keys";
import type { PropertyMap } from "../../../model/state";
import { parseSecretsBundle } from "../../../pki/bundle-yaml";
import { toResourceProperties } from "../../../policy/stack/value";
import type { EngineStack } from "../../rigs/engine/engine-stack";
import { onEngine, removeStacks, succeeded } from "../engine/engine-run";

interface Created {
  readonly type: string;
  readonly urn: string;
  readonly id: string;
  readonly inputs: PropertyMap;
  readonly outputs: PropertyMap;
}

let stack: EngineStack;
let resources: readonly Created[];

beforeAll(async () => {
  ({ stack } = await onEngine("staging", { real: ["tls", "random"] }));
  succeeded(await stack.up());
  const { deployment } = await stack.exportedInClear();
  resources = toResourceProperties(deployment)["resources"] as unknown as readonly Created[];
});

afterAll(removeStacks);

test("the stored secrets bundle is valid", () => {
  const texts = resources.map(({ inputs }) => String(inputs?.["secretString"]));
  const read = parseSecretsBundle(texts.find((text) => text.includes("k8saggregator")) ?? "", new Date());
  expect("problems" in read ? read.problems : read.warnings).toEqual([]);
});

test("the mocks return values of the same form", async () => {
  const real = resources.filter(({ type }) => /^(?:tls|random):/.test(type));
  expect(real.length).toBeGreaterThan(10);
  for (const { type, urn, inputs, outputs } of real) {
    const mocked = Object.entries(
      (await mockTlsOrRandomResourceOutputs(type, urn, inputs, new PreviewPrivateKeyGenerator())) ?? {},
    );
    expect(mocked.length).toBeGreaterThan(0);
    for (const [name, value] of mocked) {
      expect([urn, name, describeForm(value)]).toEqual([urn, name, describeForm(outputs[name])]);
    }
  }
});

test("the mocks return the same IDs for random values", () => {
  const random = resources.filter(({ type }) => type.startsWith("random:"));
  expect(random).toHaveLength(12);
  expect(random.filter(({ id, outputs }) => id !== getRandomResourceId(outputs)).map(({ urn }) => urn)).toEqual([]);
});

/** Contains nothing secret, so a failure can print it. */
function describeForm(value: unknown): unknown {
  if (typeof value !== "string") return value;
  const [, label] = /^-----BEGIN ([^-]+)/.exec(value) ?? [];
  if (label !== "CERTIFICATE") return label ?? value.length;
  const { subject, ca, keyUsage, publicKey, validFrom, validTo } = new X509Certificate(value);
  return [subject, ca, keyUsage, publicKey.asymmetricKeyType, Date.parse(validTo) - Date.parse(validFrom)];
}

test("a second run changes nothing", async () => {
  expect(succeeded(await stack.preview({ policies: false })).log.changes).toEqual([]);
});

(process.platform === "linux" ? test : test.skip)(
  "no process outlives a run, not even that of a killed engine",
  async () => {
    expect(await listSurvivors()).toEqual([]);
    let running: readonly Process[] = [];
    const run = await stack.preview({
      policies: false,
      onStep: (urn) => {
        if (running.length > 0 || !urn.includes("tls:index")) return;
        running = listProcesses();
        for (const { pid, program } of running) if (program.endsWith("/pulumi")) process.kill(pid, "SIGKILL");
      },
    });
    expect(run.succeeded).toBe(false);
    expect(running.map(({ program }) => program)).toContainEqual(expect.stringContaining("-tls"));
    expect(await listSurvivors()).toEqual([]);
  },
);

interface Process {
  readonly pid: number;
  readonly program: string;
}

/** The engine and all that it starts work in the stack's folder. */
function listProcesses(): readonly Process[] {
  const folder = `${realpathSync(stack.folder)}/`;
  return readdirSync("/proc").flatMap((pid) => {
    try {
      const isOurs = readlinkSync(`/proc/${pid}/cwd`).startsWith(folder);
      return isOurs ? [{ pid: Number(pid), program: readlinkSync(`/proc/${pid}/exe`) }] : [];
    } catch {
      // No process, another user's, or one that has just ended.
      return [];
    }
  });
}

async function listSurvivors(): Promise<readonly Process[]> {
  for (let tries = 0; tries < 100 && listProcesses().length > 0; tries++) await setTimeout(100);
  return listProcesses();
}
