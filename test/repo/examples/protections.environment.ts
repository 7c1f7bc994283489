/**
 * People copy the samples and examples, so each has every setting that `init` writes. The expected settings come from
 * running `init`: a key that it gains fails this test until each file has it, or until a list below excuses it.
 */
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { runInitCommand } from "../../../cli/commands/init/init";
import { validateAndPlanEnvironment } from "../../../cli/lib/environment";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { getOwnProperty, isObject } from "../../../config/read/schema-walk";
import { readStackFile } from "../../../config/read/stack-file";
import { DEFAULT_PROTECTION_KEYS } from "../../../config/schema/protections";
import type { StackConfig } from "../../../config/schema/schema";

/** Keys that protect nothing, with all keys below them. */
const SIZES_AND_IMAGES = [
  "access.bastion.image",
  "access.bastion.instanceType",
  "backups.memoryMiB",
  "controlPlane.instanceType",
  "controlPlane.volume",
  "talos.image",
  "workers",
];

/** Keys that a file must set, but to a value of its own. */
const OWN_VALUES = [
  "account.backupRegions",
  "account.zones",
  "backups.recipients",
  "backups.secretsRecipients",
  "logs.alarmEmails",
  "network.vpcCidr",
  "tags",
];

/** The settings in which a file differs, and is as safe. The file's comment gives the reason. */
const DIFFERENCES: Readonly<Record<string, Readonly<Record<string, unknown>>>> = {
  "examples/existing-vpc/Pulumi.prod.yaml": { "logs.threatDetection": "existing" },
  "examples/load-balancer/Pulumi.staging.yaml": { "network.loadBalancers": expect.any(Array) },
};

type Settings = ReadonlyMap<string, unknown>;

const isBelow = (path: string, keys: readonly string[]): boolean =>
  keys.some((key) => `${path}.`.startsWith(`${key}.`));
const isSet = (value: unknown): boolean => value !== undefined && !isDeepStrictEqual(value, []);

function listLeaves(path: string, value: unknown): readonly (readonly [string, unknown])[] {
  if (!isObject(value)) return [[path, value]];
  return Object.entries(value).flatMap(([key, child]) => listLeaves(`${path}.${key}`, child));
}

/** Returns the values that `init` writes for the same name, account and region, by their paths. */
async function runInit({ environment, account }: StackConfig, production: boolean): Promise<Settings> {
  const folder = mkdtempSync(join(tmpdir(), "palisade-protections-"));
  const output = jest.spyOn(process.stdout, "write").mockReturnValue(true);
  try {
    writeFileSync(join(folder, "package.json"), "{}");
    const options = { environment, account: account.id, region: account.region, yes: true };
    await runInitCommand({ ...options, ...(production && { production }) }, folder);
    const sections = Object.entries(readStackFile(folder, environment).values);
    return new Map(sections.flatMap(([key, text]) => listLeaves(key.replace("palisade:", ""), JSON.parse(text))));
  } finally {
    output.mockRestore();
    rmSync(folder, { recursive: true });
  }
}

/**
 * Returns what `init` writes both for this name and with `--production`. That is all of the production template for a
 * name such as `prod`. For other names, it leaves out what only a trial has, such as `protection.disposable`.
 */
async function listExpectedSettings(config: StackConfig): Promise<Settings> {
  const [named, production] = [await runInit(config, false), await runInit(config, true)];
  const isShared = (path: string, value: unknown): boolean =>
    isBelow(path, OWN_VALUES) ? production.has(path) : isDeepStrictEqual(value, production.get(path));
  return new Map([...named].filter(([path, value]) => isShared(path, value) && !isBelow(path, SIZES_AND_IMAGES)));
}

/** Returns the file's values that differ from those of `init`, by their paths. A default counts as the file's value. */
async function findDifferences(file: string): Promise<Readonly<Record<string, unknown>>> {
  const folder = join(PALISADE_ROOT, dirname(file));
  const environment = basename(file, ".yaml").replace("Pulumi.", "");
  const { config } = validateAndPlanEnvironment(readStackFile(folder, environment), folder);
  const differences = [...(await listExpectedSettings(config))].flatMap(([path, expected]) => {
    const actual = path.split(".").reduce<unknown>((parent, key) => getOwnProperty(parent, key), config);
    const matches = isBelow(path, OWN_VALUES) ? isSet(actual) : isDeepStrictEqual(actual, expected);
    return matches ? [] : [[path, actual ?? "not set"]];
  });
  return Object.fromEntries(differences);
}

const FILES = globSync("{.,examples/*}/Pulumi.*.yaml", { cwd: PALISADE_ROOT });

test.each(FILES)("%s has every protection that init writes", async (file) => {
  expect(await findDifferences(file)).toEqual(DIFFERENCES[file] ?? {});
});

test.each(FILES)("%s leaves the protections that are on by default to their defaults", (file) => {
  const text = readFileSync(join(PALISADE_ROOT, file), "utf8");
  expect(DEFAULT_PROTECTION_KEYS.filter((key) => text.includes(`${key.split(".").at(-1)}:`))).toEqual([]);
});

test("the comparison finds what the samples of 0.6.0 lack", async () => {
  expect(await findDifferences("test/support/stack/released-samples/Pulumi.staging.yaml")).toMatchObject({
    "access.serviceAccountIssuer": "not set",
    "network.podCidr": "10.244.0.0/16",
  });
  expect(await findDifferences("test/support/stack/released-samples/Pulumi.prod.yaml")).toMatchObject({
    "logs.threatDetection": "existing",
  });
});
