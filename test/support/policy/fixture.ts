/** Builds small stacks in the form of a state file, and evaluates a single policy on them. */

import type { PolicySummary } from "../../../cli/evaluate/evaluation";
import { evaluatePoliciesOnState, type PulumiStateForPolicies } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import type { PolicyDefinition } from "../../../policy/definition";

/** The engine's mark for a string that is not known before the resource exists. */
export const UNKNOWN_STRING = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

export type FixtureProperties = Readonly<Record<string, unknown>>;

interface ResourceExtras {
  readonly outputs?: FixtureProperties;
  readonly protect?: boolean;
  /** The resources that each property depends on. */
  readonly refersTo?: Readonly<Record<string, readonly UntypedStateResource[]>>;
  /** The resource's ID. Null means that it is unknown, as before the first deployment. */
  readonly id?: string | null;
}

export function toResourceId(name: string): string {
  return `id-of-${name}`;
}

/** Creates a resource of a state. Its outputs repeat its inputs and its ID, as those of AWS resources do. */
export function createResource(
  type: string,
  name: string,
  inputs: FixtureProperties = {},
  extras: ResourceExtras = {},
): UntypedStateResource {
  const id = extras.id === undefined ? toResourceId(name) : extras.id;
  return {
    urn: `urn:pulumi:test::palisade::${type}::${name}`,
    type,
    ...(id === null ? {} : { id }),
    inputs,
    outputs: { ...inputs, id: id ?? UNKNOWN_STRING, ...extras.outputs },
    ...(extras.protect ? { protect: true } : {}),
    propertyDependencies: Object.fromEntries(
      Object.entries(extras.refersTo ?? {}).map(([property, targets]) => [property, targets.map(({ urn }) => urn)]),
    ),
  };
}

export function createState(...resources: readonly UntypedStateResource[]): PulumiStateForPolicies {
  return { deployment: { resources } };
}

/** The outcome and the findings of one policy, in a form that is easy to compare. */
export interface PolicyReport {
  readonly outcome: PolicySummary["outcome"];
  /** The findings, each as "<outcome> <resource name>: <message>". */
  readonly findings: readonly string[];
}

/** Evaluates a policy on a stack of these resources, and returns its outcome and findings. */
export function getPolicyReport(policy: PolicyDefinition, ...resources: readonly UntypedStateResource[]): PolicyReport {
  const evaluation = evaluatePoliciesOnState(createState(...resources), [policy]);
  return {
    outcome: evaluation.rules[0]?.outcome ?? "not-applicable",
    findings: evaluation.findings.map(
      ({ outcome, urn, message }) => `${outcome} ${urn.slice(urn.lastIndexOf("::") + 2)}: ${message}`,
    ),
  };
}

export const PASSED_REPORT: PolicyReport = { outcome: "pass", findings: [] };
export const NOT_APPLICABLE_REPORT: PolicyReport = { outcome: "not-applicable", findings: [] };

export function toFailedReport(...findings: readonly string[]): PolicyReport {
  return { outcome: "fail", findings: findings.map((finding) => `fail ${finding}`) };
}

export function toUndecidedReport(...findings: readonly string[]): PolicyReport {
  return { outcome: "inconclusive", findings: findings.map((finding) => `inconclusive ${finding}`) };
}

/** Creates the Environment component, in whose outputs the program registers facts about itself. */
export function createEnvironmentResource(facts: FixtureProperties = {}): UntypedStateResource {
  return createResource(
    "palisade:index:Environment",
    "environment",
    {},
    {
      id: null,
      outputs: {
        adminCidrs: ["10.200.0.0/16"],
        apiAllowListCidrs: ["198.51.100.0/24"],
        disposable: false,
        ...facts,
      },
    },
  );
}
