/** Stands in for Cilium with a plain bridge on each node. The lab's network has the routes between them. */
import type { LabState } from "./lab-state";

/** The next 256 addresses that no node uses yet. */
export function freePodNetwork({ podCidr, nodes }: Pick<LabState, "podCidr" | "nodes">): string {
  const [first, second] = podCidr.split(".");
  const taken = Object.values(nodes).map(({ pods }) => pods);
  for (let third = 0; third < 256; third++) {
    const network = `${first}.${second}.${third}.0/24`;
    if (!taken.includes(network)) return network;
  }
  throw new Error(`${podCidr} has no network left`);
}

/** Folder for the plugin's configuration. The usual one, /etc/cni, is in memory and empty when a node starts. */
export const PLUGIN_FOLDER = "opt/lab";

/** Part of containerd's configuration on every node. */
export const PLUGIN_SETTING = `[plugins."io.containerd.cri.v1.runtime".cni]\n  conf_dir = "/${PLUGIN_FOLDER}"\n`;

/** Configuration for the plugins bridge and host-local (cni.dev). */
export function networkPlugin(pods: string): string {
  const ipam = { type: "host-local", ranges: [[{ subnet: pods }]], routes: [{ dst: "0.0.0.0/0" }] };
  const bridge = { type: "bridge", bridge: "cni0", isGateway: true, ipMasq: false, ipam };
  return JSON.stringify({ cniVersion: "1.0.0", name: "lab", plugins: [bridge] });
}
