import type { StackFile } from "../../../config/read/stack-file";
import { NEW_CLOUDFRONT_ISSUER } from "../../../config/schema/issuer-schema";
import type { StackConfig } from "../../../config/schema/schema";

/** Returns a copy of a stack file with other settings in one section. */
export function changeStackFileSection(
  stackFile: StackFile,
  section: string,
  settings: Readonly<Record<string, unknown>>,
): StackFile {
  const key = `palisade:${section}`;
  const before = JSON.parse(stackFile.values[key] ?? "{}") as Readonly<Record<string, unknown>>;
  return { ...stackFile, values: { ...stackFile.values, [key]: JSON.stringify({ ...before, ...settings }) } };
}

/** Replaces the placeholder `cloudfront` with a URL, as `bootstrap` does. `up` rejects the placeholder. */
export function fillInIssuerUrl(stackFile: StackFile): StackFile {
  const { serviceAccountIssuer } = JSON.parse(stackFile.values["palisade:access"] ?? "{}") as StackConfig["access"];
  if (serviceAccountIssuer !== NEW_CLOUDFRONT_ISSUER) return stackFile;
  return changeStackFileSection(stackFile, "access", { serviceAccountIssuer: "https://d111111abcdef8.cloudfront.net" });
}
