/** A valid bundle, and variations of it. */
import { parse, stringify } from "yaml";
import type { SecretsBundle } from "../../pki/bundle";
import type { BundleValidationIssue } from "../../pki/bundle-problem";
import { parseSecretsBundle, renderBundle } from "../../pki/bundle-yaml";
import { getCachedSecretsBundle } from "../support/pki/shared-bundle";

/** When the bundle is created, and when it's read. */
export const NOW = new Date("2030-01-01T00:00:00Z");

let cachedBundle: SecretsBundle | undefined;

/** For `beforeAll`, because an RSA key takes time. */
export async function prepareBundle(): Promise<SecretsBundle> {
  cachedBundle ??= await getCachedSecretsBundle(NOW);
  return cachedBundle;
}

export function bundle(): SecretsBundle {
  if (cachedBundle === undefined) throw new Error("prepareBundle has not been awaited");
  return cachedBundle;
}

type Tree = { [name: string]: Tree | string };

/** The bundle's file with some parts replaced; undefined removes a part. */
export function fileWith(changes: Readonly<Record<string, string | undefined>>): string {
  const tree = parse(renderBundle(bundle())) as Tree;
  for (const [place, value] of Object.entries(changes)) {
    const names = place.split(".");
    const last = names.pop() ?? "";
    const parent = names.reduce<Tree>((below, name) => below[name] as Tree, tree);
    if (value === undefined) delete parent[last];
    else parent[last] = value;
  }
  return stringify(tree, { lineWidth: 0 });
}

/** A PEM text as the file stores it. */
export function encoded(pem: string): string {
  return Buffer.from(pem, "latin1").toString("base64");
}

/** The lines that people see. */
export function lines(problems: readonly BundleValidationIssue[]): readonly string[] {
  return problems.map(
    ({ path, message, got, fix }) => `${path}: ${message}${got === undefined ? "" : `, got ${got}`}; ${fix}`,
  );
}

export function problemsOf(text: string, now = NOW): readonly string[] {
  const reading = parseSecretsBundle(text, now);
  return "problems" in reading ? lines(reading.problems) : [];
}
