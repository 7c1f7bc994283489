/**
 * Turns backups, files and the data of nodes into etcd snapshots that a rebuild can restore. Each snapshot is read
 * completely before it is used.
 */

import { status } from "@grpc/grpc-js";
import type { StackConfig } from "../../config/schema/schema";
import { minorOf } from "../../model/control-plane/cluster-target";
import type { Bytes } from "../../pki/age-stream";
import { spellDocs } from "../../policy/spelling";
import type { Source } from "../backup/source";
import { EtcdDatabase, META_BYTES } from "../etcd/database";
import { isEncryptedWith } from "../etcd/stored-object";
import { ExpectedError } from "../expected-error";
import type { NodeObservation } from "../reconcile/observation";
import type { Session } from "../reconcile/session";
import { codeOf } from "../talos/client";
import { isServing, type Snapshot } from "./rebuild-source";

/**
 * The ID prefix of a snapshot that is in no bucket. The rest of the ID comes from the snapshot's digest, so the ID is
 * the same on every machine.
 */
export const FILE_PREFIX = "file-";

const DATABASE = "/var/lib/etcd/member/snap/db";
const ROOT_CA = "/registry/configmaps/kube-system/kube-root-ca.crt";
const TOKENS = "/registry/secrets/kube-system/bootstrap-token-";
const API_SERVER = "/registry/pods/kube-system/kube-apiserver-";

/**
 * Returns the snapshot of a backup in the form that a rebuild restores. Nothing is downloaded until `read` is called.
 */
export function describeBackup({ store, backup, manifest, decrypter }: Source): Snapshot {
  return {
    id: backup.id,
    title: `backup ${backup.id} in ${store.bucket}`,
    taken: backup.taken,
    bytes: manifest.snapshot.bytes,
    raftIndex: manifest.snapshot.raftIndex,
    read: () => store.snapshot(backup, manifest, decrypter),
  };
}

/**
 * Checks that a backup fits this cluster and that the age identity can decrypt it. It does not download the entire
 * snapshot, which can take minutes.
 */
export async function checkBackup(config: StackConfig, cluster: string, source: Source): Promise<void> {
  rejectUnusable(config, source.backup.id, source.manifest.cluster === cluster, source.manifest.kubernetes);
  await source.store.tryIdentity(source.backup, source.decrypter);
}

/** Checks that a backup fits this cluster, and downloads its snapshot to verify the checksum. */
export async function verifyBackup(config: StackConfig, cluster: string, source: Source): Promise<void> {
  rejectUnusable(config, source.backup.id, source.manifest.cluster === cluster, source.manifest.kubernetes);
  await ReadableStream.from(describeBackup(source).read()).pipeTo(new WritableStream());
}

/**
 * Opens an etcd snapshot file, and checks that it fits this cluster. A file has no manifest, so the cluster and the
 * Kubernetes version are derived from its objects. `kubernetesCa` is the cluster's CA certificate.
 */
export async function openFile(
  config: StackConfig,
  authority: string,
  name: string,
  content: Bytes,
  secretboxKeys: readonly string[] = [],
): Promise<Snapshot> {
  const database = await EtcdDatabase.open(content);
  const values = await database.readValues(
    (key) => key === ROOT_CA || key.startsWith(API_SERVER) || key.startsWith(TOKENS),
  );
  const compact = (text: unknown): string => String(text).replaceAll(/\s/g, "");
  const versions = [...values.values()].flatMap(
    (value) => /kube-apiserver:v(\d+\.\d+\.\d+)/.exec(String(value))?.[1] ?? [],
  );
  const [newest = config.kubernetes.version] = versions.toSorted((a, b) => minorOf(b) - minorOf(a));
  // The encryption keys of Secrets also identify the cluster, because a file from before a rotation or renewal has
  // another CA certificate.
  const isOwn =
    compact(values.get(ROOT_CA)).includes(compact(authority)) ||
    [...values.values()].some((value) => isEncryptedWith(value, secretboxKeys));
  rejectUnusable(config, name, isOwn, newest);
  return await describeDatabase(database, `file ${name}`);
}

/**
 * Copies a node's etcd data to this process. A member that restarts without a quorum serves no snapshot, so in that
 * case its database file is read through Talos.
 */
export async function copyData(session: Session, node: NodeObservation): Promise<Snapshot> {
  const title = `data of control plane node ${node.target.identity}`;
  session.log({ step: "look", what: `copying the ${title}` });
  const database = await session.withTalos(node.target.address, (talos) =>
    EtcdDatabase.open(isServing(node) ? talos.downloadSnapshot() : talos.readFile(DATABASE)),
  );
  await database.readValues(() => false);
  return await describeDatabase(database, title);
}

/**
 * Returns the header of a node's etcd database file, which changes with every transaction. Returns undefined if the
 * node has no database.
 */
export function readStamp(session: Session, { target, isReadyForEtcd }: NodeObservation): Promise<string | undefined> {
  return session.withTalos(target.address, async (talos) => {
    let head = Buffer.alloc(0);
    try {
      for await (const chunk of talos.readFile(DATABASE)) {
        head = Buffer.concat([head, chunk]);
        if (head.length >= META_BYTES) break;
      }
    } catch (error) {
      // A missing file means no data only once the node is ready for etcd. Earlier in the boot, the file's volume isn't
      // mounted yet.
      if (isReadyForEtcd && codeOf(error) === status.NOT_FOUND) return undefined;
      throw error;
    }
    return head.toString("base64", 0, META_BYTES);
  });
}

async function describeDatabase(database: EtcdDatabase, title: string): Promise<Snapshot> {
  return {
    id: FILE_PREFIX + database.sha256.slice(0, 16),
    title,
    bytes: database.bytes,
    raftIndex: await database.readRaftIndex(),
    read: () => database.readSnapshot(),
  };
}

/**
 * Throws unless the snapshot is from this cluster, and from the configured minor version of Kubernetes or the one
 * before.
 */
function rejectUnusable(config: StackConfig, name: string, isOwn: boolean, kubernetes: string): void {
  if (!isOwn) {
    throw new ExpectedError(
      `${name}: is from a cluster with other secrets, so ${config.environment} could not read it; move its applications with failover instead (${spellDocs("docs/runbooks/new-cluster.md")})`,
    );
  }
  const minorVersionsBehind = minorOf(config.kubernetes.version) - minorOf(kubernetes);
  if (minorVersionsBehind !== 0 && minorVersionsBehind !== 1) {
    throw new ExpectedError(
      `${name}: is from Kubernetes ${kubernetes}, which cannot be restored to ${config.kubernetes.version}; use another backup, or an environment with that version`,
    );
  }
}
