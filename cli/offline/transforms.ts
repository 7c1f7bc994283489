/** Applies a program's transforms as the engine does (RegisterResource and Invoke in pkg/resource/deploy/source_eval.go). */
import * as pulumi from "@pulumi/pulumi";
import type { Callback } from "@pulumi/pulumi/proto/callback_pb";
import * as proto from "@pulumi/pulumi/proto/resource_pb";
import type { PropertyMap } from "../../model/state";
import { SECRET_SIGNATURE, SIGNATURE_KEY, UNKNOWN } from "./deployment";

type Struct = ReturnType<proto.RegisterResourceRequest["getObject"]>;

/** Internals of the SDK. Calling its callbacks without gRPC keeps the order of a recording the same. */
interface CallbackServer {
  readonly _callbacks: ReadonlyMap<string, (request: Uint8Array) => Promise<unknown>>;
  readonly _target: Promise<string>;
}

export const { getStore } = require("@pulumi/pulumi/runtime/state") as {
  getStore(): { callbacks?: CallbackServer; settings: { options: { rootDirectory: string } } };
};

const OUTPUT = { [SIGNATURE_KEY]: pulumi.runtime.specialOutputValueSig };

export function readStruct(struct: Struct): PropertyMap {
  return (struct?.toJavaScript() ?? {}) as PropertyMap;
}

/** Takes the class from `like`, because google-protobuf is a dependency of the SDK only. */
export function createStruct(like: Struct, values: PropertyMap): Struct {
  return Reflect.get(like?.constructor ?? {}, "fromJavaScript")(values);
}

async function run<Response>(callback: Callback, request: { serializeBinary(): Uint8Array }): Promise<Response> {
  return (await getStore().callbacks?._callbacks.get(callback.getToken())?.(request.serializeBinary())) as Response;
}

/** Changes the request's inputs, and the options that a recording has. */
export async function transformResource(
  request: proto.RegisterResourceRequest,
  transforms: readonly Callback[],
): Promise<void> {
  const hasOwn = request.getTransformsList().length > 0;
  // Transforms get secret and unknown values as outputs, and also values with dependencies. Before Pulumi 3.278, a
  // resource without transforms of its own had those as plain values.
  const inputs = JSON.parse(JSON.stringify(readStruct(request.getObject())), (_, value) => {
    if (value?.[SIGNATURE_KEY] === SECRET_SIGNATURE) return { ...value, ...OUTPUT, secret: true };
    return value === UNKNOWN ? OUTPUT : value;
  });
  for (const [key, urns] of request.getPropertydependenciesMap().entries()) {
    if (urns.getUrnsList().length > 0) inputs[key] = { ...OUTPUT, value: inputs[key] };
  }
  let properties = createStruct(request.getObject(), inputs);
  let options = new proto.TransformResourceOptions()
    .setAdditionalSecretOutputsList(request.getAdditionalsecretoutputsList())
    .setAliasesList(request.getAliasesList())
    .setDeleteBeforeReplace(request.getDeletebeforereplace())
    .setDeletedWith(request.getDeletedwith())
    .setDependsOnList(request.getDependenciesList())
    .setIgnoreChangesList(request.getIgnorechangesList())
    .setImport(request.getImportid())
    .setProtect(request.getProtect() === true)
    .setProvider(request.getProvider())
    .setReplacementTrigger(request.getReplacementTrigger())
    .setReplaceOnChangesList(request.getReplaceonchangesList())
    .setReplaceWithList(request.getReplaceWithList())
    .setRetainOnDelete(request.getRetainondelete() === true)
    .setCustomTimeouts(request.getCustomtimeouts())
    .setHooks(request.getHooks())
    .setVersion(request.getVersion());
  const subject = new proto.TransformRequest()
    .setType(request.getType())
    .setName(request.getName())
    .setCustom(request.getCustom())
    .setParent(request.getParent());
  for (const one of transforms) {
    const response = await run<proto.TransformResponse>(one, subject.setProperties(properties).setOptions(options));
    properties = response.getProperties() ?? properties;
    options = response.getOptions() ?? options;
  }
  const plain = JSON.parse(JSON.stringify(readStruct(properties)), (_, output) => {
    if (output?.[SIGNATURE_KEY] !== OUTPUT[SIGNATURE_KEY]) return output;
    const { value = UNKNOWN, secret } = output;
    return secret ? { [SIGNATURE_KEY]: SECRET_SIGNATURE, value } : value;
  });
  request
    .setObject(createStruct(properties, plain))
    .setAdditionalsecretoutputsList(options.getAdditionalSecretOutputsList())
    .setAliasesList(options.getAliasesList())
    .setDeletebeforereplace(options.getDeleteBeforeReplace() === true)
    .setDeletedwith(options.getDeletedWith())
    .setDependenciesList(hasOwn ? options.getDependsOnList() : request.getDependenciesList())
    .setIgnorechangesList(options.getIgnoreChangesList())
    .setImportid(options.getImport())
    .setProtect(options.getProtect() === true)
    .setProvider(options.getProvider())
    .setReplacementTrigger(options.getReplacementTrigger())
    .setReplaceonchangesList(options.getReplaceOnChangesList())
    .setReplaceWithList(options.getReplaceWithList())
    .setRetainondelete(options.getRetainOnDelete() === true);
}

/** Changes the request's arguments and provider. */
export async function transformInvoke(
  request: proto.ResourceInvokeRequest,
  transforms: readonly Callback[],
): Promise<void> {
  for (const one of transforms) {
    const options = new proto.TransformInvokeOptions().setProvider(request.getProvider());
    const subject = new proto.TransformInvokeRequest().setToken(request.getTok()).setArgs(request.getArgs());
    const response = await run<proto.TransformInvokeResponse>(one, subject.setOptions(options));
    request.setArgs(response.getArgs()).setProvider((response.getOptions() ?? options).getProvider());
  }
}
