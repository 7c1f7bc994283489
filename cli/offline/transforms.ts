/**
 * Applies a program's transforms in an offline preview, in place of the engine (RegisterResource and Invoke in
 * pkg/resource/deploy/source_eval.go). The engine calls transforms through the SDK's gRPC callback server. This file
 * calls that server's callbacks directly, so that the resources are recorded in the same order in every run.
 */
import * as pulumi from "@pulumi/pulumi";
import type { Callback } from "@pulumi/pulumi/proto/callback_pb";
import * as proto from "@pulumi/pulumi/proto/resource_pb";
import type { PropertyMap } from "../../model/state";
import { PULUMI_SECRET_SIGNATURE, PULUMI_SIGNATURE_KEY, UNKNOWN_VALUE_MARKER } from "./deployment";

type Struct = ReturnType<proto.RegisterResourceRequest["getObject"]>;

/** The private members of the SDK's callback server: its callbacks by token, and its address once it has started. */
interface CallbackServer {
  readonly _callbacks: ReadonlyMap<string, (request: Uint8Array) => Promise<unknown>>;
  readonly _target: Promise<string>;
}

/** Returns the internal runtime state of the Pulumi SDK, with its settings and its callback server. */
export const { getStore: getSdkRuntimeState } = require("@pulumi/pulumi/runtime/state") as {
  getStore(): { callbacks?: CallbackServer; settings: { options: { rootDirectory: string } } };
};

const OUTPUT_MARKER = { [PULUMI_SIGNATURE_KEY]: pulumi.runtime.specialOutputValueSig };

/** Converts a protobuf `Struct` to a plain object, which is empty if there is no `Struct`. */
export function readProtobufStruct(struct: Struct): PropertyMap {
  return (struct?.toJavaScript() ?? {}) as PropertyMap;
}

/**
 * Converts a plain object to a protobuf `Struct`. The class is taken from the existing struct `like`, because
 * google-protobuf is a dependency of the SDK and not of Palisade.
 */
export function createProtobufStruct(like: Struct, values: PropertyMap): Struct {
  return Reflect.get(like?.constructor ?? {}, "fromJavaScript")(values);
}

async function runCallback<Response>(
  callback: Callback,
  request: { serializeBinary(): Uint8Array },
): Promise<Response> {
  return (await getSdkRuntimeState().callbacks?._callbacks.get(callback.getToken())?.(
    request.serializeBinary(),
  )) as Response;
}

/**
 * Runs Pulumi `transforms` on a resource registration. The request is changed in place: it gets the transformed inputs,
 * and the transformed resource options that the offline preview needs, such as `protect`.
 */
export async function applyResourceTransforms(
  request: proto.RegisterResourceRequest,
  transforms: readonly Callback[],
): Promise<void> {
  const hasOwnTransforms = request.getTransformsList().length > 0;
  let properties = createProtobufStruct(request.getObject(), wrapInputsAsOutputs(request));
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
  const transformRequest = new proto.TransformRequest()
    .setType(request.getType())
    .setName(request.getName())
    .setCustom(request.getCustom())
    .setParent(request.getParent());
  for (const transform of transforms) {
    const response = await runCallback<proto.TransformResponse>(
      transform,
      transformRequest.setProperties(properties).setOptions(options),
    );
    properties = response.getProperties() ?? properties;
    options = response.getOptions() ?? options;
  }
  const plain = unwrapOutputs(properties);
  request
    .setObject(createProtobufStruct(properties, plain))
    .setAdditionalsecretoutputsList(options.getAdditionalSecretOutputsList())
    .setAliasesList(options.getAliasesList())
    .setDeletebeforereplace(options.getDeleteBeforeReplace() === true)
    .setDeletedwith(options.getDeletedWith())
    .setDependenciesList(hasOwnTransforms ? options.getDependsOnList() : request.getDependenciesList())
    .setIgnorechangesList(options.getIgnoreChangesList())
    .setHooks(options.getHooks())
    .setImportid(options.getImport())
    .setProtect(options.getProtect() === true)
    .setProvider(options.getProvider())
    .setReplacementTrigger(options.getReplacementTrigger())
    .setReplaceonchangesList(options.getReplaceOnChangesList())
    .setReplaceWithList(options.getReplaceWithList())
    .setRetainondelete(options.getRetainOnDelete() === true);
}

/**
 * Returns a request's inputs in the form that the engine passes to transforms: secret values, unknown values and values
 * with dependencies are wrapped as outputs. This follows Pulumi 3.278 and later. Earlier versions passed plain values
 * for a resource without transforms of its own.
 */
function wrapInputsAsOutputs(request: proto.RegisterResourceRequest): PropertyMap {
  const inputs = JSON.parse(JSON.stringify(readProtobufStruct(request.getObject())), (_, value) => {
    if (value?.[PULUMI_SIGNATURE_KEY] === PULUMI_SECRET_SIGNATURE) return { ...value, ...OUTPUT_MARKER, secret: true };
    return value === UNKNOWN_VALUE_MARKER ? OUTPUT_MARKER : value;
  });
  for (const [key, urns] of request.getPropertydependenciesMap().entries()) {
    if (urns.getUrnsList().length > 0) inputs[key] = { ...OUTPUT_MARKER, value: inputs[key] };
  }
  return inputs;
}

/** Converts the outputs in a transform's result back to plain, secret and unknown values of the wire format. */
function unwrapOutputs(properties: Struct): PropertyMap {
  return JSON.parse(JSON.stringify(readProtobufStruct(properties)), (_, output) => {
    if (output?.[PULUMI_SIGNATURE_KEY] !== OUTPUT_MARKER[PULUMI_SIGNATURE_KEY]) return output;
    const { value = UNKNOWN_VALUE_MARKER, secret } = output;
    return secret ? { [PULUMI_SIGNATURE_KEY]: PULUMI_SECRET_SIGNATURE, value } : value;
  });
}

/** Runs `transforms` on a call of a provider function, and changes the request's arguments and provider in place. */
export async function applyInvokeTransforms(
  request: proto.ResourceInvokeRequest,
  transforms: readonly Callback[],
): Promise<void> {
  for (const transform of transforms) {
    const options = new proto.TransformInvokeOptions().setProvider(request.getProvider());
    const transformRequest = new proto.TransformInvokeRequest().setToken(request.getTok()).setArgs(request.getArgs());
    const response = await runCallback<proto.TransformInvokeResponse>(transform, transformRequest.setOptions(options));
    request.setArgs(response.getArgs()).setProvider((response.getOptions() ?? options).getProvider());
  }
}
