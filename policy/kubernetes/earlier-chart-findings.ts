/**
 * Maps findings about Helm charts to those that release 0.1.0 (commit 27369fb) reported for charts that it could not
 * evaluate, so that suppressions written for that release still apply.
 */
import type { RuleFacts } from "../rule";
import { oncePerStack, type StackView } from "../stack/stack";
import { HELM_CHART, HELM_RELEASE } from "./helm-render";
import { visibleObjects } from "./kubernetes-judgement";
import { kubernetesObjects } from "./kubernetes-objects";

/** Identifies a finding by its checklist item, its policy's name and its resource's URN. */
export interface PolicyFinding {
  readonly id: RuleFacts["id"];
  readonly policy: string;
  readonly urn: string;
}

/**
 * Returns the URNs of the objects that Helm renders for the stack's Releases. Registered resources are left out,
 * because a resource whose parent is a Release has a URN of the same form.
 */
const listRenderedUrns = oncePerStack((stack): ReadonlySet<string> => {
  const releases = new Set(stack.ofType(HELM_RELEASE).map(({ urn }) => urn));
  const registered = new Set(stack.resources.map(({ urn }) => urn));
  return new Set(
    kubernetesObjects(stack)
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
export function findEarlierFinding(stack: StackView, { policy, urn }: PolicyFinding): PolicyFinding | undefined {
  const { id, name } = visibleObjects;
  const isUnchecked = (type: string): boolean => policy === name && stack.ofType(type).some((one) => one.urn === urn);
  if (isUnchecked(HELM_CHART)) return { id, policy: name, urn };
  const [root] = stack.ofType("pulumi:pulumi:Stack");
  const isInRelease = isUnchecked(HELM_RELEASE) || listRenderedUrns(stack).has(urn);
  return root !== undefined && isInRelease ? { id, policy: name, urn: root.urn } : undefined;
}
