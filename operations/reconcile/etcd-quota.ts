/** The quota of a running etcd member. */
import { type Document, parseAllDocuments } from "yaml";
import { ETCD_QUOTA_ARGUMENT } from "../../model/monitoring/health";
import type { Session } from "./session";

const DEFAULT_QUOTA_BYTES = 2 * 2 ** 30;

interface EtcdSpec {
  readonly extraArgs?: Readonly<Record<string, { readonly values: readonly string[] }>>;
}

/** Asks the node, because one that `pulumi up` has kept doesn't have the planned quota. */
export async function readQuota(session: Session, address: string): Promise<number> {
  const { extraArgs } = (await session.withTalos(address, (talos) =>
    talos.resource("etcd", "EtcdSpecs.etcd.talos.dev", "etcd"),
  )) as EtcdSpec;
  return Number(extraArgs?.[ETCD_QUOTA_ARGUMENT]?.values.at(-1)) || DEFAULT_QUOTA_BYTES;
}

export function setQuota(configuration: string, bytes: number): string {
  const documents = parseAllDocuments(configuration) as Document[];
  documents.find((one) => one.has("machine"))?.setIn(["cluster", "etcd", "extraArgs", ETCD_QUOTA_ARGUMENT], `${bytes}`);
  return documents.map((document) => document.toString({ lineWidth: 0, directives: false })).join("---\n");
}
