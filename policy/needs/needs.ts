/** Compares what the teams' objects need with what the cluster provides, for the policy pack and `check-manifests`. */
import type { KubernetesObject } from "../kubernetes/kubernetes-objects";
import type { ClusterFacts } from "./facts";
import { createNeedsContext, type NeedFinder, type UnmetNeed } from "./need";
import { REFERENCE_FINDERS } from "./references/finders";
import { findBlockedTraffic } from "./traffic";

const FINDERS: readonly NeedFinder[] = [findBlockedTraffic, ...REFERENCE_FINDERS];

/**
 * Returns the needs of `subjects` that nothing meets.
 *
 * @param known The other objects that the cluster has. It may include `subjects`.
 */
export function findUnmetNeeds(
  subjects: readonly KubernetesObject[],
  known: readonly KubernetesObject[],
  facts: ClusterFacts,
): readonly UnmetNeed[] {
  const context = createNeedsContext(subjects, known, facts);
  return FINDERS.flatMap((find) => find(context));
}
