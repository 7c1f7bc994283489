/** Features, volumes and the installation of a host. */
import type { DocumentChange } from "../../support/policy/machine-config-fixture";
import { type MachineConfigMutation, mutations, row } from "./mutation";

const features = mutations("unused-features-must-be-off", [
  ...["allowSchedulingOnControlPlanes", "allowSchedulingOnMasters"].map((key) =>
    row("1.13", key, [["", `cluster/${key}`, true]], `cluster.${key} must be false`),
  ),
  ...[undefined, { "node-role.kubernetes.io/control-plane": "PreferNoSchedule" }].map((value) =>
    row(
      "1.14",
      `taints ${JSON.stringify(value)}`,
      [["KubeNodeConfig", "taints", value]],
      "KubeNodeConfig.taints must have node-role.kubernetes.io/control-plane with effect NoSchedule",
    ),
  ),
  row(
    "1.13",
    "KubePrism off",
    [["", "machine/features/kubePrism/enabled", false]],
    "machine.features.kubePrism.enabled must be true",
  ),
  row(
    "1.13",
    "KubePrism not named",
    [["", "machine/features/kubePrism", undefined]],
    "machine.features.kubePrism.enabled must be true",
  ),
  row(
    "1.13",
    "KubePrism as a switch",
    [["", "machine/features/kubePrism", true]],
    "machine.features.kubePrism.enabled must be true",
  ),
  row(
    "1.14",
    "KubePrism not named",
    [["KubePrismConfig", "", undefined]],
    "machine.features.kubePrism.enabled must be true",
  ),
  row(
    "1.13",
    "host DNS off that forwards",
    [["", "machine/features/hostDNS/forwardKubeDNSToHost", true]],
    "machine.features.hostDNS must not have forwardKubeDNSToHost without enabled: true: Talos rejects the configuration",
  ),
  row(
    "1.14",
    "host DNS off that forwards",
    [["ResolverConfig", "hostDNS/forwardKubeDNSToHost", "yes"]],
    "ResolverConfig.hostDNS must not have forwardKubeDNSToHost without enabled: true: Talos rejects the configuration",
  ),
  {
    change: "a kernel module of the v1alpha1 document",
    changes: () => [["", "machine/kernel/modules", [{ name: "x" }]]],
    findings: () => [
      "machine.kernel.modules must be empty, or name only NVIDIA's modules: another can switch off protections of the kernel",
    ],
  },
  {
    change: "an extension of the v1alpha1 document",
    changes: () => [["", "machine/install", { wipe: false, extensions: [{ image: "x" }] }]],
    findings: () => ["machine.install.extensions must be empty: system extensions belong in the image"],
  },
]);

const volumes = [
  ...mutations("system-volumes-must-be-encrypted", [
    {
      change: "STATE in clear",
      changes: () => [["VolumeConfig", "encryption", undefined]],
      findings: () => ["VolumeConfig.0.encryption must be set: volume STATE is not encrypted"],
    },
    {
      change: "no document for EPHEMERAL",
      changes: () => [["VolumeConfig.1", "", undefined]],
      findings: () => ["machine.systemDiskEncryption.ephemeral must be set: volume EPHEMERAL is not encrypted"],
    },
    {
      change: "another provider",
      changes: () => [["VolumeConfig.1", "encryption/provider", "luks1"]],
      findings: () => ["VolumeConfig.1.encryption.provider must be luks2"],
    },
    {
      change: "a cipher that encrypts nothing",
      changes: () => [["VolumeConfig.1", "encryption/cipher", "cipher_null-ecb"]],
      findings: () => [
        "VolumeConfig.1.encryption.cipher must be one of aes-xts-plain64 and xchacha12,aes-adiantum-plain64 and xchacha20,aes-adiantum-plain64",
      ],
    },
    {
      change: "a key that is written down",
      changes: () => [
        [
          "VolumeConfig",
          "encryption/keys",
          [
            { slot: 0, tpm: {} },
            { slot: 1, static: { passphrase: "x" } },
          ],
        ],
      ],
      findings: () => [
        "VolumeConfig.0.encryption.keys.1.static must not be set: the configuration would hold the volume's key",
      ],
    },
    {
      change: "no key",
      changes: () => [["VolumeConfig", "encryption/keys", []]],
      findings: () => ["VolumeConfig.0.encryption.keys must have a key"],
    },
    ...[{}, { pcrs: [] }, { pcrs: [11] }].map((options) => ({
      change: `a key of the TPM for ${JSON.stringify(options)}`,
      changes: (): readonly DocumentChange[] => [["VolumeConfig", "encryption/keys", [{ slot: 0, tpm: { options } }]]],
      findings: () => [
        "VolumeConfig.0.encryption.keys.0.tpm.options.pcrs must include PCR 7, which records the Secure Boot state",
      ],
    })),
    ...[{}, { endpoint: "http://kms.example.com" }].map((kms) => ({
      change: `a key of the service ${JSON.stringify(kms)}`,
      changes: (): readonly DocumentChange[] => [["VolumeConfig", "encryption/keys", [{ slot: 0, kms }]]],
      findings: () => ["VolumeConfig.0.encryption.keys.0.kms.endpoint must be an https:// address"],
    })),
    {
      change: "a short key",
      changes: () => [["VolumeConfig.1", "encryption/keySize", 128]],
      findings: () => ["VolumeConfig.1.encryption.keySize must be at least 256 bits"],
    },
    {
      change: "a volume that gives rights",
      changes: () => [["VolumeConfig.1", "mount/secure", false]],
      findings: () => [
        "VolumeConfig.1.mount.secure must be true: a program on the volume could escalate its privileges",
      ],
    },
    {
      change: "a key from nowhere",
      changes: () => [["VolumeConfig", "encryption/keys", [{ slot: 0 }]]],
      findings: () => ["VolumeConfig.0.encryption.keys.0 must be a tpm, kms or nodeID key"],
    },
    row(
      "1.13",
      "a written key in the v1alpha1 document",
      [
        ["VolumeConfig", "", undefined],
        [
          "",
          "machine/systemDiskEncryption/state",
          { provider: "luks2", keys: [{ slot: 0, static: { passphrase: "x" } }] },
        ],
      ],
      "machine.systemDiskEncryption.state.keys.0.static must not be set: the configuration would hold the volume's key",
    ),
  ]),
  ...mutations("volume-keys-must-not-follow-from-the-node", [
    {
      change: "a key of the node's id",
      changes: () => [["VolumeConfig.1", "encryption/keys", [{ slot: 0, nodeID: {} }]]],
      findings: () => [
        "VolumeConfig.1.encryption.keys.0.nodeID derives the disk key from the node's UUID, which is not secret",
      ],
    },
  ]),
];

const installation = mutations("machine-installation-must-be-pinned", [
  ...["ghcr.io/siderolabs/installer", "ghcr.io:443/siderolabs/installer:latest", "localhost:5000/installer"].map(
    (image) =>
      row(
        "1.13",
        `image ${image}`,
        [["", "machine/install", { image, wipe: false }]],
        "machine.install.image must have a release as its tag, or a digest",
      ),
  ),
  {
    change: "a wiped disk",
    changes: () => [["", "machine/install", { wipe: true }]],
    findings: () => ["machine.install.wipe must be false"],
  },
  row(
    "1.13",
    "discovery left open",
    [["", "cluster/discovery", undefined]],
    "cluster.discovery.enabled must say whether nodes use a discovery service",
  ),
  row(
    "1.13",
    "discovery half said",
    [["", "cluster/discovery", { registries: {} }]],
    "cluster.discovery.enabled must say whether nodes use a discovery service",
  ),
  row(
    "1.14",
    "an installation with what it brings",
    [["UnattendedInstallConfig", "installer/image", "factory.talos.dev/metal-installer/376567988a:latest"]],
    "UnattendedInstallConfig.installer.image must have a release as its tag, or a digest",
    "UnattendedInstallConfig.provisioning.wipe must be false",
  ),
]);

const releases = mutations("releases-must-be-supported", [
  row(
    "1.13",
    "an old Talos",
    [["", "machine/install", { image: "ghcr.io/siderolabs/installer:v1.11.2", wipe: false }]],
    "Talos 1.11 gets no security fixes any more: upgrade to 1.13 or later",
  ),
  row(
    "1.14",
    "an old API server",
    [["KubeAPIServerConfig", "image", "registry.k8s.io/kube-apiserver:v1.33.4"]],
    "Kubernetes 1.33 gets no security fixes any more: upgrade to 1.35 or later",
  ),
]);

const isolation = mutations(
  "workloads-must-be-isolated-from-the-host",
  [false, undefined].map((value) =>
    row(
      "1.14",
      `workloadIsolation ${value}`,
      [["SecurityProfileConfig", "workloadIsolation", value]],
      "SecurityProfileConfig.workloadIsolation must be true",
    ),
  ),
);

const signatures = mutations("images-must-be-signed-by-somebody-known", [
  {
    change: "images of whoever signs them or does not",
    changes: () => [["ImageVerificationConfig", "", undefined]],
    findings: () => [
      "ImageVerificationConfig.rules has no rule with a signer (keyless or publicKey), so image signatures are not verified",
    ],
  },
  {
    change: "rules that verify nothing",
    changes: () => [["ImageVerificationConfig", "rules", [{ image: "*", skip: true }]]],
    findings: () => [
      "ImageVerificationConfig.rules has no rule with a signer (keyless or publicKey), so image signatures are not verified",
    ],
  },
]);

const kubeconfigs = mutations(
  "admin-kubeconfigs-must-be-short-lived",
  [undefined, { certLifetime: "0s" }, { certLifetime: "169h" }].map((value) => ({
    change: `adminKubeconfig ${JSON.stringify(value)}`,
    changes: () => [["", "cluster/adminKubeconfig", value]],
    findings: () => [
      "cluster.adminKubeconfig.certLifetime must be set to at most 168h, in hours or minutes: Kubernetes cannot revoke the certificate",
    ],
  })),
);

export const hostMutations: readonly MachineConfigMutation[] = [
  ...features,
  ...volumes,
  ...isolation,
  ...installation,
  ...releases,
  ...signatures,
  ...kubeconfigs,
];
