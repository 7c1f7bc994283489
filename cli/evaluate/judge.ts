/**
 * Evaluates a recorded or exported stack with the policies of the pack, without Pulumi's engine, providers or the
 * network.
 */
import { visible } from "../../config/read/visible-text";
import { listAssumptions } from "../../policy/assumptions";
import { RULES } from "../../policy/catalogue";
import { updateDigests, warnOfEarlierDigests } from "../../policy/kubernetes/earlier-digests";
import { isDeferred, isLowered, type Level, type Levels, levelOf, OWN_LEVELS } from "../../policy/levels";
import { changesOf } from "../../policy/remediation";
import { type Change, guarded, type Judgement, type Rule } from "../../policy/rule";
import { readPin } from "../../policy/stack/environment";
import { viewStack } from "../../policy/stack/existing-vpc";
import type { ResourceView, StackView } from "../../policy/stack/stack";
import { isObject, type Properties, type Value } from "../../policy/stack/value";
import { findStackFileAdvice } from "../../policy/stack-file-advice";
import { NO_SUPPRESSIONS, type Suppressions, suppressionOf, suppressionRule } from "../../policy/suppressions";
import type { PricedResource } from "../lib/cost/cost";
import { findNotEvaluated } from "./not-evaluated";
import { inputsView, outputsView, type StateResource } from "./state-view";
import { type Finding, isAdvice, type RuleResult, type Verdict } from "./verdict";
import { collectWarnings } from "./warnings";

/** The part of a state (`pulumi stack export` or state.json) that policies read. */
export interface State {
  readonly reads?: readonly string[] | undefined;
  readonly deployment: { readonly resources: readonly StateResource[] };
}

/**
 * Evaluates the policies on a state, and returns their results and findings.
 *
 * @param suppressions The suppressions to apply. The problems of their file are reported as findings too.
 * @param levels The enforcement level of each policy in the environment.
 */
export function judge(
  state: State,
  rules: readonly Rule[] = RULES,
  suppressions: Suppressions = NO_SUPPRESSIONS,
  levels: Levels = OWN_LEVELS,
): Verdict {
  const correcting = rules.filter((rule) => levelOf(levels, rule) === "remediate");
  const stateViews = correcting.length === 0 ? viewsOf(state) : correctedViews(state, correcting, suppressions);
  const { stack } = stateViews;
  const current = updateDigests(suppressions, stack);
  const assumptions = listAssumptions(stack);
  const pin = readPin(stack);
  const context: EvaluationContext = { ...stateViews, suppressions: current, assumptions, levels, pin };
  const judged = rules.map((rule) => evaluateOnePolicy(rule, context));
  const found = judged.flatMap(({ findings }) => findings);
  if (suppressions !== NO_SUPPRESSIONS) judged.push(evaluateOnePolicy(suppressionRule(suppressions), context));
  return verdictOf(
    pin,
    judged,
    findNotEvaluated(stack, state.deployment.resources as readonly PricedResource[], state.reads),
    assumptions,
    [...collectWarnings(stack, current, found), ...warnOfEarlierDigests(suppressions, stack).map(visible)],
  );
}

/** Everything that the evaluation of one policy needs, apart from the policy. */
interface EvaluationContext extends Views {
  readonly suppressions: Suppressions;
  readonly assumptions: Verdict["assumptions"];
  readonly levels: Levels;
  readonly pin: Verdict["requirements"];
}

/** Evaluates one policy, and applies its enforcement level, the suppressions and the requirements pin. */
function evaluateOnePolicy(rule: Rule, context: EvaluationContext): Judged {
  const { corrected, inputs, stack, suppressions, assumptions, levels, pin } = context;
  const level = levelOf(levels, rule);
  const judgements = level === "disabled" ? [] : judgementsOf(rule, inputs, stack);
  const findings = findingsOf(rule, level, judgements, suppressions, stack);
  const remedied =
    level === "remediate" ? corrected.filter(isCorrectedBy(rule)).map(({ resource }) => resource.urn) : [];
  const isAssumed = assumptions.some(({ policies }) => policies.includes(rule.name));
  const result = resultOf(rule, level, judgements, findings, isAssumed);
  const evaluated: Judged = {
    needsNoSubject: rule.needsNoSubject === true,
    findings,
    result: remedied.length === 0 ? result : { ...result, remedied },
  };
  return isDeferred(rule, pin, levels) ? defer(evaluated, rule) : evaluated;
}

/** The views of a state that policies evaluate: `inputs` for resource policies, and `stack` for stack policies. */
interface Views {
  readonly corrected: readonly Corrected[];
  readonly inputs: readonly ResourceView[];
  readonly stack: StackView;
}

const views = new WeakMap<State, Views>();

function viewsOf(state: State): Views {
  const known = views.get(state) ?? correctedViews(state, [], NO_SUPPRESSIONS);
  views.set(state, known);
  return known;
}

/**
 * Returns the stack view of a state. It is built only once, because policies cache results for each view and share
 * them.
 */
export function stackOf(state: State): StackView {
  return viewsOf(state).stack;
}

/** Builds the views of a state, with the changes of the remediating policies applied. */
function correctedViews(
  { deployment: { resources } }: State,
  correcting: readonly Rule[],
  suppressions: Suppressions,
): Views {
  const corrected = resources.map((resource) => remediated(inputsView(resource), correcting, suppressions));
  const stack = viewStack(
    resources.map((resource, index) => {
      const view = outputsView(resource);
      const changes = (corrected[index]?.remedies ?? []).flatMap((remedy) => remedy.changes);
      return changes.length === 0 ? view : { ...view, props: withChanges(view.props, changes) };
    }),
  );
  return { corrected, inputs: corrected.map(({ resource }) => resource), stack };
}

interface Corrected {
  readonly resource: ResourceView;
  readonly remedies: readonly { readonly policy: string; readonly changes: readonly Change[] }[];
}

const isCorrectedBy =
  ({ name }: Rule) =>
  ({ remedies }: Corrected) =>
    remedies.some(({ policy }) => policy === name);

/**
 * Remediates a resource as the engine does before it evaluates: each policy receives the output of the previous policy.
 */
function remediated(resource: ResourceView, rules: readonly Rule[], suppressions: Suppressions): Corrected {
  let corrected: Corrected = { resource, remedies: [] };
  for (const rule of rules) {
    const changes = changesOf(rule, corrected.resource, suppressions);
    if (changes.length === 0) continue;
    corrected = {
      resource: { ...corrected.resource, props: withChanges(corrected.resource.props, changes) },
      remedies: [...corrected.remedies, { policy: rule.name, changes }],
    };
  }
  return corrected;
}

interface Judged {
  readonly needsNoSubject: boolean;
  readonly findings: readonly Finding[];
  readonly result: RuleResult;
}

/** Makes the result and the mandatory findings of a policy advisory, because the policy is newer than the pin. */
function defer({ needsNoSubject, findings, result }: Judged, { since }: Rule): Judged {
  const mark = { level: "advisory", deferred: since } as const;
  return {
    needsNoSubject,
    findings: findings.map((finding) => (finding.level === "mandatory" ? { ...finding, ...mark } : finding)),
    result: { ...result, ...mark },
  };
}

/** Combines the results of all policies into the evaluation of the stack. */
function verdictOf(
  requirements: Verdict["requirements"],
  judged: readonly Judged[],
  notEvaluated: Verdict["notEvaluated"],
  assumptions: Verdict["assumptions"],
  warnings: Verdict["warnings"],
): Verdict {
  const results = judged.map(({ result }) => result);
  const holding = results.filter(({ lowered, deferred }) => lowered !== true && deferred === undefined);
  const advice = holding.filter(isAdvice);
  const count = (outcome: RuleResult["outcome"]) =>
    holding.filter((result) => result.outcome === outcome && !advice.includes(result)).length;
  const hasCheckedResources = judged.some(
    ({ needsNoSubject, result }) => !needsNoSubject && holding.includes(result) && result.checked > 0,
  );
  const hasMandatoryFailure = results.some(
    ({ level, outcome }) => level === "mandatory" && (outcome === "fail" || outcome === "inconclusive"),
  );
  return {
    passed: hasCheckedResources && !hasMandatoryFailure,
    requirements,
    counts: {
      rules: results.length,
      pass: count("pass"),
      fail: count("fail"),
      inconclusive: count("inconclusive"),
      advice: advice.length,
      assumed: count("assumed"),
      suppressed: count("suppressed"),
      "not-applicable": count("not-applicable"),
      disabled: count("disabled"),
      lowered: results.filter(({ lowered }) => lowered === true).length,
      deferred: results.filter(({ deferred }) => deferred !== undefined).length,
    },
    rules: results,
    findings: judged.flatMap(({ findings }) => findings),
    notEvaluated,
    assumptions,
    warnings,
  };
}

function judgementsOf(rule: Rule, inputs: readonly ResourceView[], stack: StackView): readonly Judgement[] {
  if (rule.scope === "stack") return guarded(stack.resources[0]?.urn ?? "", () => rule.judge(stack));
  return inputs
    .filter(({ type }) => rule.types === undefined || rule.types.includes(type))
    .flatMap((resource) => guarded(resource.urn, () => rule.judge(resource)));
}

const WORSE = { pass: 0, suppressed: 1, inconclusive: 2, fail: 3 } as const;

/** Summarizes one policy: its overall outcome, and how many resources had each outcome. */
function resultOf(
  rule: Rule,
  level: Level,
  judgements: readonly Judgement[],
  findings: readonly Finding[],
  isAssumed: boolean,
): RuleResult {
  // A resource's outcome is that of its worst finding. A suppressed finding ranks below an undecided or failed one.
  const byUrn = new Map<string, keyof typeof WORSE>(judgements.map(({ urn }) => [urn, "pass"]));
  for (const { urn, outcome, suppression } of findings) {
    const told = suppression === undefined ? outcome : "suppressed";
    if (WORSE[told] > WORSE[byUrn.get(urn) ?? "pass"]) byUrn.set(urn, told);
  }
  const outcomes = [...byUrn.values()];
  const count = (outcome: keyof typeof WORSE) => outcomes.filter((candidate) => candidate === outcome).length;
  const worst = outcomes.toSorted((a, b) => WORSE[b] - WORSE[a])[0];
  const found = isAssumed && (worst ?? "pass") === "pass" ? "assumed" : (worst ?? "not-applicable");
  return {
    id: rule.id,
    policy: rule.name,
    statement: rule.statement,
    level: stopping(level),
    outcome: level === "disabled" ? level : found,
    ...(level === "advisory" && isLowered(rule, level) ? { lowered: true } : {}),
    checked: outcomes.length,
    passed: isAssumed ? 0 : count("pass"),
    failed: count("fail"),
    inconclusive: count("inconclusive"),
    suppressed: count("suppressed"),
  };
}

/**
 * Returns whether a failure at this enforcement level stops a deployment ("mandatory") or not ("advisory"). At the
 * level `remediate`, a resource that can't be corrected stops it too.
 */
function stopping(level: Level): RuleResult["level"] {
  return level === "mandatory" || level === "remediate" ? "mandatory" : "advisory";
}

/**
 * Converts the failed and undecided results of a policy to findings, each with its advice and its suppression, if any.
 */
function findingsOf(
  { id, name: policy, severity, remediation: general }: Rule,
  level: Level,
  judgements: readonly Judgement[],
  suppressions: Suppressions,
  stack: StackView,
): readonly Finding[] {
  return judgements.flatMap(({ urn, outcome, message, digest }) => {
    if (outcome === "pass") return [];
    const accepted = suppressionOf(suppressions, { id, policy, urn, digest, severity }, stack);
    const remediation = findStackFileAdvice(policy, urn) ?? general;
    const finding = {
      id,
      policy,
      severity,
      level: stopping(level),
      outcome,
      urn,
      message,
      remediation,
      ...(digest && { digest }),
    };
    if (accepted === undefined) return [finding];
    const { reason, owner, expires } = accepted;
    return [{ ...finding, suppression: { reason, owner, ...(expires && { expires }) } }];
  });
}

/** Returns a copy of a resource's properties with the changes applied. */
function withChanges(props: Properties, changes: readonly Change[]): Properties {
  return changes.reduce((corrected, { path, value }) => asObject(changed(corrected, path, value)), props);
}

function changed(here: Value | undefined, [key, ...rest]: readonly (string | number)[], value: Change["value"]): Value {
  if (key === undefined) return value;
  if (Array.isArray(here)) {
    return (here as readonly Value[]).map((item, index) => (index === key ? changed(item, rest, value) : item));
  }
  const object = asObject(here);
  return Object.fromEntries<Value>([...Object.entries(object), [String(key), changed(object[key], rest, value)]]);
}

function asObject(value: Value | undefined): Properties {
  return isObject(value) ? value : {};
}
