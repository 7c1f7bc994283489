/**
 * Builds the policies that evaluate Kubernetes objects. They are stack policies, because an object may be part of a
 * manifest or a list instead of being a resource.
 */
import { type Check, fail, type GivenFacts, type Judgement, judged, PASS, type StackRule, stackRule } from "../rule";
import { spellDocs } from "../spelling";
import { ENVIRONMENT } from "../stack/environment";
import { push, type StackView } from "../stack/stack";
import { isKind, type KubernetesObject, kubernetesObjects, type Pod, podOf } from "./kubernetes-objects";

/**
 * Runs a check on every Kubernetes object of the stack, and groups the results by resource. `check` returns an empty
 * list for an object that the policy doesn't apply to.
 */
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

/**
 * Runs a check on every Kubernetes object like `evaluateObjects`, and also fails a Palisade cluster that has no add-ons
 * yet.
 */
export function judgeObjects(
  stack: StackView,
  check: (object: KubernetesObject) => readonly Check[],
): readonly Judgement[] {
  return [...judgeFound(stack, check), ...missingAddOns(stack)];
}

/** Runs a check on every Pod and pod template of the stack, and fails a Palisade cluster that has no add-ons yet. */
export function judgePods(stack: StackView, check: (pod: Pod) => readonly Check[]): readonly Judgement[] {
  return judgeObjects(stack, (object) => {
    const pod = podOf(object);
    return pod === undefined ? [] : [PASS, ...check(pod)];
  });
}

type RuleAbout<Thing> = GivenFacts & { readonly check: (thing: Thing) => readonly Check[] };

/** Defines a stack policy that runs its check on every Kubernetes object. */
export function objectRule({ check, ...facts }: RuleAbout<KubernetesObject>): StackRule {
  return stackRule({ ...facts, judge: (stack) => judgeObjects(stack, check) });
}

/** Defines a stack policy that runs its check on every Pod and pod template. */
export function podRule({ check, ...facts }: RuleAbout<Pod>): StackRule {
  return stackRule({ ...facts, judge: (stack) => judgePods(stack, check) });
}

/**
 * Returns a failure for a Palisade environment whose stack has no Kubernetes objects at all. A Palisade cluster always
 * starts with its add-ons, so they must be missing, and no policy about objects can pass. Other stacks get no result,
 * because a cluster's workloads may be in a separate stack.
 */
export function missingAddOns(stack: StackView): readonly Judgement[] {
  if (kubernetesObjects(stack).sources.length > 0) return [];
  return stack
    .ofType(ENVIRONMENT)
    .flatMap(({ urn }) =>
      judged(urn, [fail("the stack has no Kubernetes objects: the cluster's add-ons are missing")]),
    );
}

/**
 * Reports the Kubernetes objects and Helm charts that can't be evaluated, so that the other policies need not repeat
 * it.
 */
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

/** Returns the stack's Kubernetes objects of the given kinds, which are written as "apps/Deployment" or "/Pod". */
export function listObjects(stack: StackView, ...kinds: readonly string[]): readonly KubernetesObject[] {
  return kubernetesObjects(stack).objects.filter((one) => isKind(one, ...kinds));
}
