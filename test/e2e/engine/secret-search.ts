/** Searches what Pulumi has printed or logged for a cluster's secrets. It returns their names, and never a value. */
import { BUNDLE_CA_NAMES, type SecretsBundle } from "../../../pki/bundle";
import { parseSecretsBundle } from "../../../pki/bundle-yaml";
import type { Cloud } from "../../rigs/mock-cloud/cloud";

/** Returns the secrets bundle that the mock of Secrets Manager holds. */
export function readBundleInCloud({ resources }: Cloud): SecretsBundle {
  const texts = resources.map(({ inputs }) => String(inputs["secretString"]));
  const read = parseSecretsBundle(texts.find((text) => text.includes("k8saggregator")) ?? "", new Date());
  if (!("bundle" in read)) throw new Error("the mock of Secrets Manager has no valid secrets bundle");
  return read.bundle;
}

/** Returns the middle line of a PEM key. Unlike the whole key, it survives any escaping of line breaks. */
function pickLine(key: string): string {
  const lines = key.trim().split("\n").slice(1, -1);
  return lines[Math.floor((lines.length - 1) / 2)] ?? "";
}

/** Returns every secret of the stored bundle, and the workers' user data, which has some of them compressed. */
export function listSecrets(cloud: Cloud): Readonly<Record<string, string>> {
  const { cluster, bootstrapToken, trustdToken, secretboxEncryptionSecret, certs } = readBundleInCloud(cloud);
  const keys = [...BUNDLE_CA_NAMES, "k8sServiceAccount" as const].map((name) => [name, pickLine(certs[name].key)]);
  const templates = cloud.resources.filter(({ type }) => type === "aws:ec2/launchTemplate:LaunchTemplate");
  return {
    clusterId: cluster.id,
    clusterSecret: cluster.secret,
    bootstrapToken,
    trustdToken,
    secretboxEncryptionSecret,
    ...Object.fromEntries(keys),
    ...Object.fromEntries(templates.map(({ id, inputs }) => [`user data of ${id}`, inputs["userData"]])),
  };
}

/** Returns the part of a text's base64 that doesn't depend on its neighbors, for each position in a longer text. */
function listBase64Forms(text: string): readonly string[] {
  return [0, 1, 2].map((skipped) => {
    const bytes = Buffer.from(text).subarray(skipped);
    return bytes.subarray(0, bytes.length - (bytes.length % 3)).toString("base64");
  });
}

/** Returns the names of the secrets that `output` contains, as text or in base64. */
export function findSecrets(output: string, secrets: Readonly<Record<string, string>>): readonly string[] {
  return Object.entries(secrets)
    .filter(([, value]) => [value, ...listBase64Forms(value)].some((form) => output.includes(form)))
    .map(([name]) => name);
}
