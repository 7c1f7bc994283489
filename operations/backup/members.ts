/** Reads the status and the snapshots of etcd members through the Talos API, for a backup. */
import type { Bytes } from "../../pki/age-stream";
import { joinTrusted, type SecretsBundle } from "../../pki/bundle";
import { clientCertificate } from "../../pki/client-certificate";
import { used } from "../reconcile/session";
import { TALOS_PORT, TalosClient } from "../talos/client";
import { listCorruptMembers } from "../talos/etcd-alarms";
import { hasLeader } from "../talos/machine-service";
import type { BackupWork } from "./backup";

/** The credentials and addresses with which a backup reaches the etcd members. */
export interface MemberAccess {
  readonly bundle: SecretsBundle;
  /** The Talos role that the client certificate gets. */
  readonly role: string;
  readonly addresses: readonly string[];
  /** If set, only the member at this address is backed up, even if it has no leader or etcd reports it as corrupt. */
  readonly survivor: string | undefined;
}

/**
 * Issues a short-lived Talos client certificate, and returns the functions with which a backup reads the etcd members.
 */
export async function connectMembers(
  { bundle, role, addresses, survivor }: MemberAccess,
  now: Date,
): Promise<Pick<BackupWork, "controlPlanes" | "raftIndexOf" | "snapshotOf">> {
  const authority = bundle.certs.os;
  const subject = { commonName: "palisade-backup", organizations: [role] };
  const client = await clientCertificate({ authority, ...subject, now, hours: 0.25 });
  const connect = (host: string): TalosClient =>
    TalosClient.configured({ host, port: TALOS_PORT }, host, joinTrusted(bundle, "os"), client);
  return {
    controlPlanes: addresses.filter((address) => address === (survivor ?? address)),
    async raftIndexOf(host): Promise<number> {
      const etcd = await used(connect(host), (talos) => talos.etcdStatus());
      // A member that is cut off from the others has old data, which would be stored as the newest backup.
      if (!hasLeader(etcd) && host !== survivor) throw new Error("its member does not vote, or has no leader");
      if (listCorruptMembers([{ etcd }]).includes(etcd?.memberId ?? "") && host !== survivor)
        throw new Error("etcd reports its member as corrupt");
      return Number(etcd?.raftAppliedIndex ?? 0);
    },
    async *snapshotOf(host): Bytes {
      const talos = connect(host);
      try {
        yield* talos.etcdSnapshot();
      } finally {
        talos.close();
      }
    },
  };
}
