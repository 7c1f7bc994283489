/** Finds the nodes whose AMI stays the same although `talos.version` changes. */
import { getMinorVersion } from "../control-plane/cluster-target";
import type { ConfigSnapshot } from "./config-snapshot";
import { type ChangeEffect, joinWithAnd } from "./effect";

/** The Talos version of an environment, and the images that its nodes run. */
export interface NodeImages {
  readonly talos: string | undefined;
  /**
   * The image of each node or worker group. An entry without `pool` is a control plane node. Two `NodeImages` can be
   * compared only if they identify images in the same way, for example both by AMI ID.
   */
  readonly nodes: readonly { readonly pool?: string | undefined; readonly image?: string | undefined }[];
}

/**
 * Rejects a new Talos version for nodes that keep their AMI, unless the change also records that the AMI has it. `up`
 * only warns, because it must be able to return to the version of the nodes after an upgrade that stopped halfway.
 */
export function rejectKeptImages(before: ConfigSnapshot, after: ConfigSnapshot): readonly ChangeEffect[] {
  const [old, now] = [listNodeImages(before), listNodeImages(after)];
  const isRecorded = ({ controlPlane = [], groups = [] }: ConfigSnapshot, image: string | undefined): boolean =>
    [...controlPlane, ...groups].some((node) => node.image === image && node.imageVersion !== undefined);
  // Validation ties a recorded release to `talos.version`, so an earlier record proves that the AMI has the old one.
  const nodes = now.nodes.filter(({ image }) => !isRecorded(after, image) || isRecorded(before, image));
  const text = describeUnchangedAmis(old, { ...now, nodes });
  if (text === undefined) return [];
  const key = "talos.version";
  const causes = [{ key, before: old.talos ?? null, after: now.talos ?? null }];
  return [{ kind: "rejected", key, causes, text, fix: `set an AMI of Talos ${now.talos} in the same change` }];
}

function listNodeImages({ settings, controlPlane = [], groups = [] }: ConfigSnapshot): NodeImages {
  const talos = settings["talos.version"];
  return { talos: typeof talos === "string" ? talos : undefined, nodes: [...controlPlane, ...groups] };
}

/**
 * Describes the nodes that keep their AMI although the Talos version changes, with a text such as "keeps the AMI of
 * pool general: ...". Returns undefined if there are none.
 */
export function describeUnchangedAmis(before: NodeImages, after: NodeImages): string | undefined {
  if (before.talos === undefined || after.talos === undefined || before.talos === after.talos) return undefined;
  const kept = after.nodes.filter(
    ({ pool, image }) => image !== undefined && before.nodes.some((old) => old.pool === pool && old.image === image),
  );
  if (kept.length === 0) return undefined;
  const names = new Set(kept.map(({ pool }) => (pool === undefined ? "the control plane" : `pool ${pool}`)));
  const minor = getMinorVersion(after.talos);
  const result =
    minor === getMinorVersion(before.talos)
      ? "talos.version alone doesn't upgrade those nodes, which run the AMI's release"
      : `those nodes get a configuration for Talos 1.${minor}, and don't start unless the AMI has that version`;
  return `keeps the AMI of ${joinWithAnd([...names])}: ${result}`;
}
