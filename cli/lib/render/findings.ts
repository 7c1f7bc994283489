/** Groups findings that are the same for several resources, and shortens lists. */

import { grouped } from "../../../model/grouped";
import { resourceName } from "../../../model/state";
import { isFromStackFile } from "../../../policy/stack/origin";
import type { Finding } from "../../evaluate/verdict";

export interface AlikeFindings<Found extends Finding = Finding> {
  /** Policy, outcome and remediation are the same in all of them. */
  readonly first: Found;
  readonly findings: readonly Found[];
  /** The message, without the part of the resource that it may begin with. */
  readonly what: string;
  /** Names of the resources, each once, with the part that the finding is about, or "pool general". */
  readonly names: readonly string[];
}

export function alikeFindings<Found extends Finding>(findings: readonly Found[]): readonly AlikeFindings<Found>[] {
  const groups = grouped(findings, ({ policy, outcome, message, remediation }) =>
    JSON.stringify([policy, outcome, partOf(message).what, remediation]),
  );
  return [...groups.values()].map((group) => {
    const [first] = group;
    const names = [...new Set(group.map(({ urn, message }) => nameSubject(urn, partOf(message).part)))];
    return { first, findings: group, what: partOf(first.message).what, names };
  });
}

/** A machine configuration is in a secret or a launch template for each zone. Its author knows it by its nodes. */
function nameSubject(urn: string, part: string): string {
  const name = `${resourceName(urn)}${part}`;
  if (!isFromStackFile(urn)) return name;
  if (/^(?:node-secrets-machine-config-.: secretString|machine-configs: control-plane-.)$/.test(name)) {
    return "control plane nodes";
  }
  const [, pool, other = pool] = /^(?:workers-(.+)-[^-]+: userData|machine-configs: worker-(.+))$/.exec(name) ?? [];
  return other === undefined ? name : `pool ${other}`;
}

/** Some messages begin with a part of the resource, such as one of several machine configurations: "control-plane-a: ...". */
function partOf(message: string): { readonly part: string; readonly what: string } {
  const [, part, what] = /^([\w.-]+): (.+)$/s.exec(message) ?? [];
  return part === undefined || what === undefined ? { part: "", what: message } : { part: `: ${part}`, what };
}

/** "a, b, c and 158 more". */
export function firstNames(names: readonly string[], shown = 3): string {
  const rest = names.length - shown;
  return rest > 0 ? `${names.slice(0, shown).join(", ")} and ${rest} more` : names.join(", ");
}

const RANKS: Readonly<Record<Finding["severity"], number>> = { critical: 1, high: 2, medium: 3, low: 4 };

/**
 * Sorts by severity, because lists are cut short. Problems with the file of accepted findings come first (CMP-04): if it can't be read, all findings that it
 * accepts appear too.
 */
export function worstFirst<Found extends Finding>(findings: readonly Found[]): readonly Found[] {
  const rank = ({ id, severity }: Finding) => (id === "CMP-04" ? 0 : RANKS[severity]);
  return findings.toSorted((a, b) => rank(a) - rank(b));
}

export function count(number: number, one: string, many = `${one}s`): string {
  return `${number} ${number === 1 ? one : many}`;
}
