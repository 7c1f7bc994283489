/** Returns the real program's resources, and lets tests change them as a hostile pull request could. */

import type { PolicySummary } from "../../../cli/evaluate/evaluation";
import type { PulumiStateForPolicies } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { readBehavior, replayBehavior } from "../../e2e/providers/provider-behavior";
import { getResourcesWithSecrets, type TestEnvironmentName } from "../stack/recorded-environment";
import { type FixtureProperties, UNKNOWN_STRING } from "./fixture";

export const ID_RECORDING_MODES = ["recorded", "unknown"] as const;

export async function getRecordedState(
  environment: TestEnvironmentName,
  ids: (typeof ID_RECORDING_MODES)[number],
): Promise<PulumiStateForPolicies> {
  return { deployment: { resources: await getResourcesWithSecrets(environment, ids) } };
}

/**
 * Returns the names of the policies that apply to no resource of the environment. For example, Talos 1.13 has no
 * workload isolation, no client certificate is in the stack, the add-ons are in
 * Kubernetes' own namespace, both environments reach the internet, and all that they create is in a form that policies
 * read.
 */
export function listInapplicablePolicies(environment: TestEnvironmentName): readonly string[] {
  return [
    ...(environment === "prod" ? ["workloads-must-be-isolated-from-the-host"] : []),
    "allowed-traffic-must-not-be-blocked",
    "certificates-must-be-short-lived",
    "component-metrics-must-admit-the-scraper-only",
    "destinations-must-be-opened-only-by-their-allow",
    "existing-vpc-must-not-be-changed",
    "isolated-nodes-must-pull-from-mirrors",
    "namespaces-must-have-a-quota",
    "namespaces-must-have-pod-security-labels",
    "network-policies-must-not-cut-off-the-cluster",
    "permissions-must-not-change-trusted-resources",
    "pod-roles-must-name-their-resources",
    "pulumi-secrets-must-not-reach-the-audit-log",
    "resources-must-be-in-a-form-that-rules-read",
    "routes-must-use-reserved-hostnames",
    "services-must-not-open-databases-to-the-internet",
    "workers-must-have-no-own-attachments",
  ];
}

/**
 * Returns the outcome of each mandatory policy that neither passes nor is suppressed. Advisory and suppressed policies
 * are left out, because they stop nothing.
 */
export function getNonPassingOutcomes(
  results: readonly PolicySummary[],
): Readonly<Record<string, PolicySummary["outcome"]>> {
  return Object.fromEntries(
    results
      .filter(({ outcome, level }) => outcome !== "pass" && outcome !== "suppressed" && level === "mandatory")
      // Such a policy has no finding of its own.
      .filter(({ contradictedBy }) => contradictedBy === undefined)
      .map(({ policy, outcome }) => [policy, outcome]),
  );
}

/** Returns the state with the defaults and unknown values that real providers return before the first deployment. */
export function toFirstPreviewState(state: PulumiStateForPolicies): PulumiStateForPolicies {
  return replayBehavior(state, readBehavior("preview"));
}

/**
 * The tags that every resource must have, in a form that no other policy reads. Tests give them to resources that are
 * meant to violate something else.
 */
export const REQUIRED_TAG_VALUES: FixtureProperties = {
  stage: "test",
  owner: "test",
  "data-class": "test",
  "cost-center": "test",
};

/** A recorded state that a test changes. */
export class EditableState {
  private resources: readonly UntypedStateResource[];

  constructor(state: PulumiStateForPolicies) {
    this.resources = state.deployment.resources;
  }

  get state(): PulumiStateForPolicies {
    return { deployment: { resources: this.resources } };
  }

  /** Returns the first resource of a type that has these tags, such as those of a role or a tier. */
  first(type: string, tags: FixtureProperties = {}): UntypedStateResource {
    const found = this.resources.find((candidate) => {
      const actualTags = candidate.inputs["tags"] as FixtureProperties | undefined;
      return candidate.type === type && Object.entries(tags).every(([key, value]) => actualTags?.[key] === value);
    });
    if (found === undefined) throw new Error(`the recorded stack has no ${type} with ${JSON.stringify(tags)}`);
    return found;
  }

  named(type: string, name: string): UntypedStateResource {
    const found = this.resources.find(({ urn }) => urn.endsWith(`${type}::${name}`));
    if (found === undefined) throw new Error(`the recorded stack has no ${type} named ${name}`);
    return found;
  }

  /**
   * Changes a resource's inputs, and its outputs as a provider would copy them. The value undefined removes a property.
   */
  change(target: UntypedStateResource, inputs: FixtureProperties, more: Partial<UntypedStateResource> = {}): void {
    this.replace(target, {
      ...target,
      ...more,
      inputs: omitUndefined({ ...target.inputs, ...inputs }),
      outputs: omitUndefined({ ...target.outputs, ...inputs }),
    });
  }

  /**
   * Makes a property refer to other resources, by their IDs if these are known, and by the engine's property
   * dependencies.
   */
  point(target: UntypedStateResource, property: string, to: readonly UntypedStateResource[]): void {
    const propertyDependencies = { ...target.propertyDependencies, [property]: to.map(({ urn }) => urn) };
    this.change(target, { [property]: to.map(({ id }) => id ?? UNKNOWN_STRING) }, { propertyDependencies });
  }

  changeOutputs(target: UntypedStateResource, outputs: FixtureProperties): void {
    this.replace(target, { ...target, outputs: { ...target.outputs, ...outputs } });
  }

  remove(target: UntypedStateResource): void {
    this.resources = this.resources.filter(({ urn }) => urn !== target.urn);
  }

  /**
   * Adds a resource. Each property in `references` gets the ID of the resource that it refers to, or the mark of an
   * unknown value, and a property dependency.
   */
  add(
    type: string,
    name: string,
    inputs: FixtureProperties,
    references: Readonly<Record<string, UntypedStateResource>>,
    options: Pick<UntypedStateResource, "protect"> = {},
  ): void {
    const environment = this.resources[0]?.urn.split(":")[2];
    const tags = { ...REQUIRED_TAG_VALUES, environment, ...(inputs["tags"] as FixtureProperties | undefined) };
    const all = {
      ...inputs,
      ...(type.startsWith("aws:") ? { tags } : {}),
      ...Object.fromEntries(Object.entries(references).map(([property, { id }]) => [property, id ?? UNKNOWN_STRING])),
    };
    this.resources = [
      ...this.resources,
      {
        urn: `urn:pulumi:test::palisade::${type}::${name}`,
        type,
        inputs: all,
        outputs: all,
        ...options,
        propertyDependencies: Object.fromEntries(
          Object.entries(references).map(([property, { urn }]) => [property, [urn]]),
        ),
      },
    ];
  }

  private replace(target: UntypedStateResource, by: UntypedStateResource): void {
    this.resources = this.resources.map((candidate) => (candidate.urn === target.urn ? by : candidate));
  }
}

function omitUndefined(properties: FixtureProperties): FixtureProperties {
  return Object.fromEntries(Object.entries(properties).filter(([, value]) => value !== undefined));
}
