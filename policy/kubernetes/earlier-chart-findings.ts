/** Where 27369fb reported the charts that it could not evaluate. Suppressions written for it name those findings. */
import type { RuleFacts } from "../rule";
import { oncePerStack, type StackView } from "../stack/stack";
import { HELM_CHART, HELM_RELEASE } from "./helm-render";
import { visibleObjects } from "./kubernetes-judgement";
import { kubernetesObjects } from "./kubernetes-objects";

export interface PolicyFinding {
  readonly id: RuleFacts["id"];
  readonly policy: string;
  readonly urn: string;
}

/** URNs of the objects that Helm renders for a Release. A resource whose parent is a Release has a URN of the same form. */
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
 * The finding, without a digest, that took the place of this one. One on the stack stood for all Releases and what they
 * install. One on a Chart stood only for the missing preview: the engine evaluated its objects.
 */
export function findEarlierFinding(stack: StackView, { policy, urn }: PolicyFinding): PolicyFinding | undefined {
  const { id, name } = visibleObjects;
  const isUnchecked = (type: string): boolean => policy === name && stack.ofType(type).some((one) => one.urn === urn);
  if (isUnchecked(HELM_CHART)) return { id, policy: name, urn };
  const [root] = stack.ofType("pulumi:pulumi:Stack");
  const isInRelease = isUnchecked(HELM_RELEASE) || listRenderedUrns(stack).has(urn);
  return root !== undefined && isInRelease ? { id, policy: name, urn: root.urn } : undefined;
}
