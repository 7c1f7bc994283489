import { hasEtcdMembershipStatus } from "./etcd-lifecycle";

/**
 * Returns the `talosctl` commands with which the user can find out why etcd doesn't run on a node. They include
 * `dmesg`, because etcd has no log until its image is pulled, so a wrong mirror, CA or egress rule shows only in the
 * kernel log. They use the node as its own endpoint, because the other nodes may be in maintenance mode.
 *
 * @param release The node's Talos release, if the node may have failed to join. Newer releases report why.
 */
export function buildEtcdDebugAdvice(address: string, release?: string): string {
  const talosctl = `talosctl -e ${address} -n ${address}`;
  const membership = hasEtcdMembershipStatus(release) ? `${talosctl} get etcdmembershipstatus, ` : "";
  return `read ${membership}${talosctl} dmesg for a failed image pull, and ${talosctl} logs etcd`;
}
