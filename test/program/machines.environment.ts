/** Where secrets of nodes are in the whole program, and where not. */
import { gunzipSync } from "node:zlib";
import { parseAllDocuments } from "yaml";
import type { RecordedResource } from "../../cli/offline/deployment";
import type { RecordedStack } from "../../cli/offline/recorder";
import { unwrapSecrets } from "../../cli/offline/secret-marks";
import { listAllMachinePlans } from "../../model/machine/plan";
import type { PropertyMap } from "../../model/state";
import { USER_DATA_LIMIT_BYTES } from "../../model/user-data";
import type { SecretsBundle } from "../../pki/bundle";
import { parseSecretsBundle } from "../../pki/bundle-yaml";
import { findBundleSecretsInText, listBundleSecretPaths } from "../support/components/secret-texts";
import {
  getLogicalResourceName,
  getRecordedEnvironment,
  TEST_ENVIRONMENT_NAMES,
} from "../support/stack/recorded-environment";
import { loadTestEnvironment } from "../support/stack/test-environments";

const VERSION = "aws:secretsmanager/secretVersion:SecretVersion";
const CONFIGS = "palisade:talos:MachineConfigs";
const OF_WORKERS = ["cluster.id", "cluster.secret", "secrets.bootstraptoken", "trustdinfo.token"];
const UNKNOWN = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

describe.each(TEST_ENVIRONMENT_NAMES)("secrets of %s", (environment) => {
  let stack: RecordedStack;
  let bundle: SecretsBundle;

  const resources = (): readonly RecordedResource[] => stack.withSecrets.deployment.resources;
  const clear = (resource: RecordedResource) => unwrapSecrets(resource.inputs) as PropertyMap;
  const version = (name: string) => {
    const found = resources().find(
      (one) => one.type === VERSION && getLogicalResourceName(one) === `node-secrets-${name}`,
    );
    return found === undefined ? "" : String(clear(found)["secretString"]);
  };
  /** User data of whatever has some, decompressed, by name. */
  const userData = (): Readonly<Record<string, string>> =>
    Object.fromEntries(
      resources().flatMap((resource) => {
        const given = clear(resource)["userData"] ?? clear(resource)["userDataBase64"];
        if (typeof given !== "string") return [];
        const bytes = Buffer.from(given, "base64");
        return [
          [
            `${resource.type.split(":").at(-1)} ${getLogicalResourceName(resource)}`,
            gunzipSync(bytes).toString("utf8"),
          ],
        ];
      }),
    );

  beforeAll(async () => {
    stack = await getRecordedEnvironment(environment);
    const read = parseSecretsBundle(version("bundle"), new Date());
    if (!("bundle" in read)) throw new Error("the program makes no good bundle");
    bundle = read.bundle;
  });

  it("are complete in each control plane's secret, and in no instance's user data", () => {
    const { controlPlanes } = loadTestEnvironment(environment).plan.machines;
    expect(controlPlanes).toHaveLength(3);
    for (const { identity, address } of controlPlanes) {
      const text = version(`machine-config-${identity}`);
      expect(findBundleSecretsInText(text, bundle)).toEqual(listBundleSecretPaths(bundle));
      expect(text).toContain(`${address}/32`);
      expect(parseAllDocuments(text).flatMap(({ errors }) => errors)).toEqual([]);
    }
    const instances = Object.entries(userData()).filter(([name]) => name.startsWith("Instance "));
    expect(instances.length).toBeGreaterThanOrEqual(3);
    for (const [name, text] of instances) expect([name, findBundleSecretsInText(text, bundle)]).toEqual([name, []]);
  });

  it("of workers are only those to join the cluster, and fit into user data", () => {
    const templates = resources().filter(({ type }) => type === "aws:ec2/launchTemplate:LaunchTemplate");
    const { workers } = loadTestEnvironment(environment).plan;
    expect(templates).toHaveLength(workers.length);
    for (const template of templates) {
      const bytes = Buffer.from(String(clear(template)["userData"]), "base64");
      expect(bytes.length).toBeLessThanOrEqual(USER_DATA_LIMIT_BYTES);
      expect(findBundleSecretsInText(gunzipSync(bytes).toString("utf8"), bundle)).toEqual(OF_WORKERS);
    }
  });

  it("are in no other inputs of a provider, except where they are created", () => {
    const made = /^(?:tls|random):/;
    const places = resources()
      .filter(({ type, custom }) => custom && !made.test(type))
      .filter((resource) => findBundleSecretsInText(JSON.stringify(clear(resource)), bundle).length > 0);
    expect(new Set(places.map(({ type }) => type))).toEqual(new Set([VERSION]));
  });

  it("are in no file, output or export", () => {
    expect(findBundleSecretsInText(JSON.stringify([stack.deployment, stack.outputs]), bundle)).toEqual([]);
    expect(JSON.stringify(stack.deployment)).not.toContain(["PRIVATE", "KEY-----"].join(" "));
  });

  it("are replaced by digests in the exported configurations", () => {
    const names = listAllMachinePlans(loadTestEnvironment(environment).plan.machines).map(({ name }) => name);
    const shown = resources().find(({ type }) => type === CONFIGS)?.outputs ?? {};
    expect(Object.keys(shown["redacted"] ?? {}).sort()).toEqual([...names].sort());
    expect(stack.outputs["machineConfigs"]).toEqual(shown["redacted"]);
    expect(Object.keys(shown["documents"] ?? {}).sort()).toEqual([...names].sort());
  });

  it("are unknown in a first preview, whose configurations have names in their place", async () => {
    const first = await getRecordedEnvironment(environment, "unknown");
    const of = ({ deployment }: RecordedStack) =>
      deployment.deployment.resources.find(({ type }) => type === CONFIGS)?.outputs ?? {};
    expect(of(first)["documents"]).toEqual(of(stack)["documents"]);
    expect(of(first)["redacted"]).toBe(UNKNOWN);
    const values = first.withSecrets.deployment.resources.filter(({ type }) => type === VERSION).map(clear);
    expect(values.map(({ secretString }) => secretString)).toEqual(values.map(() => UNKNOWN));
  });
});
