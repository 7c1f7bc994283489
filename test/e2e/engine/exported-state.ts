/** States of the tests in the form that the engine reads. */
import type { PulumiStateForPolicies } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { PULUMI_SECRET_SIGNATURE, PULUMI_SIGNATURE_KEY } from "../../../cli/offline/deployment";
import { createResource, UNKNOWN_STRING } from "../../support/policy/fixture";

/** As `pulumi stack export --show-secrets` writes it, with what a resource of the tests leaves out. */
export function exportedState({ deployment }: PulumiStateForPolicies) {
  return {
    version: 3,
    deployment: {
      manifest: { time: "1970-01-01T00:00:00Z", magic: "", version: "" },
      // Whatever its type, engine-evaluator has no key and shows a ciphertext as "[secret]"; without one it refuses the state.
      secrets_providers: { type: "passphrase", state: {} },
      resources: deployment.resources.map((made) => ({
        ...made,
        custom: made.id !== undefined || ("custom" in made && made.custom === true),
        inputs: exportedValue(made.inputs),
        outputs: exportedValue(made.outputs),
      })),
    },
  };
}

/** A recorded secret carries its value as the wire has it; a state file has it as JSON in a string. */
function exportedValue(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(exportedValue);
  const entries = value as Readonly<Record<string, unknown>>;
  if (entries[PULUMI_SIGNATURE_KEY] === PULUMI_SECRET_SIGNATURE && "value" in entries) {
    return {
      [PULUMI_SIGNATURE_KEY]: PULUMI_SECRET_SIGNATURE,
      plaintext: JSON.stringify(exportedValue(entries["value"])),
    };
  }
  return Object.fromEntries(Object.entries(entries).map(([key, child]) => [key, exportedValue(child)]));
}

const ORIGIN = createResource("random:index/randomId:RandomId", "origin");

/**
 * With a resource that every input comes from that is not known and of which the state does not say where it comes from. In a program it is
 * always some resource's, and the SDK says whose; small states of tests leave it out.
 */
export function withOrigins(state: PulumiStateForPolicies): PulumiStateForPolicies {
  const given = state.deployment.resources;
  const resources = given.map(withOrigin);
  const same = resources.every((made, index) => made === given[index]);
  return same ? state : { deployment: { resources: [...resources, ORIGIN] } };
}

function withOrigin(made: UntypedStateResource): UntypedStateResource {
  const given = made.propertyDependencies ?? {};
  const without = Object.entries(made.inputs).filter(
    ([property, value]) =>
      (given[property] ?? []).length === 0 && JSON.stringify(value ?? null).includes(UNKNOWN_STRING),
  );
  if (without.length === 0) return made;
  const origins = Object.fromEntries(without.map(([property]) => [property, [ORIGIN.urn]]));
  return { ...made, propertyDependencies: { ...given, ...origins } };
}
