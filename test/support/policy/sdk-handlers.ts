/**
 * Calls the policy SDK's request handlers, which the engine calls over gRPC. They are internal to the SDK, so no other
 * file calls them.
 */
import * as proto from "@pulumi/pulumi/proto/analyzer_pb";
import { Struct } from "google-protobuf/google/protobuf/struct_pb";
import type { PulumiStateForPolicies } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { getLogicalResourceName } from "../stack/recorded-environment";
import type { FixtureProperties } from "./fixture";

type Callback<Response> = (error: Error | null | undefined, response?: Response) => void;
type Handler<Request, Response> = (call: { readonly request: Request }, callback: Callback<Response>) => Promise<void>;
type HandlerFactory<Request, Response> = (
  name: string,
  version: string,
  level: string,
  policies: unknown,
) => Handler<Request, Response>;

export const policySdkServer = require("@pulumi/policy/server") as {
  readonly makeAnalyzeRpcFun: HandlerFactory<proto.AnalyzeRequest, proto.AnalyzeResponse>;
  readonly makeAnalyzeStackRpcFun: HandlerFactory<proto.AnalyzeStackRequest, proto.AnalyzeResponse>;
  readonly makeRemediateRpcFun: HandlerFactory<proto.AnalyzeRequest, proto.RemediateResponse>;
};

/**
 * The SDK's module that deserializes properties, which is patched below. The SDK deserializes every resource again for
 * each policy, which takes most of an analysis' time. Tests analyze hundreds of stacks and policies only read, so the
 * patch deserializes each message once.
 */
const deserializeModule = require("@pulumi/policy/deserialize") as {
  deserializeProperties(struct: object, proxySecrets: boolean): object;
};
const { deserializeProperties } = deserializeModule;
const deserializedCache = new WeakMap<object, object>();
deserializeModule.deserializeProperties = (struct, proxySecrets) => {
  // Properties with secret marks aren't cached, because they are for a remediation, which may change them.
  if (proxySecrets) return deserializeProperties(struct, true);
  const properties = deserializedCache.get(struct) ?? deserializeProperties(struct, false);
  deserializedCache.set(struct, properties);
  return properties;
};

export const SECRET_SIGNATURE_KEY = "4dabf18193072939515e22adb298388d";

/**
 * Converts a value of a state to the wire format. A state has a secret's value as JSON text, and the wire format has
 * the value itself.
 */
function toWireValue(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(toWireValue);
  if (typeof value !== "object" || value === null) return value;
  const map = value as FixtureProperties;
  if (map[SECRET_SIGNATURE_KEY] !== undefined && typeof map["plaintext"] === "string") {
    return { [SECRET_SIGNATURE_KEY]: map[SECRET_SIGNATURE_KEY], value: JSON.parse(map["plaintext"]) as unknown };
  }
  return Object.fromEntries(
    Object.entries(map)
      .filter(([, child]) => child !== undefined)
      .map(([key, child]) => [key, toWireValue(child)]),
  );
}

const toStruct = (properties: FixtureProperties) =>
  Struct.fromJavaScript(toWireValue(properties) as Parameters<typeof Struct.fromJavaScript>[0]);

function toAnalyzerOptions({ protect, ignoreChanges = [] }: UntypedStateResource): proto.AnalyzerResourceOptions {
  return new proto.AnalyzerResourceOptions().setProtect(protect === true).setIgnorechangesList([...ignoreChanges]);
}

export function toAnalyzeRequest(resource: UntypedStateResource): proto.AnalyzeRequest {
  return new proto.AnalyzeRequest()
    .setType(resource.type)
    .setUrn(resource.urn)
    .setName(getLogicalResourceName(resource))
    .setProperties(toStruct(resource.inputs))
    .setOptions(toAnalyzerOptions(resource));
}

/**
 * The message of each resource. Messages are shared, because many states have the same resources and handlers only read
 * them.
 */
const messages = new WeakMap<UntypedStateResource, proto.AnalyzerResource>();

export function toAnalyzeStackRequest({ deployment }: PulumiStateForPolicies): proto.AnalyzeStackRequest {
  return new proto.AnalyzeStackRequest().setResourcesList(
    deployment.resources.map((resource) => {
      const message = messages.get(resource) ?? toAnalyzerResource(resource);
      messages.set(resource, message);
      return message;
    }),
  );
}

function toAnalyzerResource(resource: UntypedStateResource): proto.AnalyzerResource {
  const message = new proto.AnalyzerResource()
    .setType(resource.type)
    .setUrn(resource.urn)
    .setName(getLogicalResourceName(resource))
    .setProperties(toStruct({ ...resource.outputs, ...(resource.id === undefined ? {} : { id: resource.id }) }))
    .setOptions(toAnalyzerOptions(resource));
  for (const [property, urns] of Object.entries(resource.propertyDependencies ?? {})) {
    message.getPropertydependenciesMap().set(property, new proto.AnalyzerPropertyDependencies().setUrnsList([...urns]));
  }
  return message;
}

export async function callSdkHandler<Request, Response>(
  handler: Handler<Request, Response>,
  request: Request,
): Promise<Response> {
  return await new Promise((resolve, reject) => {
    handler({ request }, (error, response) => {
      if (error || response === undefined) reject(error ?? new Error("no response"));
      else resolve(response);
    }).catch(reject);
  });
}
