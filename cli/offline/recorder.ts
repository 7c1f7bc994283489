/**
 * Takes the place of the Pulumi engine's resource monitor. It runs the real program without a CLI, provider plugins, credentials or network, and records
 * every registration in the format of `pulumi stack export`. `aws-resource-model` and `key-resource-model` simulate the providers.
 */
import { relative } from "node:path";
import { fileURLToPath } from "node:url";
import * as pulumi from "@pulumi/pulumi";
import type { Callback as Transform } from "@pulumi/pulumi/proto/callback_pb";
import * as resourceProto from "@pulumi/pulumi/proto/resource_pb";
import type { Mock } from "../../config/read/mock-file";
import { type PropertyMap, type PropertyValue, readProviderUrn } from "../../model/state";
import { computedOutputs, invokeAnswer, NOWHERE, type Place, placeOf } from "./aws-resource-model";
import { type Deployment, type DeploymentResource, UNKNOWN } from "./deployment";
import { keyOutputs } from "./key-resource-model";
import { Reads } from "./reads";
import { withoutBookkeeping } from "./sdk-bookkeeping";
import { inClear, marked, redacted } from "./secret-marks";
import { ThrowAwayKeys } from "./throw-away-keys";
import { createStruct, getStore, readStruct, transformInvoke, transformResource } from "./transforms";

export interface RecordOptions {
  readonly project: string;
  readonly stack: string;
  /** Full keys ("palisade:network") with strings as values, as the engine passes them. */
  readonly config?: Readonly<Record<string, string>>;
  readonly secretKeys?: readonly string[];
  /**
   * "recorded" (default): each resource gets a deterministic id and the outputs that a provider would compute, so every reference resolves.
   * "unknown": ids and computed outputs stay unknown, as in the engine's preview of a stack that doesn't exist yet.
   */
  readonly ids?: "recorded" | "unknown";
  /** Keys for the simulated tls provider; new ones by default. */
  readonly keys?: ThrowAwayKeys;
  /** Folder of the program. If it is set, each resource has the place in the program that created it. */
  readonly sources?: string;
  readonly mocks?: readonly Mock[];
}

export interface RecordedStack {
  /** Without the values of secrets, to be written to files. */
  readonly deployment: Deployment;
  /** With the values of secrets, as the engine passes resources to a policy pack. Never write or print it. */
  readonly judged: Deployment;
  /** The program's exports, with secrets still wrapped. */
  readonly outputs: PropertyMap;
  readonly registrations: number;
}

/** Runs `program` as the engine runs `index.ts`, and returns what it registered, in that order. Rejects with the program's own error. */
export async function record(options: RecordOptions, program: () => unknown): Promise<RecordedStack> {
  const monitor = new RecordingMonitor(options);
  attach(monitor, options);
  const guarded = guard(program);
  const onSkip = (types: readonly string[]): void => {
    for (const type of types) monitor.reads.skipped.add(type);
  };
  const onLookup = (token: string): void => void monitor.reads.lookups.add(token);
  try {
    await withRejectionsReported(() =>
      withoutBookkeeping(
        async () => {
          await pulumi.runtime.runInPulumiStack(guarded.run);
          // If its callback server is stopped while it starts, the SDK tries to connect forever.
          await getStore().callbacks?._target;
          await pulumi.runtime.disconnect();
        },
        { callSites: options.sources !== undefined, onLookup, ...(options.ids !== "unknown" && { onSkip }) },
      ),
    );
    if (guarded.thrown !== undefined) throw guarded.thrown.error;
  } catch (error) {
    throw monitor.failure ?? monitor.reads.explain(error, options.stack);
  }
  if (monitor.failure) throw monitor.failure;
  return monitor.recorded();
}

/** Keeps the program's error. Inside the SDK it would reject a promise that nothing awaits. */
function guard(program: () => unknown) {
  const guarded: { thrown?: { readonly error: unknown }; run: () => Promise<Record<string, unknown>> } = {
    run: async () => {
      try {
        const exported = await program();
        return ((typeof exported === "function" ? await exported() : exported) ?? {}) as Record<string, unknown>;
      } catch (error) {
        guarded.thrown = { error };
        return {};
      }
    },
  };
  return guarded;
}

function attach(monitor: RecordingMonitor, options: RecordOptions): void {
  // An S3 backend has only this organization.
  pulumi.runtime.setMockOptions(monitor, options.project, options.stack, true, "organization");
  getStore().settings.options.rootDirectory = process.cwd();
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

/** The part of a Struct that the SDK uses in a response. */
interface ProtoStruct {
  toJavaScript(): PropertyMap;
}

/** The response to a function or a method. */
function respondWith(result: object | undefined): object {
  return { getReturn: () => result, getFailuresList: () => [], getReturndependenciesMap: () => undefined };
}

function acknowledge(_request: object, callback: Callback<object>): void {
  callback(null, {});
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

class RecordingMonitor {
  /** As the program passed them: secrets are marked, and in plain text. */
  private readonly resources: Mutable<DeploymentResource>[] = [];
  private readonly byUrn = new Map<string, Mutable<DeploymentResource>>();
  private readonly options: RecordOptions;
  private readonly keys: ThrowAwayKeys;
  private readonly turns = new Turns();
  /** Resources that the program only reads. Those of `.get()` are not recorded, because their settings are unknown. */
  private readonly external = new Map<string, Pick<DeploymentResource, "id" | "outputs">>();
  /** By URN: a resource's own transforms, then those of its ancestors. */
  private readonly transforms = new Map<string, readonly Transform[]>();
  private readonly stackTransforms: Transform[] = [];
  private readonly invokeTransforms: Transform[] = [];
  readonly reads: Reads;
  /**
   * The first error. The call itself still gets an answer: a rejected registration would reject every output of the resource, and the SDK doesn't handle
   * those promises.
   */
  failure: Error | undefined;

  constructor(options: RecordOptions) {
    this.options = options;
    this.reads = new Reads(options.mocks);
    this.keys = options.keys ?? new ThrowAwayKeys();
  }

  recorded(): RecordedStack {
    const resources = this.resources.map(withoutSecrets);
    const stack = resources.find((resource) => resource.type === "pulumi:pulumi:Stack");
    return {
      deployment: deploymentOf(resources, this.reads.list()),
      judged: deploymentOf(this.resources, this.reads.list()),
      outputs: stack?.outputs ?? {},
      registrations: resources.length,
    };
  }

  async registerResource(request: resourceProto.RegisterResourceRequest, callback: Callback<RegisterResponse>) {
    const urn = this.urnOf(request.getParent(), request.getType(), request.getName());
    const fail = (error: Error) => this.fail(`${request.getName()}: ${error.message}`);
    // As inheritFromParent in the engine.
    const parent = this.byUrn.get(request.getParent());
    if (parent?.protect && !request.hasProtect()) request.setProtect(true);
    if (parent?.retainOnDelete && !request.hasRetainondelete()) request.setRetainondelete(true);
    if (parent?.deletedWith && !request.getDeletedwith()) request.setDeletedwith(parent.deletedWith);
    const inherited = [...request.getTransformsList(), ...(this.transforms.get(request.getParent()) ?? [])];
    this.transforms.set(urn, inherited);
    const transforms = [...inherited, ...this.stackTransforms];
    // The engine has registered the stack itself before the program runs.
    if (transforms.length > 0 && request.getParent()) await transformResource(request, transforms).catch(fail);
    const { answer, later } = this.register(urn, request);
    callback(null, answer((later && (await this.turns.take(later).catch(fail))) ?? {}));
  }

  registerResourceOutputs(request: resourceProto.RegisterResourceOutputsRequest, callback: Callback<object>): void {
    const resource = this.byUrn.get(request.getUrn());
    if (resource) resource.outputs = readStruct(request.getOutputs());
    callback(null, {});
  }

  async invoke(request: resourceProto.ResourceInvokeRequest, callback: Callback<object>) {
    const token = request.getTok();
    if (this.invokeTransforms.length > 0) {
      await transformInvoke(request, this.invokeTransforms).catch((error) => this.fail(`${token}: ${error.message}`));
    }
    const args = readStruct(request.getArgs());
    const answer =
      token === "pulumi:pulumi:getResource"
        ? this.getResource(String(args["urn"]))
        : this.reads.call(token, args, invokeAnswer(token, args, this.placeOf(request.getProvider())));
    callback(null, respondWith(createStruct(request.getArgs(), answer)));
  }

  call(request: resourceProto.ResourceCallRequest, callback: Callback<object>): void {
    const args = request.getArgs();
    callback(null, respondWith(createStruct(args, this.reads.call(request.getTok(), readStruct(args)))));
  }

  /** In a preview, the SDK takes the outputs that the response lacks as unknown. */
  readResource(request: resourceProto.ReadResourceRequest, callback: Callback<object>): void {
    const [type, id] = [request.getType(), request.getId()];
    const urn = this.urnOf(request.getParent(), type, request.getName());
    const isStack = type === "pulumi:pulumi:StackReference";
    if (isStack) {
      // A policy checks which stack it names.
      const [inputs, links] = [
        { name: id },
        { parent: request.getParent(), dependencies: [], propertyDependencies: {} },
      ];
      this.resources.push({ urn, type, id, custom: true, external: true, inputs, outputs: inputs, ...links });
    }
    const outputs = isStack
      ? { name: id, outputs: this.reads.find(id === UNKNOWN ? type : id) ?? UNKNOWN }
      : marked(this.reads.find(type, { id }) ?? {}, request.getAdditionalsecretoutputsList());
    this.external.set(urn, { id, outputs });
    callback(null, { getUrn: () => urn, getProperties: () => ({ toJavaScript: () => outputs }) });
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

  // Hooks never run offline: they belong to operations on real resources, and can't change inputs.
  readonly registerResourceHook = acknowledge;
  readonly registerErrorHook = acknowledge;
  readonly signalAndWaitForShutdown = acknowledge;

  getDeploymentInfo(_request: object, callback: Callback<resourceProto.DeploymentInfo>): void {
    const feature = resourceProto.ResourceMonitorFeature;
    const info = new resourceProto.DeploymentInfo();
    // No output values: they would wrap the inputs, while state files have the plain wire format with marked secrets.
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

  private getResource(urn: string): PropertyMap {
    const resource = this.byUrn.get(urn) ?? this.external.get(urn);
    if (resource === undefined) this.fail(`the program refers to '${urn}', but has not registered it`);
    return { urn, id: resource?.id ?? "", state: resource?.outputs ?? {} };
  }

  private register(urn: string, request: resourceProto.RegisterResourceRequest): Registration {
    const type = request.getType();
    const parent = request.getParent();
    if (this.byUrn.has(urn)) this.fail(`duplicate resource URN '${urn}'; give every resource a name of its own`);
    const inputs = this.reads.restoreUnknowns(readStruct(request.getObject()));
    // A plugin creates a remote component's children. The policies know those of the Kubernetes provider.
    const isOpaque = request.getRemote() && !type.startsWith("kubernetes:");
    const listManaged = (urns: readonly string[]) => urns.filter((one) => !this.external.has(one)).sort();
    const custom = request.getCustom();
    const known = this.options.ids !== "unknown";
    const computed =
      custom && known
        ? computedOutputs(type, urn, inputs, this.placeOf(request.getProvider()))
        : { id: "", outputs: isOpaque ? this.reads.find(type, inputs) : {} };
    const resource: Mutable<DeploymentResource> = {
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
      ...sourcePosition(request, this.options.sources),
      ...list("ignoreChanges", request.getIgnorechangesList()),
      ...list("replaceOnChanges", request.getReplaceonchangesList()),
      ...list("replaceWith", request.getReplaceWithList()),
      ...list("additionalSecretOutputs", request.getAdditionalsecretoutputsList()),
      ...list("aliases", this.aliasesOf(request)),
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
      const outputs: PropertyMap = { ...inputs, ...computed.outputs, ...marked(later, secretOutputs) };
      if (custom) resource.outputs = outputs;
      return {
        getUrn: () => urn,
        getId: () => computed.id,
        getObject: () => ({ toJavaScript: () => outputs }),
        getPropertydependenciesMap: () => undefined,
        getResult: () => 0,
        getUnknown: () => false,
      };
    };
    const later = custom && known ? keyOutputs(type, urn, inClear(inputs) as PropertyMap, this.keys) : undefined;
    return { answer, later };
  }

  /** The resource's former URNs. What an alias leaves out is the same as now. */
  private aliasesOf(request: resourceProto.RegisterResourceRequest): readonly string[] {
    return [
      ...request.getAliasurnsList(),
      ...request.getAliasesList().map((alias) => {
        const spec = alias.getSpec();
        if (spec === undefined) return alias.getUrn();
        const parent = spec.getNoparent() ? "" : spec.getParenturn() || request.getParent();
        return this.urnOf(parent, spec.getType() || request.getType(), spec.getName() || request.getName());
      }),
    ];
  }

  /** A resource names its provider as "<urn>::<id>". The default provider is taken to be in the cluster's account. */
  private placeOf(provider: string): Place {
    const made = this.byUrn.get(readProviderUrn(provider));
    if (made !== undefined) return placeOf(made.inputs);
    const { id = NOWHERE.account, region = NOWHERE.region } = readAccount(this.options.config?.["palisade:account"]);
    return { account: id, region };
  }

  private fail(message: string): undefined {
    this.failure ??= new Error(message);
  }

  /** A URN has the types of all ancestors below the stack, joined by "$". */
  private urnOf(parent: string, type: string, name: string): string {
    const parentType = parent.split("::")[2];
    const qualified = parentType && parentType !== "pulumi:pulumi:Stack" ? `${parentType}$${type}` : type;
    return `urn:pulumi:${this.options.stack}::${this.options.project}::${qualified}::${name}`;
  }
}

function readAccount(text: string | undefined): { readonly id?: string; readonly region?: string } {
  return text?.startsWith("{") ? JSON.parse(text) : {};
}

function list(
  key: "ignoreChanges" | "replaceOnChanges" | "replaceWith" | "additionalSecretOutputs" | "aliases",
  values: readonly string[],
): Partial<DeploymentResource> {
  return values.length > 0 ? { [key]: [...values] } : {};
}

/** The response, and what the simulated provider still computes for it, if that takes time. */
interface Registration {
  readonly answer: (later: PropertyMap) => RegisterResponse;
  readonly later: Promise<PropertyMap> | undefined;
}

function deploymentOf(resources: readonly DeploymentResource[], reads: readonly string[]): Deployment {
  return {
    version: 3,
    ...(reads.length > 0 && { reads }),
    deployment: { manifest: { time: "1970-01-01T00:00:00Z", magic: "", version: "" }, resources },
  };
}

function withoutSecrets(resource: DeploymentResource): DeploymentResource {
  return { ...resource, inputs: redacted(resource.inputs), outputs: redacted(resource.outputs) };
}

/** The place in the program that creates a resource, in the engine's form: "project:///components/network.ts#54,12". Empty without the program's `folder`. */
function sourcePosition(
  request: resourceProto.RegisterResourceRequest,
  folder: string | undefined,
): Pick<DeploymentResource, "sourcePosition"> {
  if (folder === undefined) return {};
  const position = request.getSourceposition();
  if (position === undefined) return {};
  const file = relative(folder, fileURLToPath(position.getUri()));
  return { sourcePosition: `project:///${encodeURI(file)}#${position.getLine()},${position.getColumn()}` };
}

/** Makes the order of a recording independent of how long each key takes. */
class Turns {
  private last: Promise<unknown> = Promise.resolve();

  /**
   * Resolves to `value` after all earlier calls have resolved and the program is idle. So the program registers its next resources in the same
   * order in every recording.
   */
  take<T>(value: Promise<T>): Promise<T> {
    const turn = this.last.then(async () => {
      const settled = await value;
      await new Promise((resolve) => setImmediate(resolve));
      return settled;
    });
    // The caller sees the rejection. Later turns go on.
    value.catch(() => {});
    this.last = turn.catch(() => {});
    return turn;
  }
}

/**
 * A promise that is rejected inside the SDK (a failed registration, a throwing `apply`) is an error of the recorded program. This function rejects with the
 * first of them, or with the error of `run`. Once it has settled, no later rejection can follow from that first one.
 */
async function withRejectionsReported(run: () => Promise<void>): Promise<void> {
  let failed: (error: unknown) => void = () => {};
  const rejection = new Promise<never>((_, reject) => {
    failed = reject;
  });
  // Nothing awaits it if `run` settles first.
  rejection.catch(() => {});
  process.on("unhandledRejection", failed);
  try {
    await Promise.race([run(), rejection]);
  } finally {
    // Rejections are reported after the microtask queue is empty. Everything that depends on a failed value fails in the same turn.
    await new Promise((resolve) => setImmediate(resolve));
    process.off("unhandledRejection", failed);
  }
  // Throws if a rejection was reported, and goes on otherwise.
  await Promise.race([rejection, undefined]);
}
