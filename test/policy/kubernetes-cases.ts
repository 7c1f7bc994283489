/** What every rule about Kubernetes objects must tell, whatever it looks at. */

import type { StateResource } from "../../cli/evaluate/state-view";
import type { StackRule } from "../../policy/rule";
import {
  environment,
  failed,
  NOT_APPLICABLE,
  PASS,
  resource,
  type Told,
  told,
  undecided,
} from "../support/policy/fixture";
import { object } from "../support/policy/kubernetes-fixture";

interface Cases {
  /** Passes, with something looked at. */
  readonly clean: readonly StateResource[];
  /** Not judged: for most rules a ConfigMap. */
  readonly other?: StateResource;
  /** A cluster of ours that has no objects yet lacks what the rule is about; false: it can be judged without. */
  readonly needsAddOns?: false;
}

export const MISSING = "environment: the stack has no Kubernetes objects: the cluster's add-ons are missing";

export function describeObjectRule(rule: StackRule, { clean, other, needsAddOns }: Cases): void {
  describe(rule.name, () => {
    test("passes for correct objects, in Palisade's cluster and others", () => {
      expect(told(rule, ...clean)).toEqual(PASS);
      expect(told(rule, environment(), ...clean)).toEqual(PASS);
    });

    test("ignores other objects and resources", () => {
      const objects = other ?? object("v1", "ConfigMap", "settings");
      expect(told(rule, resource("aws:ec2/vpc:Vpc", "vpc"))).toEqual(NOT_APPLICABLE);
      expect(told(rule, objects)).toEqual(NOT_APPLICABLE);
      // Workloads may come from elsewhere.
      expect(told(rule, environment(), objects)).toEqual(NOT_APPLICABLE);
    });

    test("leaves Palisade's cluster without objects open", () => {
      expect(told(rule, environment())).toEqual(needsAddOns === false ? NOT_APPLICABLE : failed(MISSING));
    });
  });
}

/** Findings without the name of the resource, which all have. */
export function findings(name: string, messages: readonly string[]): Told {
  return failed(...messages.map((message) => `${name}: ${message}`));
}

export function hidden(name: string, messages: readonly string[]): Told {
  return undecided(...messages.map((message) => `${name}: ${message}`));
}
