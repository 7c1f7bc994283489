/**
 * Reads etcd's alarms from the status of its members. While an alarm is active, etcd rejects all writes. Every member
 * reports the alarm, and it stays in etcd's data until it is disarmed.
 */
import { FULL_ETCD_RUNBOOK } from "../../model/monitoring/health";
import type { EtcdMemberStatus } from "./machine-service";

export interface EtcdAlarm {
  /** The type of the alarm, which is "NOSPACE" or "CORRUPT" in etcd 3.7. */
  readonly type: string;
  /**
   * The decimal ID of the etcd member that the alarm is about. It is absent if no majority of the members has the same
   * data, because etcd then can't tell which member is corrupt.
   */
  readonly memberId?: string;
}

interface NodeWithEtcdStatus {
  readonly etcd?: EtcdMemberStatus | undefined;
}

/**
 * Returns the distinct alarms that the nodes' etcd members report. They are parsed with regular expressions, because
 * etcd lists alarms among the errors of its status, in the text format of Protocol Buffers, whose spacing varies.
 */
export function listEtcdAlarms(nodes: readonly NodeWithEtcdStatus[]): readonly EtcdAlarm[] {
  const alarms = new Map<string, EtcdAlarm>();
  for (const error of nodes.flatMap(({ etcd }) => etcd?.errors ?? [])) {
    const type = /alarm:\s*(\w+)/.exec(error)?.[1];
    const memberId = /memberID:\s*(\d+)/.exec(error)?.[1];
    if (type !== undefined) alarms.set(`${type} ${memberId}`, memberId === undefined ? { type } : { type, memberId });
  }
  return [...alarms.values()];
}

export function hasEtcdAlarm(nodes: readonly NodeWithEtcdStatus[]): boolean {
  return listEtcdAlarms(nodes).length > 0;
}

/** Returns the IDs of the etcd members that have a CORRUPT alarm, because their data differs from the majority's. */
export function listCorruptMembers(nodes: readonly NodeWithEtcdStatus[]): readonly string[] {
  return listEtcdAlarms(nodes).flatMap(({ type, memberId }) => (type === "CORRUPT" ? (memberId ?? []) : []));
}

/**
 * Returns the link to the runbook section for etcd's alarms. CORRUPT takes precedence over NOSPACE, because the steps
 * for NOSPACE end by disarming all alarms, which would clear CORRUPT too.
 */
export function findEtcdRunbook(alarms: readonly EtcdAlarm[]): string {
  const type = ["CORRUPT", "NOSPACE"].find((known) => alarms.some((alarm) => alarm.type === known));
  return type === undefined ? FULL_ETCD_RUNBOOK : `${FULL_ETCD_RUNBOOK}#${type.toLowerCase()}`;
}
