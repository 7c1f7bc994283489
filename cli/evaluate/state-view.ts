/** Resources of a state file as the rules of the pack see them. */
import { type StateResource as ExportedResource, readProviderUrn } from "../../model/state";
import { commonType, type ResourceView } from "../../policy/stack/stack";
import { mergeStated } from "../../policy/stack/stated-values";
import { type Properties, properties } from "../../policy/stack/value";

/** Rules need no particular values. */
export interface StateResource extends Omit<ExportedResource, "inputs" | "outputs"> {
  readonly inputs: Readonly<Record<string, unknown>>;
  readonly outputs: Readonly<Record<string, unknown>>;
}

/** As resource policies see a resource: its inputs. The engine gives them no dependencies. */
export function inputsView(resource: StateResource): ResourceView {
  return { ...viewOf(resource, properties(resource.inputs)), propertyDependencies: {} };
}

/** As stack policies see it: its outputs, and its inputs where the provider hides them. */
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
