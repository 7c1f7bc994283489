import { X509Certificate } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import type { TalosCaInputs } from "../../components/nodes/cluster-keys";
import { Machines, type MachinesArgs } from "../../components/nodes/machines";
import type { StackConfig } from "../../config/schema/schema";
import { planMachines } from "../../model/machine/plan";
import { getBaseTags } from "../../model/names";
import { planNetwork } from "../../model/network/network";
import { planNetworkFlows } from "../../model/network/ports";
import { planSecrets } from "../../model/secrets";
import { encryptTextWithAge } from "../../pki/age";
import type { SecretsBundle } from "../../pki/bundle";
import { parseSecretsBundle, renderBundle } from "../../pki/bundle-yaml";
import { createSelfSignedCa } from "../../pki/certificate-authority";
import { deriveJoinTokens, formatJoinTokens } from "../../pki/join-tokens";
import { ProgramRecording } from "../support/components/recording";
import { findBundleSecretsInText, listBundleSecretPaths } from "../support/components/secret-texts";
import { createStackConfig } from "../support/model/stack-config";
import { getCachedSecretsBundle } from "../support/pki/shared-bundle";
import { keyArns } from "./key-arns";

const VERSION = "aws:secretsmanager/secretVersion:SecretVersion";
const KEY_TYPES = /^(tls|random):/;
const NOW = new Date();

const config: StackConfig = {
  ...createStackConfig(),
  workers: [
    {
      name: "general",
      instanceType: "m7i.large",
      spot: 0,
      size: 1,
      min: 1,
      max: 1,
      volume: { sizeGiB: 100, iops: 3000, throughputMiBps: 125 },
      labels: {},
      taints: [],
    },
  ],
};
const network = planNetwork(config);

interface Built {
  readonly recording: ProgramRecording;
  readonly bundle: SecretsBundle;
  readonly authority: string;
  /** Secrets in the stored configuration of the control plane. */
  readonly inControlPlane: (bundle: SecretsBundle) => readonly string[];
  /** Names of outputs that are marked as secrets. */
  readonly secret: readonly string[];
}

async function build(imported?: MachinesArgs["imported"], talosAuthority: TalosCaInputs = {}): Promise<Built> {
  let authority = "";
  const secret: Promise<string | undefined>[] = [];
  const mark = async (name: string, output: pulumi.Output<unknown>) =>
    (await pulumi.isSecret(output)) ? name : undefined;
  const recording = await ProgramRecording.of(() => {
    const machines = new Machines("machines", {
      machines: planMachines(config, network, planNetworkFlows(config)),
      secrets: planSecrets(config),
      ...(imported === undefined ? {} : { imported }),
      talosAuthority,
      keyArns,
      now: NOW,
      tags: getBaseTags(config),
    });
    machines.kubernetesAuthority.apply((text) => {
      authority = text;
    });
    secret.push(mark("authority", machines.kubernetesAuthority), mark("redacted", machines.redacted));
    for (const [pool, output] of Object.entries(machines.workerUserData)) secret.push(mark(pool, output));
    return { done: machines.kubernetesAuthority };
  });
  const value = (name: string) => String(recording.inClear(VERSION, `node-secrets-${name}`).inputs["secretString"]);
  const read = parseSecretsBundle(value("bundle"), new Date());
  if (!("bundle" in read)) throw new Error("the secret has no valid bundle");
  return {
    recording,
    bundle: read.bundle,
    authority,
    inControlPlane: (bundle) => findBundleSecretsInText(value("machine-config-b"), bundle),
    secret: (await Promise.all(secret)).filter((name) => name !== undefined),
  };
}

/** Type and name of every resource of the key providers. */
function keyResources({ recording }: Built): readonly string[] {
  return recording.stack.deployment.deployment.resources
    .filter(({ type }) => KEY_TYPES.test(type))
    .map(({ urn }) => urn.slice(urn.lastIndexOf("::") + 2));
}

/** The marker and the password of the digest key. */
const NEVER_IMPORTED = ["machine-configs-digest-key", "machine-configs-digest-key"];

it("creates a new bundle each time if none is given", async () => {
  const [one, other] = [await build(), await build()];
  expect(keyResources(one)).toHaveLength(19 + NEVER_IMPORTED.length);
  expect(one.recording.names("palisade:talos:Secrets")).toEqual(["talos-secrets"]);
  expect(one.inControlPlane(one.bundle)).toEqual(listBundleSecretPaths(one.bundle));
  expect(one.inControlPlane(other.bundle)).toEqual([]);
  expect(one.secret).toEqual(["general"]);
});

describe("an imported bundle", () => {
  let bundle: SecretsBundle;
  let identity: string;
  let plain: Built;

  beforeAll(async () => {
    const age = require("age-encryption") as typeof import("age-encryption");
    bundle = await getCachedSecretsBundle(NOW);
    identity = await age.generateX25519Identity();
    plain = await build({ text: pulumi.secret(renderBundle(bundle)) });
  });

  it("is used for the nodes: in its own secret and in each control plane's", () => {
    expect(isDeepStrictEqual(plain.bundle, bundle)).toBe(true);
    expect(plain.inControlPlane(bundle)).toEqual(listBundleSecretPaths(bundle));
  });

  it("needs no new key except the one for digests", () => {
    expect([...keyResources(plain)].sort()).toEqual(NEVER_IMPORTED);
    expect(plain.recording.names("palisade:talos:Secrets")).toEqual([]);
  });

  it("provides the CA that API clients trust", () => {
    expect(plain.authority).toBe(bundle.certs.k8s.crt);
  });

  it("may be encrypted with age", async () => {
    const text = await encryptTextWithAge(renderBundle(bundle), [
      await (require("age-encryption") as typeof import("age-encryption")).identityToRecipient(identity),
    ]);
    const built = await build({ text: pulumi.secret(text), identity: pulumi.secret(identity) });
    expect(isDeepStrictEqual(built.bundle, bundle)).toBe(true);
    expect(built.inControlPlane(bundle)).toEqual(listBundleSecretPaths(bundle));
  });

  it("leaves no plain secret in the stored state", () => {
    expect(findBundleSecretsInText(JSON.stringify(plain.recording.stack.deployment), bundle)).toEqual([]);
  });
});

it("after a revoke, the new CA and tokens replace the bundle's, also if their text has CRLF", async () => {
  const os = await createSelfSignedCa({ algorithm: "Ed25519", organization: "talos", now: NOW });
  const text = pulumi.secret(
    (os.crt + os.key + formatJoinTokens(deriveJoinTokens(os.key))).trim().replaceAll("\n", "\r\n"),
  );
  const { bundle } = await build(undefined, { text, running: new X509Certificate(os.crt).fingerprint256 });
  expect(bundle.certs.os.crt).toBe(os.crt);
  expect(bundle).toMatchObject(deriveJoinTokens(os.key));
});
