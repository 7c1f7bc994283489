/**
 * Finds the fields into which a team's Helm chart copies the Pulumi secrets among its values. The chart is rendered
 * once more, with a stand-in for each secret. That also finds a secret that is encrypted or unknown offline, doesn't
 * mistake an equal plain text for it, and keeps it out of the objects' names, which findings show.
 */
import { readValuesAsset } from "../kubernetes/helm-render";
import { type KubernetesObject, readChartObjects } from "../kubernetes/kubernetes-objects";
import type { ResourceView, StackView } from "../stack/stack";
import { isObjectValue, isUnknownOrSecret, type ResourceValue, toListKeepingUnknownAsElement } from "../stack/value";

/** It survives quoting and URL encoding. Its length is a multiple of three, so its base64 doesn't depend on what follows. */
const STAND_IN = "pulumisecret";
const STAND_IN_PATTERN = new RegExp(`${STAND_IN}|${Buffer.from(STAND_IN).toString("base64")}`, "i");

/** Matches the texts that are no password, although they are in a secret, which is often all of a chart's values. */
export const PLAIN_SETTINGS = /^(?:.{1,3}|[\d.]{1,4}(?:[KMGT]i?B?|[smhdwy]))$/;

/** Returns whether a text in a Pulumi secret may be what is secret about it. */
export function mayBeCredential(text: string): boolean {
  return !PLAIN_SETTINGS.test(text) && !/^(?:|true|false)$/.test(text);
}

export function hasSecretValues({ secretPaths = [] }: ResourceView): boolean {
  return secretPaths.some((path) => /^(?:values|valueYamlFiles)(?:\.|$)/.test(path));
}

/** Returns a chart's objects with stand-ins for its secrets, or undefined if the chart rejects those. */
export function renderWithStandIns(stack: StackView, chart: ResourceView): readonly KubernetesObject[] | undefined {
  const { props, secretPaths = [] } = chart;
  const isInSecret = (path: string): boolean => secretPaths.some((secret) => `${path}.`.startsWith(`${secret}.`));
  const values = replaceSecrets(props["values"] ?? null, "values", isInSecret);
  const valueYamlFiles = toListKeepingUnknownAsElement(props["valueYamlFiles"]).map((file, index) => {
    const content = isInSecret(`valueYamlFiles.${index}.text`) ? readValuesAsset(file) : undefined;
    return isObjectValue(content) ? { text: JSON.stringify(replaceSecrets(content, "", () => true)) } : file;
  });
  return readChartObjects(stack, { ...chart, props: { ...props, values, valueYamlFiles } });
}

function replaceSecrets(value: ResourceValue, path: string, isInSecret: (path: string) => boolean): ResourceValue {
  if (Array.isArray(value)) return value.map((item, index) => replaceSecrets(item, `${path}.${index}`, isInSecret));
  if (isObjectValue(value))
    return Object.fromEntries(
      Object.entries(value).map(([key, child]) => [key, replaceSecrets(child, `${path}.${key}`, isInSecret)]),
    );
  if (!isInSecret(path)) return value;
  if (isUnknownOrSecret(value)) return STAND_IN;
  // A chart may require a minimum length.
  return typeof value === "string" && mayBeCredential(value) ? STAND_IN.padEnd(value.length, "x") : value;
}

/** Returns the dotted paths of the fields that have a stand-in as their value or key. */
export function listStandInPaths(value: ResourceValue): readonly string[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, child]: [string, ResourceValue]) =>
    STAND_IN_PATTERN.test(key) || (typeof child === "string" && STAND_IN_PATTERN.test(child))
      ? key
      : listStandInPaths(child).map((path) => `${key}.${path}`),
  );
}
