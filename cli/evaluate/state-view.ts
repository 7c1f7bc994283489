/** Converts the resources of a Pulumi state file to the `ResourceView` objects that policies evaluate. */

import { SECRET_PLACEHOLDER } from "../../config/read/secret-values";
import { type StateResource as ExportedResource, type PropertyMap, readProviderUrn } from "../../model/state";
import { isPalisadeResource } from "../../policy/acceptance/ownership";
import { omitDeclaredEntries } from "../../policy/stack/additions";
import { type ResourceView, STACK_TYPE, toCanonicalType } from "../../policy/stack/stack";
import { mergeInputsAndOutputs } from "../../policy/stack/stated-values";
import { type ResourceProperties, toResourceProperties } from "../../policy/stack/value";
import { PULUMI_SECRET_SIGNATURE } from "../offline/deployment";
import { listSecretPaths, redactSecretProperties } from "../offline/secret-marks";

/** A resource of a state file. Its inputs and outputs are untyped, because policies accept any values. */
export interface UntypedStateResource extends Omit<ExportedResource, "inputs" | "outputs"> {
  readonly inputs: Readonly<Record<string, unknown>>;
  readonly outputs: Readonly<Record<string, unknown>>;
}

/**
 * Returns a resource in the form in which a policy for single resources gets it: with its inputs as properties.
 * `propertyDependencies` is empty, because Pulumi's engine doesn't pass dependencies to such policies either.
 */
export function toResourceViewWithInputs(resource: UntypedStateResource): ResourceView {
  return { ...toResourceView(resource, toResourceProperties(resource.inputs)), propertyDependencies: {} };
}

/**
 * Returns a resource in the form in which a policy for the whole stack gets it: with its outputs merged over its
 * inputs. If an output is missing, unknown or an unreadable secret, the input is used instead.
 */
export function toResourceViewWithOutputs(resource: UntypedStateResource): ResourceView {
  const props = mergeInputsAndOutputs(
    resource.type,
    toResourceProperties(resource.inputs),
    toResourceProperties(resource.outputs),
  );
  const view = toResourceView(resource, resource.id === undefined ? props : { ...props, id: resource.id });
  if (resource.type === STACK_TYPE) return { ...view, secretPaths: listSecretPaths(resource.outputs as PropertyMap) };
  if (!resource.type.startsWith("kubernetes:")) return view;
  // An encrypted key that the program reads as a plain value has no mark, but is a secret all the same.
  return { ...view, secretPaths: listSecretPaths(resource.inputs as PropertyMap, SECRET_PLACEHOLDER) };
}

/**
 * Returns the resources of a state as policies for the whole stack get them, in the same order. A refresh's copies of
 * declared rules, routes and IAM policies are left out.
 */
export function toStackResourceViews(resources: readonly UntypedStateResource[]): readonly ResourceView[] {
  return omitDeclaredEntries(resources.map(toResourceViewWithOutputs), (index) =>
    toResourceProperties(resources[index]?.inputs ?? {}),
  );
}

/**
 * Returns the state with the secrets of the team's resources redacted, or the same state if they have none. By default,
 * Helm charts keep theirs, so that they are rendered as they are deployed.
 */
export function hideTeamSecrets<
  State extends { readonly deployment: { readonly resources: readonly UntypedStateResource[] } },
>(state: State, charts: "kept" | "hidden" = "kept"): State {
  const redact = (properties: UntypedStateResource["inputs"]) => redactSecretProperties(properties as PropertyMap);
  const resources = state.deployment.resources.map((resource) => {
    const isKept = charts === "kept" && resource.urn.includes("kubernetes:helm.sh/");
    if (isPalisadeResource(resource.urn) || isKept) return resource;
    const inputs = redact(resource.inputs);
    return inputs === resource.inputs ? resource : { ...resource, inputs, outputs: redact(resource.outputs) };
  });
  const isSame = resources.every((resource, index) => resource === state.deployment.resources[index]);
  return isSame ? state : { ...state, deployment: { resources } };
}

/** Returns the strings and numbers in the Pulumi secrets of a value. */
export function listSecretTexts(value: unknown): readonly string[] {
  if (typeof value !== "object" || value === null) return [];
  if (!Object.values(value).includes(PULUMI_SECRET_SIGNATURE)) return Object.values(value).flatMap(listSecretTexts);
  const listTexts = (part: unknown): readonly string[] =>
    typeof part === "object" ? Object.values(part ?? {}).flatMap(listTexts) : [String(part)];
  return listTexts(toResourceProperties({ value })).filter((text) => text !== "");
}

function toResourceView(resource: UntypedStateResource, props: ResourceProperties): ResourceView {
  return {
    urn: resource.urn,
    type: toCanonicalType(resource.type),
    name: resource.urn.slice(resource.urn.lastIndexOf("::") + 2),
    props,
    protect: resource.protect === true,
    ignoreChanges: resource.ignoreChanges,
    beforeCreateHooks: resource.resourceHooks?.["BeforeCreate"] ?? [],
    ...(resource.created === undefined ? {} : { isDeployed: true }),
    isComponent: resource.custom !== true && resource.id === undefined,
    parent: resource.parent,
    ...(resource.provider ? { provider: readProviderUrn(resource.provider) } : {}),
    ...(resource.custom === true && !resource.provider ? { hasUnlistedProvider: true } : {}),
    // Older versions of Pulumi wrote null for a property without dependencies.
    propertyDependencies: Object.fromEntries(
      Object.entries(resource.propertyDependencies ?? {}).map(([property, urns]) => [property, urns ?? []]),
    ),
  };
}
