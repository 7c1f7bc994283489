/** Resolves the references of manifests against the planned objects and worker pools of a stack file. */
import { parse, parseAllDocuments } from "yaml";
import { policyFacts } from "../../../components/policy-facts";
import { listGateways } from "../../../config/schema/gateways";
import { workerPoolSchema } from "../../../config/schema/node-schema";
import { planGatewayObjects } from "../../../model/kubernetes/gateway";
import { buildNamespaceObjects, type NamespaceOptions } from "../../../model/kubernetes/namespace";
import { planVolumeClasses } from "../../../model/kubernetes/volume-classes";
import { buildPlan } from "../../../model/plan";
import { collectKubernetesObjects } from "../../../policy/kubernetes/kubernetes-objects";
import { REVIEWED_CHARTS } from "../../../policy/kubernetes/reviewed-charts";
import { createNeedsContext, formatNeedFixes, type UnmetNeed } from "../../../policy/needs/need";
import { readClusterFacts } from "../../../policy/needs/read-facts";
import { REFERENCE_FINDERS } from "../../../policy/needs/references/finders";
import { type ResourceView, StackView } from "../../../policy/stack/stack";
import { toResourceProperties } from "../../../policy/stack/value";
import { parseTestConfig } from "../model/stack-config";
import { toPulumiType } from "./kubernetes-fixture";

export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string | undefined };
  readonly spec?: unknown;
}

export interface ReferenceSetup {
  readonly sections?: Parameters<typeof parseTestConfig>[1];
  readonly namespace?: Omit<NamespaceOptions, "name">;
  /** Whether the manifests are resources of a program. Otherwise they are those of a repository. */
  readonly isProgram?: boolean;
  /** Further resources of the program. */
  readonly resources?: readonly ResourceView[];
}

export const GENERAL_POOL = { name: "general", instanceType: "m7i.large", size: 2, min: 2, max: 4 };
export const PUBLIC_GATEWAY = { exposure: "internet", pool: "general", domain: "apps.example.com" } as const;

export function createResourceView(type: string, name: string, props: object, parent?: string): ResourceView {
  const urn = `urn:pulumi:test::palisade::${type}::${name}`;
  return { urn, type, name, props: toResourceProperties(props), protect: false, parent, propertyDependencies: {} };
}

function toResourceView(manifest: Manifest): ResourceView {
  return createResourceView(toPulumiType(manifest.apiVersion, manifest.kind), manifest.metadata.name, manifest);
}

function createAddOnRelease(name: string): ResourceView {
  const type = "kubernetes:helm.sh/v3:Release";
  return {
    ...createResourceView(`palisade:kubernetes:AddOns$${type}`, name, { chart: REVIEWED_CHARTS[name]?.digest }),
    type,
  };
}

/** Returns a function that finds the unmet needs of manifests in the namespace "shop". */
export function createResolver(
  setup: ReferenceSetup = {},
): (...manifests: readonly Manifest[]) => readonly UnmetNeed[] {
  const workers = (setup.sections?.workers ?? [GENERAL_POOL]).map((pool) => workerPoolSchema.parse(pool));
  const config = { ...parseTestConfig("test", setup.sections), workers };
  const { loadBalancers } = config.network;
  const inputs = { gateways: listGateways(config.applications), loadBalancers } as const;
  const planned = [
    ...planVolumeClasses(config).objects,
    ...planGatewayObjects(config).flatMap(({ objects }) => objects),
    ...buildNamespaceObjects({ name: "shop", ...setup.namespace }, inputs),
    ...buildNamespaceObjects({ name: "stock" }, inputs),
  ];
  const provided = [
    createResourceView("palisade:index:Environment", "environment", policyFacts(buildPlan(config))),
    ...planned.map(toResourceView),
    ...["gateway-api", "snapshot-controller"].map(createAddOnRelease),
    ...(setup.resources ?? []),
  ];
  return (...manifests) => {
    const own = new Set(
      manifests
        .map((manifest) => toResourceView({ ...manifest, metadata: { namespace: "shop", ...manifest.metadata } }))
        .map((view) => (setup.isProgram ? view : { ...view, urn: "" })),
    );
    const stack = new StackView([...provided, ...own]);
    const { objects } = collectKubernetesObjects(stack);
    const namespaces = { shop: setup.isProgram ? "program" : "stack-file", stock: "program" } as const;
    const subjects = objects.filter(({ resource }) => own.has(resource));
    const context = createNeedsContext(subjects, objects, { ...readClusterFacts(stack, objects), namespaces });
    return REFERENCE_FINDERS.flatMap((find) => find(context));
  };
}

/** Returns the needs as users see them. */
export function formatNeeds(needs: readonly UnmetNeed[]): string {
  return needs
    .flatMap(({ object, message, fixes }) => [
      `${object.kind} ${String(object.name)} ${message}`,
      ...formatNeedFixes(fixes),
    ])
    .join("\n");
}

/** Parses the YAML of the first fix whose instruction matches. */
export function parseFix<Value = object>(needs: readonly UnmetNeed[], instruction = /./): Value {
  const fix = needs.flatMap(({ fixes }) => fixes).find((one) => instruction.test(one.instruction));
  return parse(fix?.lines.join("\n") ?? "");
}

/** Returns the manifests that the fixes add. */
export function listAddedManifests(needs: readonly UnmetNeed[]): readonly Manifest[] {
  return needs
    .flatMap(({ fixes }) => fixes)
    .flatMap(({ lines }) => (lines[0] === "---" ? [...parseAllDocuments(lines.join("\n"))] : []))
    .map((document) => document.toJS());
}

export function createManifest(type: string, name: string, spec?: unknown, metadata: object = {}): Manifest {
  const [apiVersion = "", kind = ""] = type.split(" ");
  return { apiVersion, kind, metadata: { name, ...metadata }, spec };
}

export function createDeployment(pod: object = {}, spec: object = {}, name = "web"): Manifest {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name, image: "web" }], ...pod } };
  return createManifest("apps/v1 Deployment", name, { selector: { matchLabels: labels }, template, ...spec });
}
