/** Tells the leaks that a deployed stack already has from new ones, by evaluating the same checks on its state. */
import { execFile } from "node:child_process";
import { resolve } from "node:path";
import { promisify } from "node:util";
import { SECRET_PLACEHOLDER } from "../../../config/read/secret-values";
import type { PropertyMap, StateResource } from "../../../model/state";
import { exportPulumiStackState } from "../../../operations/state";
import { isHelmResource } from "../../../policy/acceptance/finding-ids";
import { isPalisadeResource } from "../../../policy/acceptance/ownership";
import { mayBeCredential } from "../../../policy/keys/chart-secrets";
import { HELM_RELEASE_TYPE, readChartMetadata } from "../../../policy/kubernetes/helm-render";
import { STACK_TYPE } from "../../../policy/stack/stack";
import { listNestedStrings, type ResourceValue, toResourceProperties } from "../../../policy/stack/value";
import type { StateBackend } from "../../backend/backend";
import { listSecretTexts } from "../../evaluate/state-view";
import { selectResourcesForPolicies } from "../../lib/exported-state";
import { PROJECT_FOLDER } from "../../lib/root";
import { PULUMI_SECRET_SIGNATURE, PULUMI_SIGNATURE_KEY } from "../../offline/deployment";
import { listOfflineFindings, type OfflineFinding } from "./offline-findings";
import type { OfflineResult } from "./offline-worker";

const CONFIG_TIMEOUT_MILLISECONDS = 120_000;

/** Returns the findings that the deployed stack lacks. Rejects if its state can't be decrypted. */
export async function selectNewFindings(
  environment: string,
  program: OfflineResult,
  backend: StateBackend,
): Promise<readonly OfflineFinding[]> {
  const request = { stack: backend.stack, cwd: PROJECT_FOLDER, env: await backend.buildEnv() };
  const [{ version, deployment }, configSecrets] = await Promise.all([
    exportPulumiStackState({ ...request, showSecrets: true }),
    readConfigSecrets(request).catch(() => []),
  ]);
  const comparable = (deployment.resources ?? []).filter((resource) => !isReleaseOfOtherChart(resource));
  const resources = markSecretsAsOffline(comparable, program, configSecrets);
  const deployed = listOfflineFindings(environment, selectResourcesForPolicies({ version, deployment: { resources } }));
  // The elements of a list without names, such as `args`, have the same place.
  const count = (findings: readonly OfflineFinding[], place: string): number =>
    findings.filter((finding) => finding.place === place).length;
  return program.findings.filter(({ place }) => count(program.findings, place) > count(deployed, place));
}

/**
 * The state has no templates, so a deployed Release is rendered with the project's. That shows what is deployed only
 * if the version, which the provider takes from the chart, is still the same.
 */
function isReleaseOfOtherChart({ type, urn, inputs = {} }: StateResource): boolean {
  if (type !== HELM_RELEASE_TYPE || isPalisadeResource(urn)) return false;
  return readChartMetadata(resolve(PROJECT_FOLDER, String(inputs["chart"])))?.version !== inputs["version"];
}

/**
 * Puts a placeholder wherever an offline preview would know of a secret. The marks in a state differ from those:
 *
 * - The Kubernetes provider marks a whole list, such as `containers`, if it has a secret (`annotateSecrets` in its
 *   provider.go). Of the texts in there, only those count that the program doesn't have as plain values.
 * - What the program reads with `config.require()` has no mark.
 * - Nor has what a template of a `helm.v4.Chart` copies into its objects.
 */
function markSecretsAsOffline(
  resources: readonly StateResource[],
  { chartSecrets, plainTexts }: OfflineResult,
  configSecrets: readonly string[],
): readonly StateResource[] {
  const plain = new Set(plainTexts);
  const ofTeam = resources.filter(({ urn }) => !isPalisadeResource(urn));
  const sources = ofTeam.filter(({ type }) => !type.startsWith("kubernetes:")).map(({ outputs }) => outputs);
  const toCopies = (secrets: readonly string[]): readonly string[] =>
    secrets.filter(mayBeCredential).flatMap((secret) => [secret, Buffer.from(secret).toString("base64")]);
  const inObjects = toCopies(configSecrets);
  const inCharts = toCopies([...configSecrets, ...chartSecrets, ...listSecretTexts(sources)]);
  return resources.map((resource) => {
    const { urn, type, parent = "", inputs = {}, outputs = {} } = resource;
    const copies = isHelmResource(parent) ? inCharts : inObjects;
    const isCopy = (text: string): boolean => copies.some((copy) => text.includes(copy));
    if (type === STACK_TYPE) return { ...resource, outputs: hideTexts(outputs, isCopy, (secret) => secret) };
    if (!type.startsWith("kubernetes:") || isPalisadeResource(urn)) return resource;
    const narrow = (secret: object): unknown =>
      hideTexts(toResourceProperties({ secret }), (text) => !plain.has(text), narrow)["secret"];
    // With exact marks, a chart can be searched like that of a program.
    const { created: _, ...asInProgram } = resource;
    return { ...asInProgram, inputs: hideTexts(inputs, isCopy, narrow) };
  });
}

/** Replaces the selected texts with the placeholder of a secret, and each marked secret with `mapSecret`'s result. */
function hideTexts(
  properties: object,
  isSelected: (text: string) => boolean,
  mapSecret: (secret: object) => unknown,
): PropertyMap {
  const map = (value: unknown): unknown => {
    if (typeof value === "string") return isSelected(value) ? SECRET_PLACEHOLDER : value;
    if (typeof value !== "object" || value === null) return value;
    if (Reflect.get(value, PULUMI_SIGNATURE_KEY) === PULUMI_SECRET_SIGNATURE) return mapSecret(value);
    if (Array.isArray(value)) return value.map(map);
    return Object.fromEntries(Object.entries(value).map(([key, child]) => [key, map(child)]));
  };
  return map(properties) as PropertyMap;
}

/** An entry of `pulumi config --json`. A structured value is secret if any part of it is. */
interface ConfigKey {
  readonly secret: boolean;
  readonly value?: string;
  readonly objectValue?: ResourceValue;
}

/** Returns the texts of the stack's encrypted keys. */
async function readConfigSecrets(request: {
  readonly stack: string;
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
}): Promise<readonly string[]> {
  const { stack, cwd, env } = request;
  const args = ["config", "--stack", stack, "--show-secrets", "--json", "--non-interactive"];
  const { stdout } = await promisify(execFile)("pulumi", args, {
    cwd,
    env: { ...env, PULUMI_SKIP_UPDATE_CHECK: "true" },
    timeout: CONFIG_TIMEOUT_MILLISECONDS,
  });
  const keys: readonly ConfigKey[] = Object.values(JSON.parse(stdout));
  return keys.flatMap(({ secret, value, objectValue }) => (secret ? listNestedStrings(objectValue ?? value) : []));
}
