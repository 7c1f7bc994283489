/**
 * etcd has no log until its image is pulled: a wrong mirror, CA or egress rule shows only in the kernel log. The node is
 * its own endpoint, because the others may be in maintenance mode.
 */
export function adviseOnEtcd(address: string): string {
  const talosctl = `talosctl -e ${address} -n ${address}`;
  return `read ${talosctl} dmesg for a failed image pull, and ${talosctl} logs etcd`;
}
