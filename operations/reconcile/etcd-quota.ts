/** Reads the storage quota of a running etcd member, and sets the quota in a machine configuration. */
import { type Document, parseAllDocuments } from "yaml";
import { ETCD_QUOTA_ARGUMENT } from "../../model/monitoring/health";
import type { ClusterSession } from "./session";

const DEFAULT_QUOTA_BYTES = 2 * 2 ** 30;

interface EtcdSpec {
  readonly extraArgs?: Readonly<Record<string, { readonly values: readonly string[] }>>;
}

/**
 * Returns the quota in bytes with which a node's etcd member runs. The node itself is asked, because a node that
 * `pulumi up` has not replaced may have another quota than the planned one.
 */
export async function readEtcdQuotaBytes(session: ClusterSession, address: string): Promise<number> {
  const { extraArgs } = (await session.withTalos(address, (talos) =>
    talos.resource("etcd", "EtcdSpecs.etcd.talos.dev", "etcd"),
  )) as EtcdSpec;
  return Number(extraArgs?.[ETCD_QUOTA_ARGUMENT]?.values.at(-1)) || DEFAULT_QUOTA_BYTES;
}

/** Returns a copy of a machine configuration in which etcd's quota is `bytes`. */
export function setEtcdQuotaInConfiguration(configuration: string, bytes: number): string {
  const documents = parseAllDocuments(configuration) as Document[];
  documents
    .find((candidate) => candidate.has("machine"))
    ?.setIn(["cluster", "etcd", "extraArgs", ETCD_QUOTA_ARGUMENT], `${bytes}`);
  return documents.map((document) => document.toString({ lineWidth: 0, directives: false })).join("---\n");
}
