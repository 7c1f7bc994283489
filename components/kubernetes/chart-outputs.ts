import * as pulumi from "@pulumi/pulumi";
import { Component } from "../component";

const HELM_TYPES = ["kubernetes:helm.sh/v3:Release", "kubernetes:helm.sh/v4:Chart"];

type ValuePath = readonly string[];

/**
 * A component that records which values of a team's Helm chart are Pulumi outputs, which includes all secrets. Policies
 * need this list to leave those values out of the chart's digest (policy/kubernetes/helm-render.ts). They can't find
 * out themselves, because the engine gives them only the resolved values.
 */
class ChartOutputs extends Component {
  constructor(name: string, paths: readonly ValuePath[], opts: pulumi.ComponentResourceOptions) {
    super("palisade:kubernetes:ChartOutputs", name, opts);
    this.registerOutputs({ paths });
  }
}

/**
 * A stack transformation that records which values of each Helm chart are Pulumi outputs. It creates a separate
 * component beside the chart, because an additional input on the chart would upgrade the release.
 */
export function recordOutputsUsedInHelmValues({
  type,
  name,
  props,
  opts,
}: pulumi.ResourceTransformationArgs): undefined {
  if (!HELM_TYPES.includes(type) || opts.id !== undefined || opts.urn !== undefined) return;
  // If one of the `valueYamlFiles` is an output, all values count as outputs, which is recorded as the empty path. The
  // provider merges these files into the values, so any value may then be a secret.
  const hasOutputFile = [props["valueYamlFiles"]].flat().some(isOutput);
  const paths = hasOutputFile ? [[]] : listOutputPaths(props["values"], []);
  const { parent } = opts;
  new ChartOutputs(`${name}-${type.split(":").at(-1)}`, paths, { ...(parent && { parent }), protect: false });
}

function isOutput(value: unknown): boolean {
  return pulumi.Output.isInstance(value) || value instanceof Promise;
}

/** Returns the path of each output, promise or resource inside `value`. Each result starts with `path`. */
function listOutputPaths(value: unknown, path: ValuePath): readonly ValuePath[] {
  if (isOutput(value) || pulumi.Resource.isInstance(value)) return [path];
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, child]) => listOutputPaths(child, [...path, key]));
}
