/** A change that `bootstrap` has found necessary. Nothing records progress: each run compares with the account. */
export interface Step {
  readonly text: string;
  /** Lines below the text in the plan. */
  readonly details?: readonly string[];
  /** May be repeated. */
  readonly run: () => Promise<unknown>;
}

export function planIf(isNeeded: boolean, text: string, run: Step["run"]): readonly Step[] {
  return isNeeded ? [{ text, run }] : [];
}
