/** Turns a golden machine configuration into one that Talos can load. */
import { parseAllDocuments } from "yaml";
import { mapSecretsBundleValues, PLACEHOLDER_SECRETS_BUNDLE } from "../../../model/machine/redaction";
import { renderYamlDocuments } from "../../../model/user-data";
import type { SecretsBundle } from "../../../pki/bundle";

/** A golden with the names of secrets filled in: the file itself is validated, not what is rendered beside it. */
export function fillInSecrets(text: string, bundle: SecretsBundle): string {
  const values = new Map<string, string>();
  mapSecretsBundleValues(PLACEHOLDER_SECRETS_BUNDLE, (path, name) => {
    values.set(name, path);
    return name;
  });
  const real = new Map<string, string>();
  mapSecretsBundleValues(bundle, (path, value) => {
    real.set(path, value);
    return value;
  });
  const isV1alpha1 = (document: object) => !("kind" in document);
  const fill = (value: unknown, encode: boolean): unknown => {
    if (Array.isArray(value)) return value.map((item) => fill(item, encode));
    if (typeof value === "object" && value !== null)
      return Object.fromEntries(Object.entries(value).map(([key, child]) => [key, fill(child, encode)]));
    const path = typeof value === "string" ? values.get(value) : undefined;
    if (path === undefined) return value;
    const secret = real.get(path) ?? "";
    return encode && path.startsWith("certs.") ? Buffer.from(secret).toString("base64") : secret;
  };
  const documents = parseAllDocuments(text).map((document) => document.toJS() as object);
  return renderYamlDocuments(documents.map((document) => fill(document, isV1alpha1(document)) as object));
}
