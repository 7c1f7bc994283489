/**
 * Runs the real program for an offline preview, and records every resource that it registers, in the format of `pulumi
 * stack export`.
 *
 * A preview must work without the Pulumi CLI, provider plugins, credentials or a network, so these parts of Pulumi are
 * replaced:
 *
 * - `RecordingMonitor` replaces the SDK's gRPC client of the engine's resource monitor.
 * - aws-resource-model.ts and key-resource-model.ts replace the provider plugins.
 * - transforms.ts replaces the engine's gRPC calls of the program's transforms.
 * - sdk-overrides.ts replaces SDK functions that would lose unknown values.
 * - sdk-bookkeeping.ts replaces the SDK's slow debugging aids, and lazy-sdk.ts defers its slowest modules.
 */

import { relative } from "node:path";
import { fileURLToPath } from "node:url";
import { isNativeError } from "node:util/types";
import * as pulumi from "@pulumi/pulumi";
import type { Callback as Transform } from "@pulumi/pulumi/proto/callback_pb";
import * as resourceProto from "@pulumi/pulumi/proto/resource_pb";
import type { OfflineMock } from "../../config/read/mock-file";
import { SELF_MANAGED_ORGANIZATION } from "../../model/backend";
import { isInPalisadeComponent } from "../../model/deploy-role/team-permissions";
import { type PropertyMap, type PropertyValue, readProviderUrn } from "../../model/state";
import {
  type AccountAndRegion,
  FALLBACK_ACCOUNT_AND_REGION,
  mockIdAndOutputs,
  mockProviderInvokeResult,
  readProviderAccountAndRegion,
} from "./aws-resource-model";
import { type RecordedResource, type StackExport, UNKNOWN_VALUE_MARKER } from "./deployment";
import { ESC_READ } from "./esc-values";
import { getRandomResourceId, mockTlsOrRandomResourceOutputs } from "./key-resource-model";
import { createGeneralizer, type ListedMadeUpValues, listMadeUpOutputs } from "./made-up-values";
import { StackReferenceAndLookupMocks } from "./reads";
import { runWithPatchedPulumiSdk } from "./sdk-bookkeeping";
import { markSecretOutputs, redactSecretProperties, unwrapSecrets } from "./secret-marks";
import { PreviewPrivateKeyGenerator } from "./throw-away-keys";
import {
  applyInvokeTransforms,
  applyResourceTransforms,
  createProtobufStruct,
  getSdkRuntimeState,
  readProtobufStruct,
} from "./transforms";

export interface RecordingOptions {
  /** The organization of a stack in Pulumi Cloud. */
  readonly organization?: string | undefined;
  readonly project: string;
  readonly stack: string;
  /** The stack's configuration as the engine passes it, with full keys such as "palisade:network" and string values. */
  readonly config?: Readonly<Record<string, string>>;
  readonly secretKeys?: readonly string[];
  /**
   * Selects whether resources get IDs and computed outputs:
   *
   * - "recorded" (default): each custom resource gets a deterministic mock ID and mock outputs, so that references
   *   between resources resolve.
   * - "unknown": IDs and computed outputs stay unknown, as in the engine's preview of a stack that doesn't exist yet.
   */
  readonly ids?: "recorded" | "unknown";
  /** The generator of private keys for the mock `tls` provider. By default, a new generator is created. */
  readonly keys?: PreviewPrivateKeyGenerator;
  /** The program's folder. If it is set, each recorded resource has the position in the source code that created it. */
  readonly sources?: string;
  /**
   * The entries of the project's mock file, which give results for what the program reads from outside its stack, such
   * as stack references.
   */
  readonly mocks?: readonly OfflineMock[];
  /** Whether Pulumi ESC may add to `config` in a deployment. That counts as a read from outside the stack. */
  readonly usesEsc?: boolean;
}

export interface RecordedStack {
  /**
   * The recorded resources with their secrets redacted, except for user data. This is the variant to write to files.
   */
  readonly deployment: StackExport;
  /**
   * The recorded resources with their secrets in plain text, as the engine passes resources to a policy pack. Don't
   * write or print this variant. The exception is the machine configurations, which `preview` writes to files that only
   * their owner can read.
   */
  readonly withSecrets: StackExport;
  /** The program's exports, with a redacted placeholder for each secret. */
  readonly outputs: PropertyMap;
  /** The number of recorded resources. */
  readonly registrations: number;
}

/**
 * Runs `program` as the engine runs `index.ts`, and returns the resources in the order in which it registered them. If
 * the program fails, the promise rejects with the program's own error.
 */
export async function recordResources(options: RecordingOptions, program: () => unknown): Promise<RecordedStack> {
  const monitor = new RecordingMonitor(options);
  attachMonitor(monitor, options);
  const captured = captureProgramError(program);
  const onSkip = (types: readonly string[]): void => {
    for (const type of types) monitor.reads.skipped.add(type);
  };
  const onLookup = (token: string): void => void monitor.reads.lookups.add(token);
  try {
    await withRejectionsReported(() =>
      runWithPatchedPulumiSdk(
        async () => {
          await pulumi.runtime.runInPulumiStack(captured.run);
          // The SDK's callback server must finish starting before the disconnect. If the server is stopped while it
          // starts, the SDK tries to connect forever.
          await getSdkRuntimeState().callbacks?._target;
          await pulumi.runtime.disconnect();
        },
        { callSites: options.sources !== undefined, onLookup, ...(options.ids !== "unknown" && { onSkip }) },
      ),
    );
    if (captured.thrown !== undefined) throw captured.thrown.error;
  } catch (error) {
    throw monitor.failure ?? monitor.reads.explain(monitor.generalize(error), options.stack);
  }
  if (monitor.failure) throw monitor.failure;
  return monitor.recorded();
}

/**
 * Wraps the program so that its error is stored in `thrown`. If the error were thrown inside the SDK, it would reject a
 * promise that nothing awaits.
 */
function captureProgramError(program: () => unknown) {
  const captured: { thrown?: { readonly error: unknown }; run: () => Promise<Record<string, unknown>> } = {
    run: async () => {
      try {
        const exported = await program();
        return ((typeof exported === "function" ? await exported() : exported) ?? {}) as Record<string, unknown>;
      } catch (error) {
        captured.thrown = { error };
        return {};
      }
    },
  };
  return captured;
}

/** Makes the SDK send its requests to `monitor` instead of the engine, and sets the stack's configuration. */
function attachMonitor(monitor: RecordingMonitor, options: RecordingOptions): void {
  const { organization = SELF_MANAGED_ORGANIZATION } = options;
  pulumi.runtime.setMockOptions(monitor, options.project, options.stack, true, organization);
  getSdkRuntimeState().settings.options.rootDirectory = process.cwd();
  pulumi.runtime.setAllConfig({ ...options.config }, [...(options.secretKeys ?? [])]);
}

type Callback<T> = (error: Error | null, response?: T) => void;

interface RegisterResponse {
  getUrn(): string;
  getId(): string;
  getObject(): ProtoStruct;
  getPropertydependenciesMap(): undefined;
  getResult(): 0;
  getUnknown(): false;
}

/**
 * A substitute for a protobuf `Struct` in the resource monitor's response. It has the only method that the Pulumi SDK
 * calls on it.
 */
interface ProtoStruct {
  toJavaScript(): PropertyMap;
}

/** Builds the monitor's response to a call of a provider function or a resource method. */
function respondWith(result: object | undefined): object {
  return { getReturn: () => result, getFailuresList: () => [], getReturndependenciesMap: () => undefined };
}

function acknowledge(_request: object, callback: Callback<object>): void {
  callback(null, {});
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

/**
 * Implements the engine's resource monitor in this process. The SDK calls the public methods, which are named after
 * those of the gRPC service, and the monitor records each resource instead of deploying it.
 */
class RecordingMonitor {
  /** The recorded resources as the program passed them, with secrets marked but in plain text. */
  private readonly resources: Mutable<RecordedResource>[] = [];
  private readonly byUrn = new Map<string, Mutable<RecordedResource>>();
  private readonly options: RecordingOptions;
  private readonly keys: PreviewPrivateKeyGenerator;
  private readonly turns = new OrderedResults();
  /**
   * The resources that the program only reads, by URN: stack references and resources from `.get()`. Those from
   * `.get()` aren't added to `resources`, because their settings are unknown offline.
   */
  private readonly external = new Map<string, Pick<RecordedResource, "id" | "outputs">>();
  /** The transforms of each resource, by URN. The resource's own transforms come before those of its ancestors. */
  private readonly transforms = new Map<string, readonly Transform[]>();
  private readonly stackTransforms: Transform[] = [];
  private readonly invokeTransforms: Transform[] = [];
  readonly reads: StackReferenceAndLookupMocks;
  /**
   * The first error that occurred while the program's resources were being recorded. The error is stored here, and the
   * SDK's request still gets a normal response. An error response would make the SDK reject the promise of each of the
   * resource's outputs, and nothing would handle those rejections.
   */
  failure: Error | undefined;

  constructor(options: RecordingOptions) {
    this.options = options;
    this.reads = new StackReferenceAndLookupMocks(options.mocks);
    if (options.usesEsc) this.reads.find(ESC_READ);
    this.keys = options.keys ?? new PreviewPrivateKeyGenerator();
  }

  recorded(): RecordedStack {
    const resources = this.resources.map(redactResource);
    const stack = resources.find((resource) => resource.type === "pulumi:pulumi:Stack");
    const madeUp = this.listMadeUpValues(resources);
    return {
      deployment: toStackExport(resources, this.reads.list(), madeUp),
      withSecrets: toStackExport(this.resources, this.reads.list(), madeUp),
      outputs: stack?.outputs ?? {},
      registrations: resources.length,
    };
  }

  /** Replaces the made-up values in the program's error, whose message may propose entries. Returns the same error. */
  generalize(error: unknown): unknown {
    if (!isNativeError(error)) return error;
    const generalize = createGeneralizer([...this.byUrn.keys()], this.listMadeUpValues(this.resources));
    // The message of Palisade's errors ignores assignments, and other fields repeat it.
    for (const field of Object.getOwnPropertyNames(error)) {
      const original: unknown = Reflect.get(error, field);
      const { text, notes } = generalize(typeof original === "string" ? original : "");
      if (notes.length > 0) Object.defineProperty(error, field, { value: [text, ...notes].join("\n"), writable: true });
    }
    return error;
  }

  private listMadeUpValues(resources: readonly RecordedResource[]): ListedMadeUpValues {
    const ofTeam = resources.filter(({ urn }) => !isInPalisadeComponent(urn));
    const used = new Set(ofTeam.flatMap(({ urn, dependencies }) => [urn, ...dependencies]));
    return Object.assign({}, this.reads.madeUp, ...resources.filter(({ urn }) => used.has(urn)).map(listMadeUpOutputs));
  }

  async registerResource(request: resourceProto.RegisterResourceRequest, callback: Callback<RegisterResponse>) {
    const urn = this.buildUrn(request.getParent(), request.getType(), request.getName());
    const fail = (error: Error) => this.fail(`${request.getName()}: ${error.message}`);
    // A resource inherits the options `protect`, `retainOnDelete` and `deletedWith` from its parent, as in the engine's
    // `inheritFromParent`.
    const parent = this.byUrn.get(request.getParent());
    if (parent?.protect && !request.hasProtect()) request.setProtect(true);
    if (parent?.retainOnDelete && !request.hasRetainondelete()) request.setRetainondelete(true);
    if (parent?.deletedWith && !request.getDeletedwith()) request.setDeletedwith(parent.deletedWith);
    const inherited = [...request.getTransformsList(), ...(this.transforms.get(request.getParent()) ?? [])];
    this.transforms.set(urn, inherited);
    const transforms = [...inherited, ...this.stackTransforms];
    // The stack resource, which has no parent, isn't transformed, because the real engine registers it before the
    // program runs.
    if (transforms.length > 0 && request.getParent()) await applyResourceTransforms(request, transforms).catch(fail);
    const { answer, later } = this.register(urn, request);
    const laterOutputs = later && (await this.turns.take(later).catch(fail));
    callback(null, answer(laterOutputs ?? {}));
  }

  registerResourceOutputs(request: resourceProto.RegisterResourceOutputsRequest, callback: Callback<object>): void {
    const resource = this.byUrn.get(request.getUrn());
    if (resource) resource.outputs = readProtobufStruct(request.getOutputs());
    callback(null, {});
  }

  async invoke(request: resourceProto.ResourceInvokeRequest, callback: Callback<object>) {
    const token = request.getTok();
    if (this.invokeTransforms.length > 0) {
      await applyInvokeTransforms(request, this.invokeTransforms).catch((error) =>
        this.fail(`${token}: ${error.message}`),
      );
    }
    const args = readProtobufStruct(request.getArgs());
    const answer =
      token === "pulumi:pulumi:getResource"
        ? this.getResource(String(args["urn"]))
        : this.reads.call(
            token,
            args,
            mockProviderInvokeResult(token, args, this.getAccountAndRegion(request.getProvider())),
          );
    callback(null, respondWith(createProtobufStruct(request.getArgs(), answer)));
  }

  call(request: resourceProto.ResourceCallRequest, callback: Callback<object>): void {
    const args = request.getArgs();
    callback(
      null,
      respondWith(createProtobufStruct(args, this.reads.call(request.getTok(), readProtobufStruct(args)))),
    );
  }

  /**
   * Responds to a `.get()` or a `StackReference` with the outputs of its mock. In a preview, the SDK treats the outputs
   * that the response lacks as unknown.
   */
  readResource(request: resourceProto.ReadResourceRequest, callback: Callback<object>): void {
    const type = request.getType();
    const id = request.getId();
    const urn = this.buildUrn(request.getParent(), type, request.getName());
    const isStack = type === "pulumi:pulumi:StackReference";
    if (isStack) {
      // A stack reference is recorded, because a policy checks which stack it names.
      const inputs = { name: id };
      const links = { parent: request.getParent(), dependencies: [], propertyDependencies: {} };
      this.resources.push({ urn, type, id, custom: true, external: true, inputs, outputs: inputs, ...links });
    }
    const stackReadName = id === UNKNOWN_VALUE_MARKER ? type : id;
    const outputs = isStack
      ? { name: id, outputs: this.reads.find(stackReadName) ?? UNKNOWN_VALUE_MARKER }
      : markSecretOutputs(this.reads.find(type, { id }) ?? {}, request.getAdditionalsecretoutputsList());
    this.external.set(urn, { id, outputs });
    callback(null, {
      getUrn: () => urn,
      getId: () => (id === UNKNOWN_VALUE_MARKER ? "" : id),
      getResult: () => 0,
      getProperties: () => ({ toJavaScript: () => outputs }),
    });
  }

  existsResource(request: resourceProto.ExistsResourceRequest, callback: Callback<object>): void {
    const isMocked = this.reads.find(request.getType(), { id: request.getId() }) !== undefined;
    callback(null, { getExists: () => isMocked, getUnknown: () => !isMocked });
  }

  registerStackTransform(transform: Transform, callback: Callback<object>): void {
    this.stackTransforms.push(transform);
    callback(null, {});
  }

  registerStackInvokeTransform(transform: Transform, callback: Callback<object>): void {
    this.invokeTransforms.push(transform);
    callback(null, {});
  }

  registerPackage(request: resourceProto.RegisterPackageRequest, callback: Callback<object>): void {
    callback(null, { getRef: () => request.getName() });
  }

  // Pulumi's resource hooks are accepted but never run offline, because they belong to operations on real resources and
  // can't change inputs.
  readonly registerResourceHook = acknowledge;
  readonly registerErrorHook = acknowledge;
  readonly signalAndWaitForShutdown = acknowledge;

  getDeploymentInfo(_request: object, callback: Callback<resourceProto.DeploymentInfo>): void {
    const feature = resourceProto.ResourceMonitorFeature;
    const info = new resourceProto.DeploymentInfo();
    // The resource monitor doesn't announce the feature "output values", because the SDK would then wrap inputs in
    // output objects. The inputs must be recorded as state files have them: as plain values with marked secrets.
    info.setSupportedfeaturesList([
      feature.RESOURCE_MONITOR_FEATURE_SECRETS,
      feature.RESOURCE_MONITOR_FEATURE_RESOURCE_REFERENCES,
      feature.RESOURCE_MONITOR_FEATURE_ALIAS_SPECS,
      feature.RESOURCE_MONITOR_FEATURE_DELETED_WITH,
      feature.RESOURCE_MONITOR_FEATURE_REPLACE_WITH,
      feature.RESOURCE_MONITOR_FEATURE_TRANSFORMS,
      feature.RESOURCE_MONITOR_FEATURE_INVOKE_TRANSFORMS,
      feature.RESOURCE_MONITOR_FEATURE_PARAMETERIZATION,
      feature.RESOURCE_MONITOR_FEATURE_RESOURCE_HOOKS,
      feature.RESOURCE_MONITOR_FEATURE_ERROR_HOOKS,
      feature.RESOURCE_MONITOR_FEATURE_STATE_MIGRATIONS,
    ]);
    callback(null, info);
  }

  close(): void {}

  /**
   * Returns the result of the engine's built-in function `getResource`, with which the SDK resolves a resource
   * reference.
   */
  private getResource(urn: string): PropertyMap {
    const resource = this.byUrn.get(urn) ?? this.external.get(urn);
    if (resource === undefined)
      this.fail(
        `the program refers to the resource '${urn}', but has not created it; check the URN, such as in a resource's urn option`,
      );
    return { urn, id: resource?.id ?? "", state: resource?.outputs ?? {} };
  }

  /** Records a resource, and prepares the response to its registration. */
  private register(urn: string, request: resourceProto.RegisterResourceRequest): Registration {
    const type = request.getType();
    const parent = request.getParent();
    if (this.byUrn.has(urn)) this.fail(`duplicate resource URN '${urn}'; give every resource a name of its own`);
    const inputs = this.reads.restoreUnknowns(readProtobufStruct(request.getObject()));
    // A remote component is implemented by a provider plugin, which doesn't run offline. So its outputs come from the
    // project's mock file, or else are unknown. The Kubernetes provider's components are an exception, because the
    // policies can evaluate them without the child resources that the plugin would create.
    const isOpaque = request.getRemote() && !type.startsWith("kubernetes:");
    const listManaged = (urns: readonly string[]) => urns.filter((dependency) => !this.external.has(dependency)).sort();
    const custom = request.getCustom();
    const hasMockOutputs = custom && this.options.ids !== "unknown";
    const findComponentOutputs = (): PropertyMap | undefined => (isOpaque ? this.reads.find(type, inputs) : {});
    const computed = hasMockOutputs
      ? mockIdAndOutputs(type, urn, inputs, this.getAccountAndRegion(request.getProvider()))
      : { id: "", outputs: findComponentOutputs() };
    const hooks = request.getHooks()?.getBeforeCreateList() ?? [];
    const resource: Mutable<RecordedResource> = {
      urn,
      custom,
      ...(custom && computed.id ? { id: computed.id } : {}),
      type,
      inputs,
      outputs: custom ? { ...inputs, ...computed.outputs } : {},
      ...(parent ? { parent } : {}),
      ...(request.getProtect() ? { protect: true } : {}),
      ...(request.getRetainondelete() ? { retainOnDelete: true } : {}),
      dependencies: listManaged(request.getDependenciesList()),
      propertyDependencies: Object.fromEntries(
        [...request.getPropertydependenciesMap().entries()]
          .map(([property, urns]) => [property, listManaged(urns.getUrnsList())] as const)
          .filter(([, urns]) => urns.length > 0),
      ),
      ...(request.getProvider() ? { provider: request.getProvider() } : {}),
      ...readSourcePosition(request, this.options.sources),
      ...toOptionalList("ignoreChanges", request.getIgnorechangesList()),
      ...(hooks.length > 0 && { resourceHooks: { BeforeCreate: hooks } }),
      ...toOptionalList("replaceOnChanges", request.getReplaceonchangesList()),
      ...toOptionalList("replaceWith", request.getReplaceWithList()),
      ...toOptionalList("additionalSecretOutputs", request.getAdditionalsecretoutputsList()),
      ...toOptionalList("aliases", this.listAliasUrns(request)),
      ...(request.getImportid() ? { importID: request.getImportid() } : {}),
      ...(request.getDeletedwith() ? { deletedWith: request.getDeletedwith() } : {}),
      ...(request.getReplacementTrigger() === undefined
        ? {}
        : { replacementTrigger: request.getReplacementTrigger()?.toJavaScript() as PropertyValue }),
    };
    this.byUrn.set(urn, resource);
    this.resources.push(resource);
    const secretOutputs = request.getAdditionalsecretoutputsList();
    const answer = (later: PropertyMap): RegisterResponse => {
      const outputs: PropertyMap = { ...inputs, ...computed.outputs, ...markSecretOutputs(later, secretOutputs) };
      if (custom) resource.outputs = outputs;
      // A `tls` resource keeps its mock ID, so that inputs which use it are the same in two previews.
      const id = getRandomResourceId(later) ?? computed.id;
      if (id !== computed.id) resource.id = id;
      return {
        getUrn: () => urn,
        getId: () => id,
        getObject: () => ({ toJavaScript: () => outputs }),
        getPropertydependenciesMap: () => undefined,
        getResult: () => 0,
        getUnknown: () => false,
      };
    };
    const later = hasMockOutputs
      ? mockTlsOrRandomResourceOutputs(type, urn, unwrapSecrets(inputs) as PropertyMap, this.keys)
      : undefined;
    return { answer, later };
  }

  /**
   * Returns the URNs of the resource's aliases. If an alias leaves out the name, type or parent, the resource's current
   * one is used.
   */
  private listAliasUrns(request: resourceProto.RegisterResourceRequest): readonly string[] {
    return [
      ...request.getAliasurnsList(),
      ...request.getAliasesList().map((alias) => {
        const spec = alias.getSpec();
        if (spec === undefined) return alias.getUrn();
        const parent = spec.getNoparent() ? "" : spec.getParenturn() || request.getParent();
        return this.buildUrn(parent, spec.getType() || request.getType(), spec.getName() || request.getName());
      }),
    ];
  }

  /**
   * Returns the account and region of a provider, which a resource references as "<urn>::<id>". The default provider is
   * assumed to use the cluster's account and region.
   */
  private getAccountAndRegion(provider: string): AccountAndRegion {
    const providerResource = this.byUrn.get(readProviderUrn(provider));
    if (providerResource !== undefined) return readProviderAccountAndRegion(providerResource.inputs);
    const { id = FALLBACK_ACCOUNT_AND_REGION.account, region = FALLBACK_ACCOUNT_AND_REGION.region } = readAccount(
      this.options.config?.["palisade:account"],
    );
    return { account: id, region };
  }

  private fail(message: string): undefined {
    this.failure ??= new Error(message);
  }

  /** Builds the URN of a resource. A URN contains the types of all ancestors below the stack, joined by "$". */
  private buildUrn(parent: string, type: string, name: string): string {
    const parentType = parent.split("::")[2];
    const qualified = parentType && parentType !== "pulumi:pulumi:Stack" ? `${parentType}$${type}` : type;
    return `urn:pulumi:${this.options.stack}::${this.options.project}::${qualified}::${name}`;
  }
}

function readAccount(text: string | undefined): { readonly id?: string; readonly region?: string } {
  return text?.startsWith("{") ? JSON.parse(text) : {};
}

/** Returns `{ [key]: values }`, or an empty object if there are no values. */
function toOptionalList(
  key: "ignoreChanges" | "replaceOnChanges" | "replaceWith" | "additionalSecretOutputs" | "aliases",
  values: readonly string[],
): Partial<RecordedResource> {
  return values.length > 0 ? { [key]: [...values] } : {};
}

/**
 * A resource registration that has been recorded, but not answered yet. `later` resolves to the outputs that a mock
 * provider computes asynchronously, such as keys, and `answer` builds the response from those outputs.
 */
interface Registration {
  readonly answer: (later: PropertyMap) => RegisterResponse;
  readonly later: Promise<PropertyMap> | undefined;
}

function toStackExport(
  resources: readonly RecordedResource[],
  reads: readonly string[],
  madeUp: ListedMadeUpValues,
): StackExport {
  return {
    version: 3,
    ...(reads.length > 0 && { reads }),
    ...(Object.keys(madeUp).length > 0 && { madeUp }),
    deployment: { manifest: { time: "1970-01-01T00:00:00Z", magic: "", version: "" }, resources },
  };
}

function redactResource(resource: RecordedResource): RecordedResource {
  return {
    ...resource,
    inputs: redactSecretProperties(resource.inputs),
    outputs: redactSecretProperties(resource.outputs),
  };
}

/**
 * Returns the position in the program that creates a resource, in the engine's format, such as
 * "project:///components/network.ts#54,12". The result is empty if the program's `folder` is undefined.
 */
function readSourcePosition(
  request: resourceProto.RegisterResourceRequest,
  folder: string | undefined,
): Pick<RecordedResource, "sourcePosition"> {
  if (folder === undefined) return {};
  const position = request.getSourceposition();
  if (position === undefined) return {};
  const file = relative(folder, fileURLToPath(position.getUri()));
  return { sourcePosition: `project:///${encodeURI(file)}#${position.getLine()},${position.getColumn()}` };
}

/**
 * Delivers asynchronous results in the order of their requests, so that the order of the recorded resources doesn't
 * depend on how long each private key takes to generate.
 */
class OrderedResults {
  private last: Promise<unknown> = Promise.resolve();

  /**
   * Resolves to the result of `value`, but only after all earlier calls of `take` have settled and the Pulumi program
   * has had a turn of the event loop to react. This makes the program register its next resources in the same order in
   * every run.
   */
  take<T>(value: Promise<T>): Promise<T> {
    const turn = this.last.then(async () => {
      const settled = await value;
      await new Promise((resolve) => setImmediate(resolve));
      return settled;
    });
    // Rejections are ignored here, so that a failure doesn't stop the later calls. The caller still gets the rejection
    // through `turn`.
    value.catch(() => {});
    this.last = turn.catch(() => {});
    return turn;
  }
}

/**
 * Awaits `run`, and rejects if `run` fails or if any promise has an unhandled rejection in the meantime. An unhandled
 * rejection counts as an error of the Pulumi program, because it comes from a failed resource registration or from an
 * `apply` callback that throws. One failure can cause further unhandled rejections, so the function catches those too
 * before it settles.
 */
async function withRejectionsReported(run: () => Promise<void>): Promise<void> {
  let failed: (error: unknown) => void = () => {};
  const rejection = new Promise<never>((_, reject) => {
    failed = reject;
  });
  // `rejection` needs its own handler, because nothing awaits it if `run` settles first.
  rejection.catch(() => {});
  process.on("unhandledRejection", failed);
  try {
    await Promise.race([run(), rejection]);
  } finally {
    // The listener is removed only after one more turn of the event loop, because Node.js reports unhandled rejections
    // after the microtask queue is empty. One turn is enough, because everything that depends on a failed value fails
    // in the same turn.
    await new Promise((resolve) => setImmediate(resolve));
    process.off("unhandledRejection", failed);
  }
  // This race throws if a rejection was reported, and resolves at once otherwise.
  await Promise.race([rejection, undefined]);
}
