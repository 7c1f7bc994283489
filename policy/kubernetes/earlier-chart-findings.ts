/**
 * Keeps suppressions working that were written for release 0.1.0 (commit 27369fb), which reported a general finding for
 * Helm charts that it could not evaluate. Today's findings about those charts are mapped to that old finding.
 */
import type { PolicyMetadata } from "../definition";
import { memoizePerStack, type StackView } from "../stack/stack";
import { HELM_CHART_TYPE, HELM_RELEASE_TYPE } from "./helm-render";
import { collectKubernetesObjects } from "./kubernetes-objects";
import { kubernetesObjectsEvaluablePolicy } from "./object-evaluation";

/** Identifies a finding by its checklist item, its policy's name and its resource's URN. */
export interface FindingIdentity {
  readonly id: PolicyMetadata["id"];
  readonly policy: string;
  readonly urn: string;
}

/**
 * Returns the URNs of the objects that Helm renders for the stack's Releases. Registered resources are left out,
 * because a resource whose parent is a Release has a URN of the same form.
 */
const listRenderedUrns = memoizePerStack((stack): ReadonlySet<string> => {
  const releases = new Set(stack.ofType(HELM_RELEASE_TYPE).map(({ urn }) => urn));
  const registered = new Set(stack.resources.map(({ urn }) => urn));
  return new Set(
    collectKubernetesObjects(stack)
      .objects.map(({ resource }) => resource)
      .filter(({ urn, parent = "" }) => releases.has(parent) && !registered.has(urn))
      .map(({ urn }) => urn),
  );
});

/**
 * Returns the finding that release 0.1.0 reported in place of the given one, if there is one, so that an old
 * suppression without a digest still matches. For all Helm Releases and their objects, 0.1.0 reported one finding on
 * the stack resource. For a Chart, it reported only the missing preview, because the Pulumi engine evaluated the
 * Chart's objects.
 */
export function findLegacyChartFinding(
  stack: StackView,
  { policy, urn }: FindingIdentity,
): FindingIdentity | undefined {
  const { id, name } = kubernetesObjectsEvaluablePolicy;
  const isUnchecked = (type: string): boolean =>
    policy === name && stack.ofType(type).some((resource) => resource.urn === urn);
  if (isUnchecked(HELM_CHART_TYPE)) return { id, policy: name, urn };
  const [root] = stack.ofType("pulumi:pulumi:Stack");
  const isInRelease = isUnchecked(HELM_RELEASE_TYPE) || listRenderedUrns(stack).has(urn);
  return root !== undefined && isInRelease ? { id, policy: name, urn: root.urn } : undefined;
}
