/**
 * Returns the `talosctl` commands with which the user can find out why etcd doesn't run on a node. They include
 * `dmesg`, because etcd has no log until its image is pulled, so a wrong mirror, CA or egress rule shows only in the
 * kernel log. They use the node as its own endpoint, because the other nodes may be in maintenance mode.
 */
export function buildEtcdDebugAdvice(address: string): string {
  const talosctl = `talosctl -e ${address} -n ${address}`;
  return `read ${talosctl} dmesg for a failed image pull, and ${talosctl} logs etcd`;
}
