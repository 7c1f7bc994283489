/** A restore rolls PersistentVolumes back, but not the EBS volumes behind them. */

import { spellDocs } from "../../policy/spelling";
import type { Deployed } from "../deployed";
import { list } from "../kubernetes/api";
import { Machines } from "./machines";
import { waitFor } from "./procedure";

interface PersistentVolume {
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly csi?: { readonly driver: string; readonly volumeHandle: string };
    readonly claimRef?: { readonly namespace: string; readonly name: string };
  };
}

/** Returns lines for the user. */
export async function compareVolumes(deployed: Deployed): Promise<readonly string[]> {
  const session = await deployed.session();
  const api = await waitFor("the Kubernetes API", 5, () => session.readyKubernetes());
  const owned = await session.cloud.claimedVolumes();
  const known = (await list<PersistentVolume>(api, "/api/v1/persistentvolumes")).flatMap(
    ({ metadata, spec: { csi, claimRef } }) =>
      csi?.driver === "ebs.csi.aws.com"
        ? {
            id: csi.volumeHandle,
            claim: claimRef === undefined ? metadata.name : `${claimRef.namespace}/${claimRef.name}`,
          }
        : [],
  );
  // Without a filter, because a statically provisioned volume lacks the cluster's tags.
  const { Volumes = [] } = await new Machines(deployed.config).ec2.describeVolumes();
  const existing = new Set(Volumes.map(({ VolumeId }) => VolumeId));
  const groups = {
    "Missing volumes (a PersistentVolume without its EBS volume):": known.filter(({ id }) => !existing.has(id)),
    "Orphaned volumes (an EBS volume without a PersistentVolume):": owned.filter(
      ({ id }) => !known.some((one) => one.id === id),
    ),
  };
  const lines = Object.entries(groups).flatMap(([title, volumes]) =>
    volumes.length === 0 ? [] : [title, ...volumes.map(({ id, claim }) => `  ${id}  ${claim}`)],
  );
  return lines.length === 0
    ? ["No volume is missing or orphaned."]
    : [...lines, `To restore them: ${spellDocs("docs/runbooks/lost-quorum.md#volumes")}`];
}
