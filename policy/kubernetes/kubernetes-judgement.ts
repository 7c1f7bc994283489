/** Helpers for rules about Kubernetes objects. They judge the whole stack, because an object may be in a manifest or a list. */
import { type Check, fail, type GivenFacts, type Judgement, judged, PASS, type StackRule, stackRule } from "../rule";
import { spellDocs } from "../spelling";
import { ENVIRONMENT } from "../stack/environment";
import { push, type StackView } from "../stack/stack";
import { isKind, type KubernetesObject, kubernetesObjects, type Pod, podOf } from "./kubernetes-objects";

/** One judgement for each resource that has such objects; `check` gives nothing for an object that the rule does not look at. */
export function judgeFound(
  stack: StackView,
  check: (object: KubernetesObject) => readonly Check[],
): readonly Judgement[] {
  const byUrn = new Map<string, Check[]>();
  for (const object of kubernetesObjects(stack).objects) {
    for (const one of check(object)) push(byUrn, object.resource.urn, one);
  }
  return [...byUrn].flatMap(([urn, checks]) => judged(urn, checks));
}

/** As `judgeFound`, and open for a cluster of Palisade that has no add-ons yet. */
export function judgeObjects(
  stack: StackView,
  check: (object: KubernetesObject) => readonly Check[],
): readonly Judgement[] {
  return [...judgeFound(stack, check), ...missingAddOns(stack)];
}

export function judgePods(stack: StackView, check: (pod: Pod) => readonly Check[]): readonly Judgement[] {
  return judgeObjects(stack, (object) => {
    const pod = podOf(object);
    return pod === undefined ? [] : [PASS, ...check(pod)];
  });
}

type RuleAbout<Thing> = GivenFacts & { readonly check: (thing: Thing) => readonly Check[] };

export function objectRule({ check, ...facts }: RuleAbout<KubernetesObject>): StackRule {
  return stackRule({ ...facts, judge: (stack) => judgeObjects(stack, check) });
}

export function podRule({ check, ...facts }: RuleAbout<Pod>): StackRule {
  return stackRule({ ...facts, judge: (stack) => judgePods(stack, check) });
}

/**
 * Workloads of a cluster may be in another stack, and then nothing is missing here. A cluster of Palisade begins with its add-ons: while its stack has no object of
 * any kind, they are missing, and no rule about objects can pass.
 */
export function missingAddOns(stack: StackView): readonly Judgement[] {
  if (kubernetesObjects(stack).sources.length > 0) return [];
  return stack
    .ofType(ENVIRONMENT)
    .flatMap(({ urn }) =>
      judged(urn, [fail("the stack has no Kubernetes objects: the cluster's add-ons are missing")]),
    );
}

/** Reports what cannot be judged, so that the other rules need not repeat it. */
export const visibleObjects = stackRule({
  id: "K8S-10",
  name: "kubernetes-objects-must-be-in-the-stack",
  since: "0.2.0",
  statement: "Everything that the stack installs in the cluster is in the stack, where policies can check it",
  severity: "high",
  remediation: `Keep a Helm chart in the project, where Helm can render it, and give a ConfigGroup its objects as yaml or objs. Or review the chart yourself, and suppress the finding with its digest, which a remote chart has only with an exact version (${spellDocs("docs/guides/add-ons.md#your-own-charts")}).`,
  judge: (stack) => [
    ...kubernetesObjects(stack).sources.flatMap(({ resource, unseen }) => judged(resource.urn, [PASS, ...unseen])),
    ...missingAddOns(stack),
  ],
});

export function listObjects(stack: StackView, ...kinds: readonly string[]): readonly KubernetesObject[] {
  return kubernetesObjects(stack).objects.filter((one) => isKind(one, ...kinds));
}
