/** Chooses the next step of a Talos and Kubernetes upgrade, and explains until when that step can be reverted. */
import { contractOf } from "../../config/schema/contracts";
import { findSeries, type Product, RELEASES } from "../../config/schema/releases";
import { spellCommand } from "../../policy/spelling";
import { byRelease, type ClusterStatus, minorOf } from "../control-plane/cluster-target";

/** A Talos and a Kubernetes version, written as in the stack file: "v1.14.1" and "1.36.2". */
export type Versions = Readonly<Record<Product, string>>;

/**
 * The Talos and Kubernetes releases that an upgrade can choose: the newest release of each minor version, oldest first.
 */
export type Available = Readonly<Record<Product, readonly string[]>>;

/**
 * Returns the releases that an upgrade can choose, from Palisade's table of releases.
 * @param talos The Talos releases that have AMIs. The newest of each minor version replaces the table's release.
 */
export function listAvailable(talos: readonly string[] = []): Available {
  const sorted = talos.toSorted(byRelease);
  return {
    talos: RELEASES.talos.map(({ minor, release }) => sorted.findLast((one) => minorOf(one) === minor) ?? release),
    kubernetes: RELEASES.kubernetes.map(({ release }) => release),
  };
}

/**
 * Returns the newest release of a minor version. `current` is a candidate too, so the result is never an older patch
 * release of the current minor version.
 */
export function findNewest(releases: readonly string[], minor: number, current: string): string | undefined {
  return [...releases, current]
    .filter((release) => minorOf(release) === minor)
    .toSorted(byRelease)
    .at(-1);
}

/**
 * Returns the versions of the next upgrade step, or the current versions if nothing is newer. Talos goes first if its
 * next minor version supports the current Kubernetes. Patch releases come last, because a new minor version replaces
 * the same nodes anyway.
 */
export function chooseStep(current: Versions, available: Available): Versions {
  const advance = (product: Product, minors: number): string | undefined =>
    findNewest(available[product], minorOf(current[product]) + minors, current[product]);
  const talos = advance("talos", 1);
  const kubernetes = advance("kubernetes", 1);
  const steps = [
    ...(talos === undefined ? [] : [{ ...current, talos }]),
    ...(kubernetes === undefined ? [] : [{ ...current, kubernetes }]),
  ];
  return (
    steps.find(isCompatible) ?? {
      talos: advance("talos", 0) ?? current.talos,
      kubernetes: advance("kubernetes", 0) ?? current.kubernetes,
    }
  );
}

function isCompatible({ talos, kubernetes }: Versions): boolean {
  const range = contractOf(talos)?.kubernetes;
  return range !== undefined && range.lowest <= minorOf(kubernetes) && minorOf(kubernetes) <= range.highest;
}

/** Returns the oldest Talos and Kubernetes versions that the control plane nodes run. */
export function readRunning({ talos, kubernetes }: ClusterStatus): Readonly<Record<Product, string | undefined>> {
  return { talos, kubernetes: kubernetes?.replace(/^v/, "") };
}

/**
 * Returns the reasons why the control plane is not ready for another upgrade step: it runs other versions than the
 * stack file has, or it isn't healthy. The running versions are reliable only while every node reports them.
 */
export function listUnfinished(status: ClusterStatus, planned: Versions, environment: string): readonly string[] {
  const running = readRunning(status);
  const differences = (["talos", "kubernetes"] as const).flatMap((product) => {
    const version = running[product];
    const wanted = planned[product];
    if (version === undefined || version === wanted) return [];
    const fix =
      byRelease(version, wanted) < 0
        ? `first deploy it with ${spellCommand("up", environment)}`
        : "update your checkout, or deploy the stack file if it is a revert";
    return [`${product}.version: is ${wanted}, but the control plane runs ${version}; ${fix}`];
  });
  const isHealthy =
    status.cluster === "whole" &&
    Object.values(running).every((version) => version !== undefined) &&
    status.controlPlanes.every(({ apiDown, isolated, unready }) => !apiDown && !unready && !isolated);
  if (isHealthy) return differences;
  return [
    ...differences,
    `the control plane is not healthy; first repair what ${spellCommand("status", environment)} shows`,
  ];
}

/**
 * Returns a message for each moment after which an upgrade can no longer be reverted. etcd raises its cluster version
 * as soon as every member has a newer one (decideClusterVersion in its etcdserver/version/monitor.go), and then admits
 * no older member (isCompatibleWithVers in etcdserver/cluster_util.go). For Kubernetes, `up` compares the stack file
 * with the oldest API server that is ready.
 */
export function listPointsOfNoReturn(before: Versions, after: Versions, isSingle: boolean): readonly string[] {
  const points: string[] = [];
  const talos = minorOf(before.talos);
  const kubernetes = minorOf(before.kubernetes);
  if (minorOf(after.talos) > talos) {
    const from = findSeries("talos", before.talos)?.etcd;
    const to = findSeries("talos", after.talos)?.etcd;
    points.push(
      from === to
        ? `When the last control plane node with Talos 1.${talos} is gone, up rejects a revert.`
        : `When the last control plane node with Talos 1.${talos} leaves etcd, etcd moves from ${from} to ${to}, and no 1.${talos} node can join again. That is before its instance is terminated: from then on, up rejects a revert.`,
    );
  }
  if (minorOf(after.kubernetes) > kubernetes) {
    const when = isSingle
      ? `the node's API server is ready with Kubernetes 1.${minorOf(after.kubernetes)}`
      : `the last API server of Kubernetes 1.${kubernetes} is gone`;
    points.push(
      `When ${when}, up rejects a revert. An earlier revert restores the nodes, but not what the new version has written to etcd.`,
    );
  }
  return points;
}
