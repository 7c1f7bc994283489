/**
 * Collects what the gate's report stores about each resource besides the digests of its inputs, so that a comparison
 * can tell a replacement from an update.
 */
import { z } from "zod";
import { getAtDottedPath, isObject } from "../../config/read/schema-walk";
import type { SettingValue } from "../../config/schema/change-conditions";
import { MACHINE_CONFIG_DIGEST_TAG } from "../../model/control-plane/cluster-target";
import { omitUndefined } from "../../model/optional-properties";
import { getResourceNameFromUrn, getResourceTypeFromUrn, type PropertyMap, readProviderUrn } from "../../model/state";
import { isFromStackFile } from "../../policy/stack/origin";
import type { UntypedStateResource } from "../evaluate/state-view";
import { readExplicitAccountAndRegion } from "../offline/aws-resource-model";
import { PULUMI_SECRET_SIGNATURE, PULUMI_SIGNATURE_KEY, UNKNOWN_VALUE_MARKER } from "../offline/deployment";
import { digestAddOnPods } from "./add-on-restarts";
import { listGrants } from "./grants";
import { digestImmutableFields } from "./immutable-fields";
import { computeShortDigest, digestEachInput } from "./resource-changes";
import {
  DATA_RETENTION_CONFIG_TYPE_PATTERN,
  findInputsThatForceReplacement,
  isDataStore,
  isStatelessType,
  ROLLING_WORKLOAD_TYPES,
} from "./resource-types";
import { readStoreSettings } from "./store-settings";
import { listSafeValues, redactInputs } from "./values";

export const resourceDataForChangeImpactSchema = z.object({
  /**
   * The digests of the nested inputs that are compared individually, mostly because their change can replace the
   * resource. The keys are paths such as "metadata.name".
   */
  nested: z.record(z.string(), z.string()).optional(),
  /** The digests of a Kubernetes object's immutable fields, as `digestImmutableFields` returns them. */
  immutable: z.record(z.string(), z.string()).optional(),
  /** The inputs as `redactInputs` returns them. */
  fields: z.record(z.string(), z.custom<SettingValue>()).optional(),
  /** The inputs that `readStoreSettings` shows in more detail than `fields`. */
  settings: z.record(z.string(), z.custom<SettingValue>()).optional(),
  /** The input values that are safe to show, by path. */
  guards: z.record(z.string(), z.union([z.number(), z.boolean(), z.string()])).optional(),
  /** The access that the resource grants, one line for each grant, as `listGrants` returns it. */
  grants: z.array(z.string()).readonly().optional(),
  /** Digests of what reaches the pods of an add-on, as `digestAddOnPods` returns them. */
  pods: z.record(z.string(), z.string()).optional(),
  /**
   * A digest that is set only for a resource that expires data, such as an S3 lifecycle configuration. It is computed
   * from the resource's inputs without the retention periods and counts. So if the digest is unchanged, the resource
   * still applies to the same data, although it may keep that data for a different time.
   */
  scope: z.string().optional(),
  /** The resource's `replaceOnChanges` option. */
  replacedOn: z.array(z.string()).readonly().optional(),
  /** A digest of the resource's `replacementTrigger` option. */
  trigger: z.string().optional(),
  /** Short digests of the secret inputs. The report's other digests exclude secrets. */
  secretInputs: z.record(z.string(), z.string()).optional(),
  /** True if the resource has the `import` option, so that it exists before it is added to the stack. */
  isImported: z.boolean().optional(),
  /** The resource's `ignoreChanges` option. */
  ignored: z.array(z.string()).readonly().optional(),
  /** The resource's former URNs. */
  aliases: z.array(z.string()).readonly().optional(),
  /**
   * Whether the resource may hold data. It is set only if the answer differs from the one that `resourceMayHoldData`
   * derives from the resource's type alone.
   */
  mayHoldData: z.boolean().optional(),
  /** Digests of the provider's region, and of the provider settings that choose an account or a cluster. */
  provider: z.object({ region: z.string(), target: z.string() }).optional(),
  /**
   * The URNs of the resources whose replacement may cause this resource's replacement. They either supply an input
   * whose change replaces this resource, or are listed in its `replaceWith` option.
   */
  sources: z.array(z.string()).optional(),
  /**
   * True if an input whose change could replace the resource has a value that can't be compared, because it is a secret
   * or is unknown in a preview.
   */
  hasHiddenInput: z.boolean().optional(),
});
export type ResourceDataForChangeImpact = z.infer<typeof resourceDataForChangeImpactSchema>;

/** The data that the gate needs to predict the replacement or deletion of each resource of a stack, by URN. */
export type ChangeImpactDataByUrn = Readonly<Record<string, ResourceDataForChangeImpact>>;

const renderedObjectSchema = z.object({
  properties: z.record(z.string(), z.string()),
  lifecycle: resourceDataForChangeImpactSchema,
});
/**
 * The schema of a chart's entry in a gate report. `files` is a digest of the chart's local files. If the chart was
 * rendered for the policy evaluation, `objects` has its Kubernetes objects by "TYPE::NAMESPACE/NAME". `version` is that
 * of a Release's local chart. `crds` has the CRDs that are installed and deleted with the chart's other objects, by
 * name. An older baseline lacks it.
 */
export const chartDigestsSchema = z.object({
  files: z.string(),
  version: z.string().optional(),
  isPartial: z.boolean().optional(),
  objects: z.record(z.string(), renderedObjectSchema).optional(),
  crds: z.record(z.string(), z.object({ kind: z.string(), isKept: z.boolean() })).optional(),
});
export type ChartDigestsByUrn = Readonly<Record<string, z.infer<typeof chartDigestsSchema>>>;

/**
 * The paths of the nested inputs whose change replaces an EC2 instance. They include the tag with the digest of a
 * control plane node's machine configuration.
 */
export const INSTANCE_REPLACING_INPUT_PATHS = [
  `tags.${MACHINE_CONFIG_DIGEST_TAG}`,
  "rootBlockDevice.encrypted",
  "rootBlockDevice.kmsKeyId",
];

/** Checks whether a resource is one of Palisade's own EC2 instances: a control plane node or a bastion. */
export function isControlPlaneOrBastionInstance(urn: string): boolean {
  return isFromStackFile(urn) && getResourceTypeFromUrn(urn) === "aws:ec2/instance:Instance";
}

/**
 * Returns whether a resource may hold data. `lifecycle.mayHoldData` decides if it is set. Otherwise:
 *
 * - A provider's resource, whose type contains a "/", may hold data unless its type is known to be stateless.
 * - A component resource holds no data itself, because its data is in its children.
 */
export function resourceMayHoldData(urn: string, lifecycle?: ResourceDataForChangeImpact): boolean {
  return (
    lifecycle?.mayHoldData ??
    (getResourceTypeFromUrn(urn).includes("/") && !isStatelessType(getResourceTypeFromUrn(urn)))
  );
}

/**
 * The Pulumi resource options that the gate needs to predict replacements, in addition to those that the CrossGuard
 * policies read.
 */
interface LifecycleOptions {
  readonly aliases?: readonly string[];
  readonly replaceOnChanges?: readonly string[];
  readonly replaceWith?: readonly string[];
  readonly replacementTrigger?: unknown;
  readonly importID?: string;
}

/**
 * Returns the data that the gate needs to predict replacements and data loss, by URN. Resources without any such data
 * are left out.
 *
 * @param inClear The same resources with the values of their secrets, if they come from an offline run of the program.
 */
export function collectResourceDataForChangeImpact(
  resources: readonly (UntypedStateResource & LifecycleOptions)[],
  inClear: readonly UntypedStateResource[] = [],
): ChangeImpactDataByUrn {
  const home = findHomeProvider(resources);
  const { account } = readExplicitAccountAndRegion((home?.inputs ?? {}) as PropertyMap);
  const clear = new Map(inClear.map((resource) => [resource.urn, resource]));
  const aliases = new Map<string | undefined, readonly string[]>();
  const byUrn = new Map(resources.map((resource) => [resource.urn, resource]));
  const parents = new Set(resources.map(({ parent }) => parent));
  return Object.fromEntries(
    resources.flatMap((resource) => {
      const { urn, type, inputs, parent, provider = "" } = resource;
      const isTeamResource = !isFromStackFile(urn);
      const replacing =
        isTeamResource && resource.custom ? Object.values(findInputsThatForceReplacement(type)).flat() : [];
      const replacedOn = isTeamResource ? resource.replaceOnChanges : undefined;
      const paths = listNestedReplacingPaths(resource, replacing, replacedOn);
      const former = [
        ...(resource.aliases ?? []),
        ...(aliases.get(parent) ?? []).map((alias) => inheritAlias(urn, parent ?? "", alias)),
      ];
      aliases.set(urn, former);
      const holdsData = mayResourceHoldData(resource, parents.has(urn));
      const unredacted = clear.get(urn);
      const comparesSecretsOf = (input: string): boolean => unredacted !== undefined && !isGenerated(unredacted, input);
      const hasFields = (isTeamResource || isDataStore(urn)) && (resource.custom || Object.keys(inputs).length > 0);
      const fields = hasFields
        ? redactInputs(unredacted?.inputs ?? inputs, comparesSecretsOf, nameMadeUpOutputs(unredacted, byUrn))
        : undefined;
      const guards = listSafeValues(fields ?? {});
      const isExpiryRule = isTeamResource && DATA_RETENTION_CONFIG_TYPE_PATTERN.test(type);
      const trigger = isTeamResource ? resource.replacementTrigger : undefined;
      const lifecycle = omitUndefined({
        nested:
          paths.length === 0
            ? digestGatewayPorts(resource)
            : digestEachInput(Object.fromEntries(paths.map((path) => [path, getAtDottedPath(inputs, path) ?? null]))),
        immutable: isTeamResource ? digestImmutableFields(type, inputs) : undefined,
        fields,
        settings: isTeamResource ? readStoreSettings(type, inputs, fields) : undefined,
        guards: Object.keys(guards).length === 0 ? undefined : guards,
        grants: listGrants(resource, (isTeamResource && fields) || {}, account),
        pods: digestAddOnPods(resource),
        scope: isExpiryRule
          ? computeShortDigest(JSON.stringify(inputs).replace(EXPIRY_PERIOD_PATTERN, ""), 8)
          : undefined,
        replacedOn,
        secretInputs: isTeamResource ? digestSecretInputs(unredacted) : undefined,
        isImported: resource.importID ? true : undefined,
        trigger: trigger === undefined || trigger === null ? undefined : computeShortDigest(trigger, 8),
        ignored: resource.ignoreChanges,
        aliases: former.length === 0 ? undefined : former,
        mayHoldData: holdsData === resourceMayHoldData(urn) ? undefined : holdsData,
        provider: isTeamResource ? digestProviderSettings(byUrn.get(readProviderUrn(provider)), home) : undefined,
        ...(isTeamResource && (holdsData || isExpiryRule || type.startsWith("kubernetes:"))
          ? findReplacingInputSources(resource, replacing)
          : {}),
      });
      return Object.keys(lifecycle).length === 0 ? [] : [[urn, lifecycle]];
    }),
  );
}

/**
 * Returns the paths of a resource's nested inputs, such as "metadata.name", for which the gate's report stores separate
 * digests.
 */
function listNestedReplacingPaths(
  { urn, type }: UntypedStateResource,
  replacing: readonly string[],
  replacedOn: readonly string[] | undefined,
): readonly string[] {
  const selector = !isFromStackFile(urn) && type.endsWith("/v1:Service") ? ["spec.selector"] : [];
  const template = !isFromStackFile(urn) && ROLLING_WORKLOAD_TYPES.test(type) ? ["spec.template"] : [];
  const compared = isControlPlaneOrBastionInstance(urn)
    ? INSTANCE_REPLACING_INPUT_PATHS
    : [...replacing, ...selector, ...template, ...(replacedOn ?? [])];
  return compared.filter((path) => /^\w+(?:\.[\w:]+)+$/.test(path));
}

/** The key in `nested` of the digest of a Gateway without the names and host names of its listeners. */
export const GATEWAY_PORTS_KEY = "(ports)";

/** Returns the digest for `GATEWAY_PORTS_KEY`, if the resource is one of Palisade's Gateways and is fully known. */
function digestGatewayPorts({ urn, type, inputs }: UntypedStateResource): Record<string, string> | undefined {
  if (!isFromStackFile(urn) || !type.endsWith(":Gateway")) return undefined;
  const spec = getAtDottedPath(inputs, "spec");
  const listeners = getAtDottedPath(spec, "listeners");
  if (!isObject(spec) || !Array.isArray(listeners)) return undefined;
  const unnamed = listeners.map((listener) => JSON.stringify({ ...listener, name: null, hostname: null }));
  const text = JSON.stringify({ ...inputs, spec: { ...spec, listeners: [...new Set(unnamed)] } });
  const isHidden = [UNKNOWN_VALUE_MARKER, PULUMI_SECRET_SIGNATURE].some((marker) => text.includes(marker));
  return isHidden ? undefined : { [GATEWAY_PORTS_KEY]: computeShortDigest(text, 8) };
}

/** Checks whether a resource may hold data, by its inputs and children as well as its type. */
function mayResourceHoldData({ type, inputs, custom }: UntypedStateResource, hasChildren: boolean): boolean {
  // A component without children may hold data, because a provider may create its children only during the deployment,
  // as for a Helm chart.
  if (custom !== true) return !hasChildren && !/^(?:palisade|pulumi):/.test(type);
  const isStatefulSetWithoutPvcs =
    type.endsWith(":StatefulSet") &&
    getAtDottedPath(inputs, "spec.template") !== undefined &&
    !getAtDottedPath(inputs, "spec.volumeClaimTemplates");
  return !isStatelessType(type) && !isStatefulSetWithoutPvcs;
}

/**
 * Matches the numbers that say how long or how many items are kept, such as the 30 in `"days": 30`, in the JSON of a
 * rule that expires data (for example an S3 lifecycle rule).
 */
const EXPIRY_PERIOD_PATTERN = /(?<=(?:days|count|countNumber|versions|deleteAfter)\\?": ?)[1-9]\d*/gi;
const PROVIDER_TARGET_SETTINGS = ["allowedAccountIds", "assumeRole", "assumeRoles", "profile", "cluster", "context"];

/** Returns the AWS provider of Palisade's own resources, or the first one in a stack without those. */
export function findHomeProvider(resources: readonly UntypedStateResource[]): UntypedStateResource | undefined {
  const providers = resources.filter(({ type }) => type === "pulumi:providers:aws");
  const used = resources.find(({ urn, type }) => type.startsWith("aws:") && isFromStackFile(urn))?.provider ?? "";
  return providers.find(({ urn }) => urn === readProviderUrn(used)) ?? providers[0];
}

/**
 * Returns digests of the region and the target (account or cluster) of a resource's provider. A resource without an
 * explicit provider gets the cluster's region, because `palisade up` configures the default provider for that region.
 */
function digestProviderSettings(
  provider: UntypedStateResource | undefined,
  home: UntypedStateResource | undefined,
): ResourceDataForChangeImpact["provider"] {
  const isOther = provider !== undefined && provider !== home && !isFromStackFile(provider.urn);
  const inputs: Readonly<Record<string, unknown>> = isOther ? provider.inputs : {};
  const target = [...PROVIDER_TARGET_SETTINGS, "namespace", "kubeconfig"].map((name) => inputs[name]);
  return {
    region: computeShortDigest(inputs["region"] ?? home?.inputs["region"] ?? null, 8),
    target: computeShortDigest(target, 8),
  };
}

/**
 * Returns a short digest of each secret input of a resource. Secret inputs must be compared too, because Pulumi's SDK
 * marks some inputs as secret whatever they contain, such as a Kubernetes Secret's data.
 *
 * The digests can't reveal the stack file's secrets, which are placeholders in an offline run. For an input that comes
 * from a `random` or `tls` resource, string values are ignored, because they differ in each run.
 */
function digestSecretInputs(resource: UntypedStateResource | undefined): ResourceDataForChangeImpact["secretInputs"] {
  if (resource === undefined) return undefined;
  const secrets = Object.entries(resource.inputs)
    .filter(([, value]) => JSON.stringify(value).includes(PULUMI_SECRET_SIGNATURE))
    .map(([name, value]) => {
      const omitsStrings = isGenerated(resource, name);
      return [name, JSON.stringify(value, (_, part) => (omitsStrings && typeof part === "string" ? "" : part))];
    });
  return secrets.length === 0 ? undefined : digestEachInput(Object.fromEntries(secrets));
}

/**
 * Names the outputs that a resource takes from others in an offline preview, such as "the arn of orders", by their mock
 * values. An output that ends with one of its resource's inputs, as the ARN of a named queue does, is shown as it is.
 */
function nameMadeUpOutputs(
  resource: UntypedStateResource | undefined,
  byUrn: ReadonlyMap<string, UntypedStateResource>,
): ReadonlyMap<string, string> {
  const sources = [...new Set(Object.values(resource?.propertyDependencies ?? {}).flat())];
  return new Map(
    sources.flatMap((urn) => {
      const { inputs = {}, outputs = {} } = byUrn.get(urn ?? "") ?? {};
      const written = Object.values(inputs).filter((value) => typeof value === "string" && value !== "");
      return Object.entries(outputs).flatMap(([output, value]) =>
        typeof value !== "string" || written.some((input) => value.endsWith(String(input)))
          ? []
          : [[value, `the ${output} of ${getResourceNameFromUrn(urn ?? "")}`] as const],
      );
    }),
  );
}

function isGenerated({ propertyDependencies = {} }: UntypedStateResource, input: string): boolean {
  return propertyDependencies[input]?.some((urn) => /^(?:random|tls):/.test(getResourceTypeFromUrn(urn))) === true;
}

/**
 * Looks at the inputs whose change can replace a resource (`replacing`). Returns the URNs of the resources that supply
 * them, plus those in the `replaceWith` option, and whether any of these inputs is secret or unknown.
 */
function findReplacingInputSources(
  { inputs, propertyDependencies = {}, replaceWith = [] }: UntypedStateResource & LifecycleOptions,
  replacing: readonly string[],
): Pick<ResourceDataForChangeImpact, "sources" | "hasHiddenInput"> {
  const paths = replacing.includes("*") ? Object.keys(inputs) : replacing;
  const sources = [
    ...new Set([...paths.flatMap((path) => propertyDependencies[path.split(".")[0] ?? ""] ?? []), ...replaceWith]),
  ];
  const text = JSON.stringify(paths.map((path) => getAtDottedPath(inputs, path)));
  const hasHiddenInput =
    text.includes(UNKNOWN_VALUE_MARKER) || text.includes(`"${PULUMI_SIGNATURE_KEY}":"${PULUMI_SECRET_SIGNATURE}"`);
  return omitUndefined({
    sources: sources.length === 0 ? undefined : sources,
    hasHiddenInput: hasHiddenInput || undefined,
  });
}

/**
 * Returns the alias that a child inherits from an alias of its parent. As in Pulumi's engine, the child gets the
 * parent's former type, and also its former name if the child's name begins with the parent's.
 */
function inheritAlias(urn: string, parent: string, parentAlias: string): string {
  const name = getResourceNameFromUrn(urn);
  const prefix = getResourceNameFromUrn(parent);
  const former = name.startsWith(prefix) ? getResourceNameFromUrn(parentAlias) + name.slice(prefix.length) : name;
  return `${parentAlias.split("::", 3).join("::")}$${getResourceTypeFromUrn(urn)}::${former}`;
}

/**
 * Returns a copy of a baseline report's map by URN, in which resources that were renamed with a Pulumi alias have their
 * current URNs.
 */
export function replaceAliasUrnsWithCurrentUrns<Entry>(
  entries: Readonly<Record<string, Entry>>,
  now: ChangeImpactDataByUrn,
): Readonly<Record<string, Entry>> {
  const moved = new Map(
    Object.entries(now).flatMap(([urn, { aliases = [] }]) =>
      urn in entries ? [] : aliases.map((alias) => [alias, urn] as const),
    ),
  );
  return Object.fromEntries(Object.entries(entries).map(([urn, entry]) => [moved.get(urn) ?? urn, entry]));
}
