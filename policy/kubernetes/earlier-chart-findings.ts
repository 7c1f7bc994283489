/**
 * Maps findings about Helm charts to those that release 0.1.0 (commit 27369fb) reported for charts that it could not
 * evaluate, so that suppressions written for that release still apply.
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
 * Returns the finding without a digest that release 0.1.0 reported in place of the given finding, if there is one. A
 * finding on the stack covered all Helm Releases and the objects that they install. A finding on a Chart covered only
 * its missing preview, because the Chart's objects were evaluated in the Pulumi engine.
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
