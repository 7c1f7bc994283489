/** Converts Palisade's policy definitions to the CrossGuard policies that `--policy-pack policy` runs in the engine. */
import type {
  Policies,
  ReportViolation,
  ResourceRemediation,
  ResourceValidationArgs,
  StackValidationArgs,
} from "@pulumi/policy";
import { describeAssumptions, listAssumptions } from "./assumptions";
import { describeUncoveredTypes, findUncoveredTypes } from "./coverage";
import { updateDigests, warnOfEarlierDigests } from "./kubernetes/earlier-digests";
import { isDeferred, type Levels, OWN_LEVELS } from "./levels";
import { changesOf, writeChanges } from "./remediation";
import type { RequirementsVersion } from "./requirements";
import { guarded, type Judgement, type Rule, type RuleFacts } from "./rule";
import { spellCommand } from "./spelling";
import { readPin } from "./stack/environment";
import { viewStack } from "./stack/existing-vpc";
import { commonType, oncePerStack, type ResourceView, type StackView } from "./stack/stack";
import { mergeStated } from "./stack/stated-values";
import { properties, withoutComputed } from "./stack/value";
import { findStackFileAdvice } from "./stack-file-advice";
import { NO_SUPPRESSIONS, type Suppressions, suppressionOf, suppressionRule } from "./suppressions";

/**
 * The inputs of each resource, by URN. The engine gives stack policies only outputs, but first sends each resource's
 * inputs to the resource policies of the same process. Some resource policies are critical, so they cannot all be
 * disabled, and the inputs always arrive.
 */
type SeenInputs = Map<string, ResourceValidationArgs["props"]>;

const NO_COSTS = `No costs: ${spellCommand("preview")} estimates them`;

/**
 * Converts policy definitions to CrossGuard policies.
 *
 * @param suppressions A suppressed finding is not reported as a violation. One more policy validates the suppressions
 * file.
 * @param notify Receives warnings, what was not evaluated, and the findings of policies that are newer than the pin.
 * These aren't reported as violations, because a level such as `"all": "mandatory"` would turn them into failures.
 * @param loadLevels Returns the enforcement levels of an environment. It may throw.
 */
export function policiesOf(
  rules: readonly Rule[],
  suppressions: Suppressions = NO_SUPPRESSIONS,
  notify: (notice: string) => void = () => {},
  loadLevels: (environment: string, pin: RequirementsVersion) => Levels = () => OWN_LEVELS,
): Policies {
  const all = suppressions === NO_SUPPRESSIONS ? rules : [...rules, suppressionRule(suppressions)];
  const inputs: SeenInputs = new Map();
  let current = suppressions;
  const stackFor = viewsByRequest(inputs, (stack) => {
    const types = describeUncoveredTypes(findUncoveredTypes(stack));
    if (types.length > 0) notify(`Not evaluated by Palisade: ${[...types, NO_COSTS].join(". ")}.`);
    const assumed = describeAssumptions(listAssumptions(stack));
    if (assumed.length > 0) notify(`Assumed by Palisade, not checked: ${assumed.join(". ")}.`);
    for (const warning of warnOfEarlierDigests(suppressions, stack)) notify(`warning: ${warning}`);
    current = updateDigests(suppressions, stack);
  });
  const levelsFor = oncePerStack((stack) => loadLevels(stack.resources[0]?.urn.split(":")[2] ?? "", readPin(stack)));
  const defers = (rule: Rule, stack: StackView): boolean => isDeferred(rule, readPin(stack), levelsFor(stack));
  return all.map((rule) => {
    const metadata = {
      name: rule.name,
      description: `${rule.id}: ${rule.statement}.`,
      enforcementLevel: rule.level,
      severity: rule.severity,
      remediationSteps: rule.remediation,
      tags: [rule.id, ...rule.references],
      ...(rule.remediate === undefined ? {} : { remediateResource: remediation(rule, suppressions) }),
    };
    if (rule.scope === "stack") {
      return {
        ...metadata,
        validateStack: ({ resources }: StackValidationArgs, reportViolation: ReportViolation) => {
          let stack: StackView | undefined;
          const judgements = guarded(resources[0]?.urn ?? "", () => {
            stack = stackFor(rule, resources);
            return rule.judge(stack);
          });
          const send = stack !== undefined && defers(rule, stack) ? warnOf(rule, notify) : reportViolation;
          report(rule, judgements, current, send, stack);
        },
      };
    }
    const { types } = rule;
    return {
      ...metadata,
      validateResource: (args: ResourceValidationArgs, reportViolation: ReportViolation) => {
        inputs.set(args.urn, args.props);
        if (types !== undefined && !types.includes(commonType(args.type)))
          args.notApplicable(`looks at ${types.join(", ")} only`);
        report(
          rule,
          guarded(args.urn, () => rule.judge(viewOf(args, {}))),
          suppressions,
          reportViolation,
        );
      },
    };
  });
}

/** Returns a reporter that prints a policy's violations as warnings, for a policy that is newer than the pin. */
function warnOf({ id, name, since }: Rule, notify: (notice: string) => void): ReportViolation {
  return (message, urn = "") =>
    notify(
      `warning: ${id} ${name} (enforced from requirements.version ${since}): ${urn.split("::").at(-1)}: ${message}`,
    );
}

/**
 * Creates the CrossGuard remediation of a policy. The engine replaces all properties of the resource with those that
 * the remediation returns, and changes nothing if it returns undefined.
 */
function remediation(rule: Rule, suppressions: Suppressions): ResourceRemediation {
  return (args) => {
    const changes = changesOf(rule, viewOf(args, {}), suppressions);
    if (changes.length === 0) return undefined;
    writeChanges(args.props, changes);
    return args.props;
  };
}

/**
 * Returns a function that builds one stack view for each request of the engine, and shares it among all policies. The
 * SDK deserializes every resource again for each policy, and doesn't identify the request. It calls each policy once,
 * in sequence, so a second call from the same policy marks the start of the next request.
 */
function viewsByRequest(
  inputs: SeenInputs,
  onView: (stack: StackView) => void,
): (rule: Rule, resources: StackValidationArgs["resources"]) => StackView {
  const asked = new Set<Rule>();
  let view: StackView | undefined;
  return (rule, resources) => {
    if (view === undefined || asked.has(rule)) {
      asked.clear();
      view = viewStack(resources.map((resource) => outputsOf(resource, inputs.get(resource.urn))));
      onView(view);
    }
    asked.add(rule);
    return view;
  };
}

/**
 * Reports each failed or undecided result that isn't suppressed as a violation. An undecided result must be a violation
 * too, because the SDK by itself would only print a remark and let the resource pass.
 */
function report(
  { id, name: policy, severity }: RuleFacts,
  judgements: readonly Judgement[],
  suppressions: Suppressions,
  reportViolation: ReportViolation,
  stack?: StackView,
): void {
  for (const { urn, outcome, message, digest } of judgements) {
    const finding = { id, policy, urn, digest, severity, message: outcome === "fail" ? message : undefined };
    if (suppressionOf(suppressions, finding, stack) !== undefined) continue;
    // CrossGuard has one remediation text for all resources of a policy, so the advice for this resource goes into the
    // message.
    const advice = findStackFileAdvice(policy, urn);
    const text = advice === undefined ? message : `${message}\n${advice}`;
    if (outcome === "fail") reportViolation(text, urn);
    if (outcome === "inconclusive") reportViolation(`could not be decided: ${text}`, urn);
  }
}

function viewOf(
  resource: ResourceValidationArgs | StackValidationArgs["resources"][number],
  propertyDependencies: ResourceView["propertyDependencies"],
): ResourceView {
  return {
    urn: resource.urn,
    type: commonType(resource.type),
    name: resource.name,
    props: properties(resource.props),
    protect: resource.opts.protect,
    ignoreChanges: resource.opts.ignoreChanges,
    propertyDependencies,
  };
}

/**
 * Builds the view of a resource for stack policies, from its outputs and inputs. `inputs` is undefined for a resource
 * that the program has dropped but `--target` keeps. A resource that is only read never gets here (see `news` and
 * `reads` in the engine's step_executor.go).
 */
function outputsOf(resource: StackValidationArgs["resources"][number], inputs: object | undefined): ResourceView {
  const dependencies = Object.fromEntries(
    Object.entries(resource.propertyDependencies).map(([property, targets]) => [
      property,
      targets.map(({ urn }) => urn),
    ]),
  );
  const view = viewOf(resource, dependencies);
  return {
    ...view,
    isComponent: resource.provider === undefined,
    parent: resource.parent?.urn,
    provider: resource.provider?.urn,
    props:
      inputs === undefined
        ? withoutComputed(view.props, (property) => Object.hasOwn(dependencies, property))
        : mergeStated(view.type, properties(inputs), view.props),
  };
}
