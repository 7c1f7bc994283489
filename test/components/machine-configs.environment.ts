import { createHash, createHmac } from "node:crypto";
import { gunzipSync } from "node:zlib";
import * as pulumi from "@pulumi/pulumi";
import { parseAllDocuments } from "yaml";
import type { RecordingOptions } from "../../cli/offline/recorder";
import { MachineConfigs, type MachineConfigTexts } from "../../components/nodes/machine-configs";
import { TalosSecrets } from "../../components/nodes/talos-secrets";
import type { StackConfig } from "../../config/schema/schema";
import { getTalosVersion, TALOS_VERSIONS, type TalosVersionContract } from "../../config/schema/talos-versions";
import { buildMachineConfigDocuments, renderMachineConfig } from "../../model/machine/documents";
import { listAllMachinePlans, planMachines } from "../../model/machine/plan";
import { PLACEHOLDER_SECRETS_BUNDLE } from "../../model/machine/redaction";
import { planNetwork } from "../../model/network/network";
import { planNetworkFlows } from "../../model/network/ports";
import { renderCanonicalDocuments, USER_DATA_LIMIT_BYTES } from "../../model/user-data";
import type { SecretsBundle } from "../../pki/bundle";
import { renderConfigWithControlPlaneToken } from "../../pki/join-tokens";
import { ProgramRecording } from "../support/components/recording";
import {
  encodeTextAsBase64,
  findBundleSecretsInText,
  getBundleValuesByPath,
  listBundleSecretPaths,
} from "../support/components/secret-texts";
import { createStackConfig } from "../support/model/stack-config";
import { getCachedSecretsBundle } from "../support/pki/shared-bundle";

const BYTES = "random:index/randomBytes:RandomBytes";
const PASSWORD = "random:index/randomPassword:RandomPassword";
const DIGEST = /(?:secret:hmac-sha256|certificate:sha256):[0-9a-f]{32}/g;
/** The module itself: an import would be a copy. */
const crypto = require("node:crypto") as typeof import("node:crypto");

const pool = {
  instanceType: "m7i.xlarge",
  spot: 0,
  size: 3,
  min: 3,
  max: 6,
  volume: { sizeGiB: 100, iops: 3000, throughputMiBps: 125 },
  labels: {},
  taints: [],
};
const base: StackConfig = {
  ...createStackConfig({ adminCidrs: ["10.200.0.0/16"], kubeSpan: true }),
  workers: [
    { ...pool, name: "general" },
    { ...pool, name: "batch", instanceType: "c7i.large" },
    { ...pool, name: "labelled", labels: { "example.com/kind": "batch" } },
    { ...pool, name: "tainted", taints: [{ key: "example.com/kind", value: "batch", effect: "NoSchedule" }] },
  ],
};
const NAMES = TALOS_VERSIONS.map(({ contract }) => contract);
/** The engine's placeholder for an unknown value. */
const UNKNOWN = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

/** What a worker needs: certificates, and the secrets to join the cluster. */
const OF_WORKERS = ["cluster.id", "cluster.secret", "secrets.bootstraptoken", "trustdinfo.token"];

function planOf(contract: TalosVersionContract) {
  const config = { ...base, talos: { ...base.talos, version: getTalosVersion(contract).release } };
  const network = planNetwork(config);
  return planMachines(config, network, planNetworkFlows(config));
}

interface Built {
  readonly recording: ProgramRecording;
  readonly controlPlanes: Readonly<Record<string, string>>;
  readonly workers: Readonly<Record<string, string>>;
  readonly documents: MachineConfigTexts;
  readonly redacted: MachineConfigTexts;
  /** Names of outputs that are marked as secrets. */
  readonly secret: readonly string[];
  /** Number of user data outputs for workers. Each is compressed once. */
  readonly compressed: number;
}

/** The index of the letter that the digest key's password repeats. */
const DIGEST_LETTER = 7;

async function build(
  contract: TalosVersionContract,
  /** "new": created by the program. */
  secrets: SecretsBundle | "new",
  { digestLetter = DIGEST_LETTER, ...options }: Partial<RecordingOptions> & { readonly digestLetter?: number } = {},
): Promise<Built> {
  let compressed = 0;
  const seen = { controlPlanes: {} as Record<string, string>, workers: {} as Record<string, string> };
  const marks: Promise<readonly [string, boolean]>[] = [];
  const mark = async (name: string, output: pulumi.Output<unknown>) => [name, await pulumi.isSecret(output)] as const;
  const spy = jest.spyOn(crypto, "randomInt").mockImplementation(() => digestLetter);
  const recording = await ProgramRecording.of(() => {
    const bundle =
      secrets === "new" ? new TalosSecrets("talos-secrets", { protect: true }).bundle : pulumi.secret(secrets);
    const configs = new MachineConfigs("machine-configs", { machines: planOf(contract), bundle });
    for (const kind of ["controlPlanes", "workers"] as const) {
      for (const [name, output] of Object.entries(configs[kind])) {
        output.apply((text) => {
          seen[kind][name] = text;
        });
        marks.push(mark(`${kind}.${name}`, output));
      }
    }
    compressed = new Set(Object.values(configs.workers)).size;
    marks.push(mark("redacted", configs.redacted));
  }, options).finally(() => spy.mockRestore());
  const { outputs } = recording.one("palisade:talos:MachineConfigs", "machine-configs");
  return {
    recording,
    ...seen,
    compressed,
    documents: outputs["documents"] as MachineConfigTexts,
    redacted: outputs["redacted"] as MachineConfigTexts,
    secret: (await Promise.all(marks)).filter(([, secret]) => secret).map(([name]) => name),
  };
}

/** All strings and numbers of a configuration, by document and field. */
function leaves(text: string): ReadonlyMap<string, unknown> {
  const found = new Map<string, unknown>();
  const visit = (value: unknown, place: string): void => {
    if (typeof value !== "object" || value === null) found.set(place, value);
    else for (const [key, child] of Object.entries(value)) visit(child, `${place}.${key}`);
  };
  for (const [index, document] of parseAllDocuments(text).entries()) visit(document.toJS(), `${index}`);
  return found;
}

/** Paths of the bundle's parts that are whole values in a configuration, as they are or as base64 of the PEM. */
function partsIn(text: string): readonly string[] {
  const values = new Set(leaves(text).values());
  return Object.entries(getBundleValuesByPath(bundle))
    .filter(([, part]) => values.has(part) || (part.startsWith("-----") && values.has(encodeTextAsBase64(part))))
    .map(([path]) => path);
}

function fromUserData(userData: string | undefined): string {
  return gunzipSync(Buffer.from(userData ?? "", "base64")).toString("utf8");
}

let bundle: SecretsBundle;
const built = new Map<TalosVersionContract, Built>();

beforeAll(async () => {
  bundle = await getCachedSecretsBundle();
  for (const contract of NAMES) built.set(contract, await build(contract, bundle));
});

describe.each(NAMES)("MachineConfigs of contract %s", (contract) => {
  let made: Built;
  beforeAll(() => {
    made = built.get(contract) ?? raise();
  });

  it("creates a secret configuration for each control plane and each pool", () => {
    expect(Object.keys(made.controlPlanes)).toEqual(["a", "b", "c"]);
    expect(Object.keys(made.workers)).toEqual(["general", "batch", "labelled", "tainted"]);
    expect(made.secret).toEqual([
      ...["a", "b", "c"].map((identity) => `controlPlanes.${identity}`),
      ...["general", "batch", "labelled", "tainted"].map((name) => `workers.${name}`),
    ]);
  });

  it("gives each control plane the whole bundle and its own address", () => {
    const { cluster, controlPlanes } = planOf(contract);
    for (const node of controlPlanes) {
      const text = made.controlPlanes[node.identity] ?? "";
      expect(text === renderConfigWithControlPlaneToken(bundle, (own) => renderMachineConfig(cluster, node, own))).toBe(
        true,
      );
      expect(findBundleSecretsInText(text, bundle)).toEqual(listBundleSecretPaths(bundle));
      // Talos must not get the workers' token as a setting.
      expect(partsIn(text)).toEqual(
        Object.keys(getBundleValuesByPath(bundle)).filter((path) => path !== "secrets.bootstraptoken"),
      );
      expect(text).toContain(`${node.address}/32`);
    }
  });

  it("gives workers compressed user data that EC2 accepts, with the secrets to join and without CA keys", () => {
    const { cluster, workers } = planOf(contract);
    for (const node of workers) {
      const bytes = Buffer.from(made.workers[node.pool] ?? "", "base64");
      expect(bytes.subarray(0, 2).toString("hex")).toBe("1f8b");
      expect(bytes.length).toBeLessThanOrEqual(USER_DATA_LIMIT_BYTES);
      const text = fromUserData(made.workers[node.pool]);
      expect(text === renderCanonicalDocuments(buildMachineConfigDocuments(cluster, node, bundle))).toBe(true);
      expect(findBundleSecretsInText(text, bundle)).toEqual(OF_WORKERS);
      expect(partsIn(text)).toEqual([...OF_WORKERS, "certs.k8s.crt", "certs.os.crt"]);
      // "PRIVATE KEY", and its base64 at each of the three offsets.
      expect(/PRIVATE KEY|UFJJVkFURSBLRV|BSSVZBVEUgS0VZ|QUklWQVRFIEtFW/.test(text)).toBe(false);
    }
  });

  it("gives pools the same user data only if their nodes are alike", () => {
    const { general, batch, labelled, tainted } = made.workers;
    expect(batch).toBe(general);
    expect(new Set([general, labelled, tainted]).size).toBe(3);
    expect(made.compressed).toBe(3);
    expect(fromUserData(labelled).includes('"example.com/kind":"batch"')).toBe(true);
    expect(fromUserData(tainted).includes('"effect":"NoSchedule"')).toBe(true);
  });

  it("shows policies the configurations with names in place of the secrets", () => {
    const { cluster, ...nodes } = planOf(contract);
    expect(made.documents).toEqual(
      Object.fromEntries(
        listAllMachinePlans({ cluster, ...nodes }).map((node) => [
          node.name,
          renderMachineConfig(cluster, node, PLACEHOLDER_SECRETS_BUNDLE),
        ]),
      ),
    );
    expect(Object.keys(made.documents)).toHaveLength(7);
    expect(findBundleSecretsInText(JSON.stringify(made.documents), bundle)).toEqual([]);
    expect(made.documents["control-plane-a"]).toContain("secret:certs.os.key");
  });

  it("shows the same before any secret exists", async () => {
    const first = await build(contract, "new", { ids: "unknown" });
    expect(first.documents).toEqual(made.documents);
    expect(first.controlPlanes).toEqual({});
    expect(first.workers).toEqual({});
    expect(first.redacted).toBe(UNKNOWN);
  });

  it("redacts them so that only secrets become digests", () => {
    const complete = {
      ...Object.fromEntries(Object.entries(made.controlPlanes).map(([name, text]) => [`control-plane-${name}`, text])),
      ...Object.fromEntries(Object.entries(made.workers).map(([name, data]) => [`worker-${name}`, fromUserData(data)])),
    };
    expect(Object.keys(made.redacted)).toEqual(Object.keys(complete).sort());
    for (const [name, text] of Object.entries(made.redacted)) {
      const [before, after] = [leaves(complete[name] ?? ""), leaves(text)];
      expect(new Set(after.keys())).toEqual(new Set(before.keys()));
      const changed = [...after].filter(([place, value]) => value !== before.get(place));
      expect(changed.filter(([, value]) => !new RegExp(`^${DIGEST.source}$`).test(String(value)))).toEqual([]);
      expect(changed.length).toBeGreaterThanOrEqual(name.startsWith("worker") ? 6 : 14);
      expect(findBundleSecretsInText(text, bundle)).toEqual([]);
    }
  });
});

describe("digests", () => {
  const digestsOf = ({ redacted }: Built) => new Set(JSON.stringify(redacted).match(DIGEST));

  function readDigestKey(): { readonly password: string; readonly key: string } {
    const { recording } = built.get("1.14") ?? raise();
    const password = String(recording.inClear(PASSWORD, "machine-configs-digest-key").outputs["result"]);
    return { password, key: createHash("sha256").update(password).digest("base64") };
  }

  it("use the path, the value and a key; a certificate's is its plain SHA-256", () => {
    const { key } = readDigestKey();
    const expected = Object.entries(getBundleValuesByPath(bundle)).map(([path, text]) =>
      path.endsWith(".crt")
        ? `certificate:sha256:${createHash("sha256").update(text).digest("hex").slice(0, 32)}`
        : `secret:hmac-sha256:${createHmac("sha256", key).update(`${path}\n${text}`).digest("hex").slice(0, 32)}`,
    );
    for (const contract of NAMES) {
      expect(digestsOf(built.get(contract) ?? raise())).toEqual(new Set(expected));
    }
  });

  it("stay the same with bundle and key", async () => {
    expect((await build("1.14", bundle)).redacted).toEqual(built.get("1.14")?.redacted);
  });

  it("change only if their secret changes", async () => {
    const before = built.get("1.14")?.redacted ?? raise();
    const after = (await build("1.14", { ...bundle, bootstrapToken: "abcdef.0123456789abcdef" })).redacted;
    for (const name of Object.keys(before)) {
      const lines = before[name]?.split("\n");
      const changed = after[name]?.split("\n").filter((line, index) => line !== lines?.[index]) ?? [];
      expect(changed.length).toBeGreaterThan(0);
      expect(new Set(changed.map((line) => line.match(DIGEST)?.[0])).size).toBe(1);
    }
  });

  it("differ with another key, except for certificates", async () => {
    const [one, other] = [built.get("1.14") ?? raise(), await build("1.14", bundle, { digestLetter: 8 })].map(
      digestsOf,
    );
    const both = [...(one ?? [])].filter((digest) => other?.has(digest));
    expect(both.every((digest) => digest.startsWith("certificate:"))).toBe(true);
    expect(both).toHaveLength(4);
  });

  it("don't reveal that two parts have the same value", async () => {
    const twins = await build("1.14", { ...bundle, trustdToken: bundle.bootstrapToken });
    expect(digestsOf(twins).size).toBe(Object.keys(getBundleValuesByPath(bundle)).length);
  });

  it("use a secret random key, created in the component", () => {
    const { recording } = built.get("1.14") ?? raise();
    expect(recording.names(BYTES)).toEqual(["machine-configs-digest-key"]);
    expect(recording.names(PASSWORD)).toEqual(["machine-configs-digest-key"]);
    expect(recording.orphans()).toEqual([]);
    const { password, key } = readDigestKey();
    const state = JSON.stringify(recording.stack.deployment);
    expect([password, key].map((secret) => state.includes(secret))).toEqual([false, false]);
  });
});

function raise(): never {
  throw new Error("nothing was built for this contract");
}
