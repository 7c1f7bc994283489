/** Chooses the labels by which an entry of `allow` selects pods, so that it still works after an upgrade of a chart. */
import { isAddedLabel } from "../kubernetes/network-policies";
import type { SettingValue } from "./need";

export type Labels = Readonly<Record<string, string>>;

/** The keys that name a program or its part, the most telling first. */
const IDENTIFYING_KEYS = [
  "app.kubernetes.io/name",
  "app",
  "k8s-app",
  "name",
  "app.kubernetes.io/component",
  "component",
];
/** The keys whose value is the name of a Helm release. */
export const RELEASE_KEYS = ["app.kubernetes.io/instance", "release"];
/** Matches the keys whose value changes with a release of the software, or says nothing about the pod. */
const UNSTABLE_KEY =
  /(?:chart|version|revision|hash|checksum|heritage|managed-by|created-by|metadata\.name|\.namespace)$/i;

/** A sentence without a full stop, for an entry whose `from` or `to` can't select one workload. */
export const NO_LABELS_REMARK = "Give the pods a label first, or the entry applies to every pod of their namespace";

/** Returns a pod's stable labels, the most telling first. */
export function listStableLabels(labels: Labels): readonly (readonly [key: string, value: string])[] {
  const rank = (key: string): number =>
    IDENTIFYING_KEYS.includes(key)
      ? IDENTIFYING_KEYS.indexOf(key)
      : IDENTIFYING_KEYS.length + RELEASE_KEYS.indexOf(key) + 1;
  return Object.entries(labels)
    .filter(([key]) => !UNSTABLE_KEY.test(key) && !isAddedLabel(key))
    .sort(([a], [b]) => rank(a) - rank(b));
}

/** Returns the few labels that identify a pod's program, for callers that don't know the namespace's other pods. */
export function selectStableLabels(labels: Labels): Labels {
  const stable = listStableLabels(labels);
  const identifying = stable.filter(([key]) => IDENTIFYING_KEYS.includes(key));
  return Object.fromEntries(identifying.length > 0 ? identifying : stable);
}

/**
 * Returns the `from` or `to` of an entry for pods. `namespace` is given only for pods of another namespace. Labels go
 * into `podLabels` if they would otherwise be read as a namespace, a destination or an address.
 */
export function toPodSelector(labels: Labels, namespace?: string): SettingValue {
  const isAmbiguous = Object.entries(labels).some(
    ([key, value]) => key === "namespace" || key === "destination" || (!key.includes("/") && value.includes(".")),
  );
  return namespace === undefined && !isAmbiguous ? labels : { namespace, podLabels: labels };
}
