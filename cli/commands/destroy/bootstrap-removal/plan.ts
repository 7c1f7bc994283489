/** Describes what `destroy --remove-bootstrap` deletes and keeps. */
import type { BootstrapStep } from "../../../setup/step";

/** Progress is not recorded anywhere: each run plans the deletion of what it still finds. */
export interface RemovalPlan {
  readonly steps: readonly BootstrapStep[];
  /** What stays and is billed, each with the reason and the price. */
  readonly billed: readonly string[];
  /** What stays and costs nothing, each with the reason. */
  readonly free: readonly string[];
}

/** Joins plans, and keeps the order of their steps. */
export function joinPlans(...plans: readonly Partial<RemovalPlan>[]): RemovalPlan {
  return {
    steps: plans.flatMap(({ steps = [] }) => steps),
    billed: plans.flatMap(({ billed = [] }) => billed),
    free: plans.flatMap(({ free = [] }) => free),
  };
}
