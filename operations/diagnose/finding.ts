/** The results of `diagnose`. Their texts quote consoles, logs and AWS: the caller must sanitize them for output. */
import { spellCommand } from "../../policy/spelling";

/**
 * - `fail`: wrong, and waiting won't change that
 * - `pending`: not created yet, or still starting
 * - `warn`: wrong, but doesn't stop a deployment
 * - `unknown`: the check could not run
 */
export type Status = "pass" | "warn" | "pending" | "fail" | "unknown";

export interface Evidence {
  readonly title: string;
  readonly lines: readonly string[];
  /** Too long for a terminal. */
  readonly isForBundle?: true;
}

export interface Finding {
  readonly status: Status;
  readonly summary: string;
  readonly evidence?: readonly Evidence[];
  readonly next?: string;
  /** Lines of YAML for the stack file, to which `next` refers. */
  readonly entry?: readonly string[];
  /** Of the account, or of AWS' capacity. */
  readonly isLimit?: true;
}

export type Findings = readonly Finding[];

export interface CheckResult extends Finding {
  readonly check: string;
}

export function passIfEmpty(findings: Findings, summary: string): Findings {
  return findings.length > 0 ? findings : [{ status: "pass", summary }];
}

/** What is absent or starting may only be so because of a failure, wherever that is in the order. */
export function findFirstProblem(results: readonly CheckResult[]): CheckResult | undefined {
  return results.find(({ status }) => status === "fail") ?? results.find(({ status }) => status === "pending");
}

/** Without a refresh, `up` doesn't notice what was deleted outside the stack. */
export function adviseCreation({ environment }: { readonly environment: string }): string {
  return `Run ${spellCommand("up", environment, "--refresh")}.`;
}

export function reportAbsent(what: string, plan: { readonly environment: string }): Findings {
  return [{ status: "pending", summary: `${what} does not exist`, next: adviseCreation(plan) }];
}
