import type { EditableState } from "../../support/policy/recorded-states";

export interface Mutation {
  /** Name of the rule that the change is meant for. */
  readonly rule: string;
  readonly change: string;
  /** The change hides what decides: every finding is undecided, and stops a deployment no less. */
  readonly undecided?: true;
  /** Changes the draft and tells every finding: "<rule> <resource>: <message>". */
  apply(draft: EditableState): readonly string[];
}
