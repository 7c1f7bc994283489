/**
 * Policies for the storage of secrets, above all of the cluster's secrets bundle (talosctl's secrets.yaml), which gives
 * full control of the cluster.
 */
import { backupBuckets, encryptionKeyOf } from "../backups/buckets";
import { type Check, fail, inconclusive, type Judgement, judged, judgeEach, must, PASS, stackRule } from "../rule";
import { spellCommand } from "../spelling";
import { SECRET, SECRET_VERSION } from "../stack/aws-types";
import { clusterOf } from "../stack/cluster";
import { oncePerStack, type ResourceView, type StackView, tagOf, valueAt } from "../stack/stack";
import { at, elements, isHidden, UNKNOWN, type Value } from "../stack/value";
import { customerKey, isAwsKey, keysAt } from "./kms-keys";

/** Matches the key `trustdinfo`, which only a Talos secrets bundle has. */
const CONTENT = /(?:^|[\s{,])"?trustdinfo"?\s*:/;
/** Matches the names that suggest a secrets bundle, to recognize a secret whose value is hidden. */
const NAME = /talos[-_/]?secrets|secrets[-_]?bundle/i;

function isBundle(text: Value | undefined): boolean {
  return typeof text === "string" && CONTENT.test(text);
}

/**
 * Returns the Secrets Manager secrets that contain a secrets bundle, recognized by Palisade's tag, their value or their
 * name.
 */
export const bundleSecrets = oncePerStack((stack): readonly ResourceView[] =>
  stack.ofType(SECRET).filter((secret) => {
    const versions = stack.referrers(secret, SECRET_VERSION, "secretId").resources;
    return (
      tagOf(secret, "palisade:role") === "secrets" ||
      versions.some(({ props }) => isBundle(props["secretString"])) ||
      ["name", "namePrefix"].some((property) => NAME.test(String(at(secret.props, property))))
    );
  }),
);

export const bundleSeparation = stackRule({
  id: "BCK-03",
  name: "secrets-bundle-must-be-kept-apart-from-etcd",
  since: "0.2.0",
  statement: "The secrets bundle is stored apart from etcd snapshots, and encrypted with another key",
  severity: "high",
  remediation: "Keep the bundle in Secrets Manager under a key of its own, not the key of the backups.",
  judge: (stack) => {
    const backups = backupBuckets(stack).all;
    const secrets = bundleSecrets(stack);
    const cluster = clusterOf(stack);
    if (secrets.length === 0 && cluster !== undefined)
      return judged(cluster.urn, [fail("has no secret that keeps its secrets bundle")]);
    return judgeEach(secrets, (secret) => backups.map((bucket) => checkKeys(stack, secret, bucket)));
  },
});

/** Checks that a secret and a backup bucket are encrypted with different keys. */
function checkKeys(stack: StackView, on: ResourceView, bucket: ResourceView): Check {
  const place = { on, path: ["kmsKeyId"] };
  const backup = encryptionKeyOf(stack, bucket);
  // If either side uses AWS's own key, the keys differ, because AWS has a separate key for each service.
  if (backup === undefined || isAwsKey(valueAt(place))) return PASS;
  const own = keysAt(stack, place).resources;
  const others = backup === UNKNOWN ? [] : keysAt(stack, backup).resources;
  if (own.length === 0 || others.length === 0)
    return inconclusive(`it is not known whether bucket ${bucket.name} has the same key`);
  return must(
    !own.some((key) => others.includes(key)),
    `must not have the key of bucket ${bucket.name}, which holds the etcd backups`,
  );
}

/**
 * Checks the encryption of Secrets Manager secrets and SSM parameters. Secrets in other resource types are covered by
 * the policies about private keys and passwords in plain text.
 */
export const secretStorage = stackRule({
  id: "CRT-02",
  name: "secrets-must-be-kept-under-own-key",
  since: "0.2.0",
  statement: "Secrets and parameters have a customer-managed key, and a bundle in a parameter is encrypted with age",
  severity: "high",
  references: ["AWS FSBP S3.17"],
  remediation: `Set kmsKeyId (keyId of a parameter) to the environment's secrets key; encrypt the bundle with ${spellCommand("secrets encrypt")} before it is stored elsewhere.`,
  judge: (stack) => [
    ...judgeEach(stack.ofType(SECRET), (secret) => {
      const replicas = elements(at(secret.props, "replicas"));
      const keys = isHidden(replicas) ? [["replicas"]] : replicas.map((_, index) => ["replicas", index, "kmsKeyId"]);
      return [["kmsKeyId"], ...keys].map((path) => customerKey(stack, { on: secret, path }, path.join(".")));
    }),
    ...stack.ofType("aws:ssm/parameter:Parameter").flatMap((parameter) => judgeParameter(stack, parameter)),
  ],
});

function judgeParameter(stack: StackView, parameter: ResourceView): readonly Judgement[] {
  const { type = null, value } = parameter.props;
  if (isHidden(type)) return judged(parameter.urn, [inconclusive("type is not known")]);
  const isSecure = type === "SecureString";
  if (!isSecure && !isBundle(value)) return [];
  return judged(parameter.urn, [
    checkPlain(value),
    isSecure ? customerKey(stack, { on: parameter, path: ["keyId"] }, "keyId") : fail("type must be SecureString"),
  ]);
}

function checkPlain(text: Value | undefined): Check {
  return must(!isBundle(text), "holds a secrets bundle that is not encrypted with age");
}
