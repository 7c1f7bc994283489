/** What a rule is: one checklist item, judged on resources, with three outcomes for each resource that it looks at. */
import type { RequirementsVersion } from "./requirements";
import type { Path, ResourceView, StackView } from "./stack/stack";
import { at, isHidden, type Known, UNKNOWN, type Value } from "./stack/value";

/** `inconclusive`: a value that decides is not known, or the rule itself failed. On a mandatory rule it counts as a failure. */
export type Outcome = "pass" | "fail" | "inconclusive";

/** What a rule says of one resource. Messages never hold a property's value: the policy SDK hands secrets over in plain text. */
export interface Judgement {
  readonly urn: string;
  readonly outcome: Outcome;
  /** Lower case, without a full stop: what is wrong and what is allowed. Empty for a pass. */
  readonly message: string;
  /** Identifies what could not be checked. Only a suppression with the same digest accepts the finding. */
  readonly digest?: string | undefined;
}

export interface Change {
  /** Keys and indexes from the properties down. Missing objects on the way are created. */
  readonly path: readonly [string, ...(string | number)[]];
  /** Never one of the resource's own values, which could be a secret. */
  readonly value: string | number | boolean;
}

export interface RuleFacts {
  /** Item of the pre-production checklist, e.g. "INF-03". */
  readonly id: `${"INF" | "CRT" | "ACC" | "K8S" | "MON" | "BCK" | "CMP"}-${number}`;
  /** Name of the CrossGuard policy: "<noun>-must-…"; unique, and never changed once published. */
  readonly name: string;
  /** The release that added the policy. Under an older pin it only warns. */
  readonly since: RequirementsVersion;
  readonly statement: string;
  readonly severity: "low" | "medium" | "high" | "critical";
  readonly level: "mandatory" | "advisory";
  /** Controls of other catalogues that ask for the same: AWS Foundational Security Best Practices (FSBP) by id, CIS by title. */
  readonly references: readonly string[];
  readonly remediation: string;
  /** Applies to every stack: that it passes does not show that anything of the stack was judged. */
  readonly needsNoSubject?: true;
  /**
   * What would make a resource pass: only what has one right value, loses nothing and replaces no resource. Used only at the level `remediate`, on
   * resources that do not pass by themselves.
   */
  readonly remediate?: (resource: ResourceView) => readonly Change[];
}

/** Looks at one resource's inputs, so that `pulumi up` stops before the resource is made. */
export interface ResourceRule extends RuleFacts {
  readonly scope: "resource";
  /** Types that the rule looks at; undefined: every type. */
  readonly types?: readonly string[];
  judge(resource: ResourceView): readonly Judgement[];
}

export interface StackRule extends RuleFacts {
  readonly scope: "stack";
  judge(stack: StackView): readonly Judgement[];
}

export type Rule = ResourceRule | StackRule;

/** Most rules are mandatory, and most have no counterpart in another catalogue. */
export type GivenFacts = Omit<RuleFacts, "level" | "references"> & Partial<Pick<RuleFacts, "level" | "references">>;

export function stackRule(rule: GivenFacts & Pick<StackRule, "judge">): StackRule {
  const judge = (stack: StackView) => rule.judge(stack).map((judgement) => attachToStack(stack, judgement));
  return { level: "mandatory", references: [], ...rule, judge, scope: "stack" };
}

/** The engine takes findings only for resources of the stack, which the parts of an existing VPC are not. */
function attachToStack(stack: StackView, judgement: Judgement): Judgement {
  const part = stack.existing.find(({ urn }) => urn === judgement.urn);
  if (part?.parent === undefined) return judgement;
  return { ...judgement, urn: part.parent, message: judgement.message && `${part.name} ${judgement.message}` };
}

interface Given<Rest extends readonly unknown[]> extends GivenFacts {
  readonly types: readonly string[];
  /** Of one resource of these types; nothing where the rule does not apply to it. */
  readonly check: (resource: ResourceView, ...rest: Rest) => readonly Check[] | undefined;
}

export function resourceRule({ types, check, ...facts }: Omit<Given<[]>, "types"> & Partial<Given<[]>>): ResourceRule {
  const judge = (resource: ResourceView) => judgedIf(resource, check(resource));
  return { level: "mandatory", references: [], ...facts, scope: "resource", ...(types && { types }), judge };
}

/** The same for a rule that has to see the other resources, or what a resource was given by AWS. */
export function eachRule({ types, check, ...facts }: Given<[stack: StackView]>): StackRule {
  const judge = (stack: StackView) =>
    stack.ofType(...types).flatMap((one) => (one.isExisting ? [] : judgedIf(one, check(one, stack))));
  return stackRule({ ...facts, judge });
}

export function judgedIf(on: ResourceView | undefined, checks: readonly Check[] | undefined): readonly Judgement[] {
  return on === undefined || checks === undefined ? [] : judged(on.urn, checks);
}

export function judgeEach(resources: readonly ResourceView[], check: Given<[]>["check"]): readonly Judgement[] {
  return resources.flatMap((one) => judgedIf(one, check(one)));
}

export type Check = Omit<Judgement, "urn">;

/** One resource's judgements from several checks: everything that is wrong or undecided, or one pass. */
export function judged(urn: string, checks: readonly Check[]): readonly Judgement[] {
  const messages = new Set<string>();
  const findings = checks.filter(({ outcome, message }) => {
    if (outcome === "pass" || messages.has(message)) return false;
    messages.add(message);
    return true;
  });
  if (findings.length === 0) return [{ urn, outcome: "pass", message: "" }];
  return findings.map(({ outcome, message, digest }) => ({ urn, outcome, message, ...(digest && { digest }) }));
}

/** Of several things of which one good one is enough, the checks of the best. */
export function best(candidates: readonly (readonly Check[])[]): readonly Check[] {
  const worst = (checks: readonly Check[]) =>
    checks.some(({ outcome }) => outcome === "fail") ? 2 : checks.some(({ outcome }) => outcome !== "pass") ? 1 : 0;
  return [...candidates].sort((a, b) => worst(a) - worst(b))[0] ?? [];
}

export const PASS: Check = { outcome: "pass", message: "" };

export function fail(message: string): Check {
  return { outcome: "fail", message };
}

export function inconclusive(message: string): Check {
  return { outcome: "inconclusive", message };
}

/** `wrong` says what must be true. */
export function must(answer: Known<boolean>, wrong: string): Check {
  if (answer === UNKNOWN) return inconclusive(`${wrong}; whether it is so is not known`);
  return answer ? PASS : fail(wrong);
}

/** Checks one property; `wanted` completes "<property> must …". */
export function property(
  { props }: Pick<ResourceView, "props">,
  path: Path | string,
  holds: (value: Value | undefined) => boolean,
  wanted: string,
): Check {
  const keys = typeof path === "string" ? [path] : path;
  const value = at(props, ...keys);
  if (isHidden(value)) return inconclusive(`${keys.join(".")} is not known`);
  return holds(value) ? PASS : fail(`${keys.join(".")} must ${wanted}`);
}

/** A switch, which some properties write as a string. */
export const isTrue = (value: Value | undefined): boolean => value === true || value === "true";
export const isNotTrue = (value: Value | undefined): boolean => !isTrue(value);

/** Runs a rule; an error inside it makes that rule inconclusive and hides no other rule. */
export function guarded(urn: string, judge: () => readonly Judgement[]): readonly Judgement[] {
  try {
    return judge();
  } catch (error) {
    const kind = error instanceof Error ? error.constructor.name : typeof error;
    return [{ urn, outcome: "inconclusive", message: `the rule itself failed (${kind}): please report it` }];
  }
}
