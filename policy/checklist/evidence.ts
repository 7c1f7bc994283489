/** Items of the checklist that a stack can't prove, with the document or command that does, and how old that may be. */
import type { ItemId } from "./checklist";

export interface Evidence {
  readonly id: ItemId;
  /** "document": somebody writes and dates it. "run": a command in this repository that fails if the item isn't met. */
  readonly kind: "document" | "run";
  /** What it is, in a noun phrase. */
  readonly what: string;
  /** The command to run. */
  readonly command?: string;
  /** After this many days it is too old. */
  readonly longestDays: number;
}

export const EVIDENCE: readonly Evidence[] = [
  {
    id: "CRT-11",
    kind: "document",
    what: "record of how the root CA was created offline or in an HSM, and of its last inspection",
    longestDays: 365,
  },
  {
    id: "CRT-12",
    kind: "run",
    what: "search of every tracked file, and of what the tests print, for keys, tokens and identities",
    command: "npm test -- test/architecture/secrets",
    longestDays: 1,
  },
  {
    id: "BCK-09",
    kind: "document",
    what: "report on the last drill of each runbook: compromised CA, compromised node, leaked talosconfig, rebuild",
    longestDays: 180,
  },
  {
    id: "CMP-01",
    kind: "run",
    what: "test that every rule has an id of the checklist, a severity and a remedy, and only refers to controls that exist",
    command: "npm test -- test/policy/references",
    longestDays: 1,
  },
  {
    id: "CMP-02",
    kind: "run",
    what: "test that every expected result of kube-bench has a reason and a control in its benchmark (docs/reference/checklist.md#kube-bench)",
    command: "npm test -- test/policy/kube-bench",
    longestDays: 1,
  },
  {
    id: "CMP-05",
    kind: "document",
    what: "record that the state's bucket is versioned and encrypted with its own key, and of where the gate's logs are kept",
    longestDays: 180,
  },
  {
    id: "CMP-07",
    kind: "document",
    what: "list of the users who may sign in or decrypt, each with their hardware key",
    longestDays: 90,
  },
  {
    id: "CMP-09",
    kind: "run",
    what: "gate, which fails if a mandatory rule could not decide, and names rules that crashed",
    command: "npm run gate -- staging",
    longestDays: 1,
  },
];
