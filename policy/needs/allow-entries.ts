/** Writes the entries of `allow` that open connections, with names that their namespaces don't have yet. */
import { CILIUM_POLICY_KINDS, NETWORK_POLICY_KIND } from "../kubernetes/network-policies";
import { findNamespaceForm } from "./facts";
import { formatAllowEntries } from "./namespace-settings";
import type { NeedFix, NeedsContext, SettingValue } from "./need";
import type { Labels } from "./pod-labels";
import type { ContainerPort } from "./workloads";

/** The longest part of an entry's name that stands for one set of pods. */
const MAX_PODS_NAME_LENGTH = 32;

export class AllowEntryWriter {
  private readonly context: NeedsContext;
  /** The names of the policies that the entries so far would create, each as "namespace name". */
  private readonly proposed = new Set<string>();

  constructor(context: NeedsContext) {
    this.context = context;
  }

  /** Returns the lines of an entry, or undefined if the namespace has no `allow`. `name` gets a number if it is taken. */
  write(namespace: string, name: string, entry: SettingValue): NeedFix | undefined {
    const form = findNamespaceForm(this.context.facts, namespace);
    if (form === undefined) return undefined;
    const isTaken = (policy: string): boolean =>
      this.proposed.has(`${namespace} ${policy}`) ||
      [NETWORK_POLICY_KIND, ...CILIUM_POLICY_KINDS].some((kind) => this.context.find(kind, namespace, policy));
    let unique = name;
    for (let number = 2; listPolicyNames(unique).some(isTaken); number++) unique = `${name}-${number}`;
    for (const policy of listPolicyNames(unique)) this.proposed.add(`${namespace} ${policy}`);
    return formatAllowEntries(namespace, form, { [unique]: entry });
  }
}

/** An entry within a namespace creates two policies. */
function listPolicyNames(entry: string): readonly string[] {
  return [`allow-${entry}`, `allow-${entry}-out`];
}

/** Returns the part of an entry's name that stands for the pods with the labels, such as "catalog-mysql". */
export function namePods(labels: Labels): string {
  const words = Object.values(labels).flatMap((value) => value.toLowerCase().match(/[a-z0-9]+/g) ?? []);
  const name = [...new Set(words)].join("-").slice(0, MAX_PODS_NAME_LENGTH);
  return name.replace(/-$/, "") || "pods";
}

/** Returns the `ports` of an entry. Only `[]`, which means every port, opens other protocols than TCP. */
export function toEntryPorts(ports: readonly ContainerPort[]): readonly number[] {
  if (ports.some(({ protocol }) => protocol !== "TCP")) return [];
  return [...new Set(ports.map(({ port }) => port))].sort((a, b) => a - b);
}
