/** When things happened in the cluster, from the journals of the simulated cloud and of its functions. Times are milliseconds since the epoch. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type ClusterStatus, parseClusterStatus } from "../../../../model/control-plane/cluster-target";
import { FUNCTION_CALLS, type FunctionCallEntry } from "../../drills/fleet";
import type { JournalEntry } from "../../mock-cloud/cloud";

export interface StatusAt {
  readonly at: number;
  readonly status: ClusterStatus;
}

/** What the function has answered since `start`, in order. `folder` is the cloud's. */
export function statuses(folder: string, start: number): readonly StatusAt[] {
  const file = join(folder, FUNCTION_CALLS);
  const lines = existsSync(file) ? readFileSync(file, "utf8").split("\n") : [];
  return lines
    .filter((line) => line !== "")
    .map((line) => JSON.parse(line) as FunctionCallEntry)
    .filter((call) => call.start >= start && call.answer !== undefined && asksForStatus(call))
    .map(({ end, answer }) => ({ at: end, status: parseClusterStatus(JSON.stringify(answer)) }));
}

/** Other requests, such as the removal of a member, have other answers. */
function asksForStatus({ payload }: FunctionCallEntry): boolean {
  const { request } = payload as { readonly request?: string };
  return request === "look" || request === "reconcile";
}

/** When a status was seen first; undefined where it never was. */
export function firstTime(seen: readonly StatusAt[], isSo: (status: ClusterStatus) => boolean): number | undefined {
  return seen.find(({ status }) => isSo(status))?.at;
}

export interface Replacement {
  readonly identity: string;
  /** When the deletion of the old instance began. */
  readonly start: number;
  /** When the new one was first seen voting; undefined if it never was. */
  readonly voted: number | undefined;
}

/** Control planes that got another instance, in the order in which the old ones went. */
export function replacements(journal: readonly JournalEntry[], seen: readonly StatusAt[]): readonly Replacement[] {
  const of = (operation: JournalEntry["operation"]) =>
    journal.flatMap((entry) => {
      const [, identity] = /Instance::control-plane-([a-z]+)$/.exec(entry.urn) ?? [];
      return entry.operation === operation && identity !== undefined ? [{ ...entry, identity }] : [];
    });
  const created = of("create");
  return of("delete")
    .toSorted((one, other) => one.start - other.start)
    .map(({ identity, start }) => {
      const instance = created.find((entry) => entry.identity === identity && entry.start >= start)?.id;
      const votes = ({ controlPlanes, settled }: ClusterStatus) =>
        settled && controlPlanes.some((node) => node.instance === instance && node.state === "voting");
      return { identity, start, voted: firstTime(seen, votes) };
    });
}

/** Control planes that were deleted before the previous one voted again. */
export function tooEarly(replaced: readonly Replacement[]): readonly string[] {
  return replaced.flatMap(({ identity, start }, index) => {
    const before = replaced[index - 1];
    if (before === undefined || (before.voted !== undefined && before.voted <= start)) return [];
    return `control plane ${identity} was deleted before ${before.identity} voted again`;
  });
}
