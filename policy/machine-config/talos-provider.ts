/**
 * Reads the resource with which the Talos provider configures a node. The provider applies `configPatches` to
 * `machineConfigurationInput`, and sends the result, its output `machineConfiguration`, to the node. See
 * talos_machine_configuration_apply_resource.go in siderolabs/terraform-provider-talos.
 */
import type { ResourceView } from "../stack/stack";
import {
  containsUnknownOrSecret,
  getAtPath,
  isEmpty,
  isObjectValue,
  isUnknownOrSecret,
  type ResourceProperties,
  type ResourceValue,
  toListKeepingUnknownAsElement,
  UNKNOWN,
} from "../stack/value";
import { parseYamlDocuments } from "../stack/yaml-documents";
import { MachineConfig } from "./machine-config";

const CONFIG_PROPERTIES = ["machineConfiguration", "machineConfigurationInput", "configPatches"];

/**
 * Returns whether a resource configures a node through the Talos provider. Its properties decide that, because the name
 * of its type depends on how the provider was packaged for Pulumi.
 */
export function isConfigurationApply({ type, props }: Pick<ResourceView, "type" | "props">): boolean {
  return type.startsWith("talos:") && CONFIG_PROPERTIES.some((name) => props[name] !== undefined);
}

/** The inputs without which the provider doesn't merge. A preview may then show the output of the last deployment. */
const MERGE_INPUTS = ["machineConfigurationInput", "configPatches", "node", "endpoint"];

/** Returns the name and the value of the property that has the configuration which the node gets. */
export function findAppliedConfig(props: ResourceProperties): readonly [name: string, value: ResourceValue] {
  const merged = getAtPath(props, "machineConfiguration");
  const isCurrent = isUnknownOrSecret(merged) || !MERGE_INPUTS.some((name) => containsUnknownOrSecret(props[name]));
  if (merged !== undefined && isCurrent) return ["machineConfiguration", merged];
  return isEmpty(props["configPatches"])
    ? ["machineConfigurationInput", getAtPath(props, "machineConfigurationInput") ?? UNKNOWN]
    : ["machineConfiguration", UNKNOWN];
}

/** The API server's arguments that patches set, whatever configuration they are applied to. */
export interface PatchedArguments {
  /** The field path of each argument, such as "cluster.apiServer.extraArgs.anonymous-auth". */
  readonly fields: readonly string[];
  /** A configuration with nothing but these arguments. Results about its other fields mean nothing. */
  readonly config: MachineConfig;
}

const ARGUMENTS_PATH = ["cluster", "apiServer", "extraArgs"];

/**
 * Returns the API server's arguments that `configPatches` certainly sets. The last patch that names an argument wins. A
 * patch that is unknown, is a JSON patch or deletes something may undo those before it, so only later ones count.
 */
export function readPatchedArguments(props: ResourceProperties): PatchedArguments {
  let extraArgs: ResourceProperties = {};
  for (const patch of toListKeepingUnknownAsElement(props["configPatches"])) {
    const parsed = typeof patch === "string" && !patch.includes("$patch") ? parseYamlDocuments(patch) : undefined;
    for (const document of parsed !== undefined && "documents" in parsed ? parsed.documents : ([UNKNOWN] as const)) {
      const given = getAtPath(document, ...ARGUMENTS_PATH);
      if (isObjectValue(given)) extraArgs = { ...extraArgs, ...given };
      else if (document !== null && !isObjectValue(document)) extraArgs = {};
    }
  }
  const body = { machine: { type: "controlplane" }, cluster: { apiServer: { extraArgs } } };
  return {
    fields: Object.keys(extraArgs).map((name) => [...ARGUMENTS_PATH, name].join(".")),
    config: new MachineConfig([{ kind: "", body }]),
  };
}
