/**
 * Builds the machine configuration for the host itself: its name, clock, KubeSpan, DNS, volumes and kernel parameters.
 */
import { getTalosVersion } from "../../config/schema/talos-versions";
import { createTalosDocument } from "./document";
import type { ClusterWideMachineSettings } from "./plan";

/**
 * The link-local address of the Amazon Time Sync Service. Security groups and network ACLs don't filter traffic to it,
 * so no port has to be opened.
 */
const TIME_SERVER = "169.254.169.123";

export function buildHostnameDocument(): object {
  // The host name from EC2 takes precedence. Talos generates a stable name only if EC2 provides none.
  return createTalosDocument("HostnameConfig", { auto: "stable" });
}

export function buildTimeSyncDocument(): object {
  return createTalosDocument("TimeSyncConfig", { ntp: { servers: [TIME_SERVER] } });
}

/** Returns the document that turns KubeSpan on, or no document if KubeSpan is off. */
export function buildKubeSpanDocuments(cluster: ClusterWideMachineSettings): readonly object[] {
  return cluster.kubeSpan ? [createTalosDocument("KubeSpanConfig", { enabled: true })] : [];
}

/**
 * Returns the settings of Talos' host DNS resolver. CoreDNS never forwards queries to that resolver, because an overlay
 * network may drop packets to its link-local address. Talos also rejects this forwarding if the resolver is disabled.
 */
export function buildHostDnsSettings(cluster: ClusterWideMachineSettings): object {
  return { enabled: cluster.hostDns, forwardKubeDNSToHost: false };
}

/**
 * Returns the documents that encrypt Talos' STATE and EPHEMERAL volumes with LUKS2, in addition to the KMS encryption
 * of the EBS volume. EPHEMERAL has etcd's data on control plane nodes, and uses `lockToState`, so it can be unlocked
 * only together with the node's own STATE. STATE contains the machine configuration, and doesn't support that option.
 */
export function buildVolumeEncryptionDocuments({ contract, diskKey }: ClusterWideMachineSettings): readonly object[] {
  return [
    buildVolumeDocument("STATE", { provider: "luks2", keys: [buildEncryptionKey(diskKey)] }),
    {
      ...buildVolumeDocument("EPHEMERAL", {
        provider: "luks2",
        keys: [{ ...buildEncryptionKey(diskKey), lockToState: true }],
      }),
      // With `secure`, Talos mounts the EPHEMERAL volume with nodev and nosuid. Talos 1.14 also sets this for new
      // clusters.
      ...(getTalosVersion(contract).layout === "1.14" ? { mount: { secure: true } } : {}),
    },
  ];
}

function buildVolumeDocument(name: string, encryption: object): object {
  return createTalosDocument("VolumeConfig", { name, encryption });
}

function buildEncryptionKey(diskKey: ClusterWideMachineSettings["diskKey"]): object {
  return diskKey === "tpm" ? { slot: 0, tpm: { checkSecurebootStatusOnEnroll: true } } : { slot: 0, nodeID: {} };
}

/**
 * The kernel parameters from the hardening guide. None may be weaker than Talos' own value (pkg/kernel/kspp and its
 * kernel_param_defaults), because Talos would apply the weaker value and only log a line about it. Reverse-path
 * filtering isn't set, because its strict mode drops overlay packets.
 */
export const HARDENED_SYSCTLS = {
  "kernel.dmesg_restrict": "1",
  "kernel.kptr_restrict": "2",
  "net.ipv4.conf.all.accept_redirects": "0",
  "net.ipv4.conf.all.accept_source_route": "0",
  "net.ipv4.conf.all.log_martians": "1",
  "net.ipv4.conf.all.secure_redirects": "0",
  "net.ipv4.conf.all.send_redirects": "0",
  "net.ipv4.conf.default.accept_redirects": "0",
  "net.ipv4.conf.default.accept_source_route": "0",
  "net.ipv4.conf.default.log_martians": "1",
  "net.ipv4.conf.default.secure_redirects": "0",
  "net.ipv4.conf.default.send_redirects": "0",
  "net.ipv4.tcp_syncookies": "1",
  "net.ipv6.conf.all.accept_redirects": "0",
  "net.ipv6.conf.all.accept_source_route": "0",
  "net.ipv6.conf.default.accept_redirects": "0",
  "net.ipv6.conf.default.accept_source_route": "0",
} as const satisfies Readonly<Record<string, string>>;
