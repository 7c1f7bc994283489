/** Defines the policies for encryption on a node: of Kubernetes Secrets in etcd, and of Talos' volumes. */
import { type Check, must } from "../rule";
import { isObject, type Value } from "../stack/value";
import { decimal, items, type MachineConfig, mustBe, type Section, texts, truth, within } from "./machine-config";
import { machineRule } from "./machine-config-judgement";

/**
 * The names and wildcards that cover Secrets in the `resources` of an entry of Kubernetes' encryption configuration.
 */
const SECRETS = ["secrets", "secrets.", "*.", "*.*"];

/**
 * Checks that Kubernetes encrypts Secrets in etcd. From the v1alpha1 document, Talos generates the encryption
 * configuration itself, with secretbox, or else aescbc, and plain text last. With KubeEtcdEncryptionConfig, the first
 * entry that covers Secrets counts, and its first provider encrypts new data.
 */
export const etcdEncryption = machineRule({
  id: "K8S-06",
  name: "secrets-must-be-encrypted-in-etcd",
  since: "0.2.0",
  statement: "Kubernetes encrypts secrets in etcd, with a key of the cluster",
  severity: "critical",
  references: [
    "CIS Kubernetes: Ensure that the --encryption-provider-config argument is set as appropriate",
    "CIS Kubernetes: Ensure that encryption providers are appropriately configured",
  ],
  remediation: "Set the secretbox key, and make secretbox the first provider for secrets.",
  of: "control-plane",
  check: (config) => [config.has("KubeEtcdEncryptionConfig") ? byDocument(config) : byKey(config)],
});

function byKey(config: MachineConfig): Check {
  const secretbox = config.main("cluster", "secretboxEncryptionSecret");
  const aescbc = config.main("cluster", "aescbcEncryptionSecret");
  return must(
    isKey(secretbox.value) || isKey(aescbc.value),
    `${secretbox.field} must be set: without it secrets are written in plain text`,
  );
}

function byDocument(config: MachineConfig): Check {
  const resources = within(config.document("KubeEtcdEncryptionConfig"), "config", "resources");
  const entry = items(resources).find((candidate) =>
    texts(within(candidate, "resources").value).some((resource) => SECRETS.includes(resource)),
  );
  if (entry === undefined) return must(false, `${resources.field} must have an entry for secrets`);
  const first = within(entry, "providers", 0);
  return must(
    encrypts(first),
    `${first.field} must be secretbox, aescbc or kms, with a key: the first provider writes`,
  );
}

function encrypts(provider: Section): boolean {
  const [name = "", ...others] = Object.keys(isObject(provider.value) ? provider.value : {});
  if (others.length > 0) return false;
  if (name === "kms")
    return within(provider, "kms", "apiVersion").value === "v2" && isObject(within(provider, "kms").value);
  return ["secretbox", "aescbc"].includes(name) && isKey(within(provider, name, "keys", 0, "secret").value);
}

/**
 * Returns whether a value is a usable encryption key: 32 bytes in base64 that are not all the same. A string that is
 * not base64 passes, because Palisade's MachineConfigs component shows such placeholders in place of secrets.
 */
function isKey(value: Value | undefined): boolean {
  if (typeof value !== "string" || value === "") return false;
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(value)) return true;
  const bytes = Buffer.from(value, "base64");
  return bytes.length === 32 && bytes.some((byte) => byte !== bytes[0]);
}

/** A volume of a Talos node, with its encryption settings. */
export interface SystemVolume {
  /**
   * The name STATE or EPHEMERAL. It is undefined for a volume that the configuration names, because messages never
   * quote values.
   */
  readonly name?: string;
  /**
   * The volume's encryption settings, at a path such as "VolumeConfig.0.encryption" or
   * "machine.systemDiskEncryption.state".
   */
  readonly encryption: Section;
}

/** The two volumes on which Talos keeps all its data, unless a document moves a directory to a partition of its own. */
const ALWAYS = ["STATE", "EPHEMERAL"] as const;

/**
 * Returns the STATE and EPHEMERAL volumes, with the encryption settings of their VolumeConfig or of the v1alpha1
 * document.
 */
export function systemVolumes(config: MachineConfig): readonly SystemVolume[] {
  const documents = config.all("VolumeConfig").map((volume) => ({ volume, name: within(volume, "name").value }));
  return ALWAYS.map((name): SystemVolume => {
    const found = documents.find((document) => document.name === name);
    const legacy = config.main("machine", "systemDiskEncryption", name.toLowerCase());
    const isLegacy =
      found === undefined || (within(found.volume, "encryption").value === undefined && isObject(legacy.value));
    return { name, encryption: isLegacy ? legacy : within(found.volume, "encryption") };
  });
}

/**
 * Returns the volumes other than STATE and EPHEMERAL that have their own partition or disk. A volume without
 * `provisioning` is a directory on EPHEMERAL.
 */
function listOtherVolumes(config: MachineConfig): readonly SystemVolume[] {
  // The IMAGECACHE volume is skipped, because it comes with the boot image and holds no data of the cluster.
  const others = (volume: Section): boolean =>
    ![...ALWAYS, "IMAGECACHE"].includes(String(within(volume, "name").value));
  return [
    ...config.all("VolumeConfig").filter(others),
    ...["UserVolumeConfig", "RawVolumeConfig", "SwapVolumeConfig"].flatMap((kind) => config.all(kind)),
  ]
    .filter((volume) => Object.keys(within(volume, "provisioning").value ?? {}).length > 0)
    .map((volume) => ({ encryption: within(volume, "encryption") }));
}

export function volumeKeys({ encryption }: SystemVolume): readonly Section[] {
  return items(within(encryption, "keys"));
}

const FACTS = { id: "K8S-18", references: ["AWS FSBP EC2.3"] } as const;

/** The sources of a volume's encryption key that keep the key out of the machine configuration. */
const SOURCES = ["kms", "nodeID", "tpm"];

/**
 * The disk ciphers that Talos' schema names. Talos passes any other cipher on to cryptsetup, even the one that encrypts
 * nothing.
 */
const CIPHERS = ["aes-xts-plain64", "xchacha12,aes-adiantum-plain64", "xchacha20,aes-adiantum-plain64"];

export const encryptedVolumes = machineRule({
  ...FACTS,
  name: "system-volumes-must-be-encrypted",
  since: "0.2.0",
  statement: "Talos' volumes are encrypted with LUKS2, and their keys are not in the configuration",
  severity: "high",
  remediation: "Give the volume a VolumeConfig with provider luks2 and a key of tpm, kms or nodeID.",
  check: (config) => [
    ...[...systemVolumes(config), ...listOtherVolumes(config)].flatMap(checkEncryption),
    mustBe(
      config.main("machine", "disks"),
      "empty: Talos cannot encrypt these disks, so use a UserVolumeConfig",
      (value) => [value ?? []].flat().length === 0,
    ),
    ...["VolumeConfig", "UserVolumeConfig", "ExistingVolumeConfig", "ExternalVolumeConfig"]
      .flatMap((kind) => config.all(kind))
      .map((volume) =>
        mustBe(
          within(volume, "mount", "secure"),
          "true: a program on the volume could escalate its privileges",
          (value) => (truth(value) ?? true) === true,
        ),
      ),
  ],
});

export const volumeKeySource = machineRule({
  ...FACTS,
  name: "volume-keys-must-not-follow-from-the-node",
  since: "0.2.0",
  statement: "No key of an encrypted volume is derived from the node's id",
  severity: "low",
  level: "advisory",
  remediation: "Seal the keys with the instance's TPM, where the image and the instance type have one.",
  check: (config) =>
    systemVolumes(config)
      .flatMap(volumeKeys)
      .map((key) => within(key, "nodeID"))
      .map(({ field, value }) => must(value === undefined, `${field} is no secret: AWS shows the node's id`)),
});

function checkEncryption(volume: SystemVolume): readonly Check[] {
  const { name, encryption } = volume;
  if (!isObject(encryption.value))
    return [must(false, `${encryption.field} must be set: ${name ? `volume ${name}` : "the volume"} is not encrypted`)];
  const provider = within(encryption, "provider");
  const cipher = within(encryption, "cipher");
  const size = within(encryption, "keySize");
  const keys = volumeKeys(volume);
  return [
    must(provider.value === "luks2", `${provider.field} must be luks2`),
    must(
      !cipher.value || CIPHERS.includes(String(cipher.value)),
      `${cipher.field} must be one of ${CIPHERS.join(" and ")}`,
    ),
    must(decimal(size.value ?? "256") >= 256, `${size.field} must be 256 or more, which XTS halves`),
    must(keys.length > 0, `${encryption.field}.keys must have a key`),
    ...keys.flatMap(checkKey),
  ];
}

function checkKey(key: Section): readonly Check[] {
  const written = within(key, "static");
  const endpoint = within(key, "kms", "endpoint");
  const pcrs = within(key, "tpm", "options", "pcrs");
  // A key source counts if it is present at all, because a source without settings is an empty map.
  const has = (...path: readonly string[]) => within(key, ...path).value !== undefined;
  return [
    must(
      written.value === undefined,
      `${written.field} must not be set: the configuration would hold the volume's key`,
    ),
    must(has("static") || SOURCES.some((source) => has(source)), `${key.field} must be of tpm, kms or nodeID`),
    must(
      !has("kms") || /^(?:https|grpcs):\/\//.test(String(endpoint.value)),
      `${endpoint.field} must be an https:// address`,
    ),
    must(
      !has("tpm", "options") || texts(pcrs.value).includes("7"),
      `${pcrs.field} must have 7, the state of Secure Boot`,
    ),
  ];
}
