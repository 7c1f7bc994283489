/** Converts the resources of a state file to the views that policies evaluate. */
import { type StateResource as ExportedResource, readProviderUrn } from "../../model/state";
import { commonType, type ResourceView } from "../../policy/stack/stack";
import { mergeStated } from "../../policy/stack/stated-values";
import { type Properties, properties } from "../../policy/stack/value";

/** A resource of a state file. Its inputs and outputs are untyped, because policies accept any values. */
export interface StateResource extends Omit<ExportedResource, "inputs" | "outputs"> {
  readonly inputs: Readonly<Record<string, unknown>>;
  readonly outputs: Readonly<Record<string, unknown>>;
}

/**
 * Returns the view of a resource for resource policies: its inputs, without dependencies, because the engine passes
 * those policies none.
 */
export function inputsView(resource: StateResource): ResourceView {
  return { ...viewOf(resource, properties(resource.inputs)), propertyDependencies: {} };
}

/**
 * Returns the view of a resource for stack policies: its outputs, with its inputs in place of those that the provider
 * hides.
 */
export function outputsView(resource: StateResource): ResourceView {
  const props = mergeStated(resource.type, properties(resource.inputs), properties(resource.outputs));
  return viewOf(resource, resource.id === undefined ? props : { ...props, id: resource.id });
}

function viewOf(resource: StateResource, props: Properties): ResourceView {
  return {
    urn: resource.urn,
    type: commonType(resource.type),
    name: resource.urn.slice(resource.urn.lastIndexOf("::") + 2),
    props,
    protect: resource.protect === true,
    ignoreChanges: resource.ignoreChanges,
    isComponent: resource.custom !== true && resource.id === undefined,
    parent: resource.parent,
    ...(resource.provider ? { provider: readProviderUrn(resource.provider) } : {}),
    ...(resource.custom === true && !resource.provider ? { hasUnlistedProvider: true } : {}),
    propertyDependencies: resource.propertyDependencies ?? {},
  };
}
