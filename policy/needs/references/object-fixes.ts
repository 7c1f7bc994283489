/** Writes the lines that change or add a Kubernetes object, in the language in which its team declares objects. */
import type { KubernetesObject } from "../../kubernetes/kubernetes-objects";
import type { ResourceValue } from "../../stack/value";
import { formatSettings, type Settings } from "../namespace-settings";
import type { NeedFix } from "../need";

/** Matches the names of objects, hosts and labels, and labels' values. */
const NAME_PATTERN = /^[a-z\d*][\w./-]{0,252}$/i;

/**
 * Returns whether a value is a name that a message can quote. Any other value is unknown, or is invalid and is left to
 * the API server.
 */
export function isName(value: ResourceValue | undefined): value is string {
  return typeof value === "string" && NAME_PATTERN.test(value);
}

export function isFromChart({ resource }: KubernetesObject): boolean {
  return resource.parent?.includes("kubernetes:helm.sh/") === true;
}

/** Returns whether the object comes from a Pulumi program, and not from the manifests of `check-manifests`. */
function isFromProgram({ resource }: KubernetesObject): boolean {
  return resource.urn.startsWith("urn:pulumi:");
}

/** Returns the lines that set fields at `path` in an object, such as "spec.template.spec". */
export function formatObjectFields(object: KubernetesObject, path: string, fields: Settings): NeedFix {
  const isInYaml =
    object.field.startsWith("yaml") || /kubernetes:(?:yaml|kustomize)/.test(object.resource.parent ?? "");
  const form = isFromProgram(object) && !isFromChart(object) && !isInYaml ? "program" : "stack-file";
  const instruction = `Set in its ${path}${isFromChart(object) ? ", through the chart's values" : ""}`;
  return { instruction, lines: formatSettings(fields, form) };
}

export interface NewObject extends Settings {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string };
}

/** Returns the lines that declare an object in the same way as `neighbor`: in the program, or as a manifest. */
export function formatNewObject(neighbor: KubernetesObject, created: NewObject): readonly string[] {
  return isFromProgram(neighbor) ? formatResource(created) : ["---", ...formatSettings(created, "stack-file")];
}

/** Returns the statement that creates an object in the program. */
export function formatResource({ apiVersion, kind, ...fields }: NewObject): readonly string[] {
  const [version = "", group = "core"] = apiVersion.split("/").reverse();
  const isCustom = group.startsWith("gateway.");
  const type = isCustom ? "apiextensions.CustomResource" : `${group.split(".")[0]}.${version}.${kind}`;
  const name = [fields.metadata.namespace, fields.metadata.name].filter(Boolean).join("-");
  const args = formatSettings(isCustom ? { apiVersion, kind, ...fields } : fields, "program", "  ");
  const options = fields.metadata.namespace
    ? "{ ...cluster.kubernetes, dependsOn: [/* its namespace */] }"
    : "cluster.kubernetes";
  return [`new k8s.${type}(${JSON.stringify(name)}, {`, ...args, `}, ${options});`];
}

/** Lists names for a message. A long list is cut, so that the output doesn't grow with the square of the input. */
export function formatNameList(names: readonly string[]): string {
  const shown = 8;
  return names.slice(0, shown).join(", ") + (names.length > shown ? `, and ${names.length - shown} more` : "");
}
