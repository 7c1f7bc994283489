/** What a control plane with one node can change in place. Replacing that node would delete etcd. */
import { z } from "zod";
import { architectureOf } from "../../config/instance-type";
import type { Plan } from "../plan";

/** Settings that the node's disk or the objects in etcd depend on, by their keys in the stack file. */
const fixedSettings = z.object({
  "encryption.diskKey": z.string().optional(),
  "network.podCidr": z.string().optional(),
  "network.serviceCidr": z.string().optional(),
});

/** The answer of the function `reconcile` to the request `single-node`. */
export const nodeReportSchema = z.object({
  /** The node's machine configuration, compared with the stored one. `unknown`: the node doesn't answer. */
  configuration: z.enum(["current", "outdated", "unknown"]),
  apiReady: z.boolean(),
  fixed: fixedSettings,
});
export type NodeReport = z.infer<typeof nodeReportSchema>;

export interface RunningNode {
  readonly ami: string;
  readonly instanceType: string;
  readonly address: string;
  readonly volumeGiB: number;
  readonly talos: string | undefined;
  readonly fixed: NodeReport["fixed"];
}

const GROW =
  "restore the value, set controlPlane.count to 3 and run npx palisade up, then change it (docs/guides/upgrades.md#a-single-node)";
const NEW_ENVIRONMENT = "restore the value, or create a new environment";

/** Each with what to do. `ami` is the ID of the planned image. */
export function listUnsupportedChanges(running: RunningNode, plan: Plan, ami: string): readonly string[] {
  const { architecture, nodes, volume } = plan.controlPlane;
  const { diskKey, podCidr, serviceCidr } = plan.machines.cluster;
  const compare = (key: string, from: string | number | undefined, to: typeof from, fix = GROW): readonly string[] =>
    from === undefined || from === to
      ? []
      : [`palisade:${key}: cannot change from ${from} on the only control plane node, got ${to}; ${fix}`];
  return [
    ...compare("talos.version", running.talos, plan.reconcile.releases.talos),
    ...compare("talos.image", running.ami, ami),
    // The provider replaces an instance whose new type has another architecture.
    ...compare("talos.architecture", architectureOf(running.instanceType), architecture),
    ...compare("encryption.diskKey", running.fixed["encryption.diskKey"], diskKey),
    ...compare("network.podCidr", running.fixed["network.podCidr"], podCidr, NEW_ENVIRONMENT),
    ...compare("network.serviceCidr", running.fixed["network.serviceCidr"], serviceCidr, NEW_ENVIRONMENT),
    ...compare(
      "controlPlane (its address)",
      running.address,
      nodes[0]?.address,
      "restore account.zones, controlPlane.placement and network.vpcCidr, or create a new environment",
    ),
    ...(volume.sizeGiB < running.volumeGiB
      ? compare("controlPlane.volume.sizeGiB", running.volumeGiB, volume.sizeGiB, "restore it: EBS volumes only grow")
      : []),
  ];
}
