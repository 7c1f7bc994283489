/**
 * Calls the policy SDK's request handlers, which the engine calls over gRPC. They are internal to the SDK, so no other
 * file calls them.
 */
import * as proto from "@pulumi/pulumi/proto/analyzer_pb";
import { Struct } from "google-protobuf/google/protobuf/struct_pb";
import type { State } from "../../../cli/evaluate/judge";
import type { StateResource } from "../../../cli/evaluate/state-view";
import { nameOf } from "../stack/recorded-environment";
import type { Inputs } from "./fixture";

type Callback<Response> = (error: Error | null | undefined, response?: Response) => void;
type Handler<Request, Response> = (call: { readonly request: Request }, callback: Callback<Response>) => Promise<void>;
type Maker<Request, Response> = (
  name: string,
  version: string,
  level: string,
  policies: unknown,
) => Handler<Request, Response>;

export const server = require("@pulumi/policy/server") as {
  readonly makeAnalyzeRpcFun: Maker<proto.AnalyzeRequest, proto.AnalyzeResponse>;
  readonly makeAnalyzeStackRpcFun: Maker<proto.AnalyzeStackRequest, proto.AnalyzeResponse>;
  readonly makeRemediateRpcFun: Maker<proto.AnalyzeRequest, proto.RemediateResponse>;
};

/**
 * The SDK's module that deserializes properties, which is patched below. The SDK deserializes every resource again for
 * each policy, which takes most of an analysis' time. Tests analyze hundreds of stacks and policies only read, so the
 * patch deserializes each message once.
 */
const unpacking = require("@pulumi/policy/deserialize") as {
  deserializeProperties(struct: object, proxySecrets: boolean): object;
};
const { deserializeProperties } = unpacking;
const unpacked = new WeakMap<object, object>();
unpacking.deserializeProperties = (struct, proxySecrets) => {
  // Properties with secret marks aren't cached, because they are for a remediation, which may change them.
  if (proxySecrets) return deserializeProperties(struct, true);
  const properties = unpacked.get(struct) ?? deserializeProperties(struct, false);
  unpacked.set(struct, properties);
  return properties;
};

export const SIGNATURE = "4dabf18193072939515e22adb298388d";

/**
 * Converts a value of a state to the wire format. A state has a secret's value as JSON text, and the wire format has
 * the value itself.
 */
function wire(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(wire);
  if (typeof value !== "object" || value === null) return value;
  const map = value as Inputs;
  if (map[SIGNATURE] !== undefined && typeof map["plaintext"] === "string") {
    return { [SIGNATURE]: map[SIGNATURE], value: JSON.parse(map["plaintext"]) as unknown };
  }
  return Object.fromEntries(
    Object.entries(map)
      .filter(([, child]) => child !== undefined)
      .map(([key, child]) => [key, wire(child)]),
  );
}

const struct = (properties: Inputs) =>
  Struct.fromJavaScript(wire(properties) as Parameters<typeof Struct.fromJavaScript>[0]);

function options({ protect, ignoreChanges = [] }: StateResource): proto.AnalyzerResourceOptions {
  return new proto.AnalyzerResourceOptions().setProtect(protect === true).setIgnorechangesList([...ignoreChanges]);
}

export function resourceRequest(made: StateResource): proto.AnalyzeRequest {
  return new proto.AnalyzeRequest()
    .setType(made.type)
    .setUrn(made.urn)
    .setName(nameOf(made))
    .setProperties(struct(made.inputs))
    .setOptions(options(made));
}

/**
 * The message of each resource. Messages are shared, because many states have the same resources and handlers only read
 * them.
 */
const messages = new WeakMap<StateResource, proto.AnalyzerResource>();

export function stackRequest({ deployment }: State): proto.AnalyzeStackRequest {
  return new proto.AnalyzeStackRequest().setResourcesList(
    deployment.resources.map((made) => {
      const message = messages.get(made) ?? messageOf(made);
      messages.set(made, message);
      return message;
    }),
  );
}

function messageOf(made: StateResource): proto.AnalyzerResource {
  const message = new proto.AnalyzerResource()
    .setType(made.type)
    .setUrn(made.urn)
    .setName(nameOf(made))
    .setProperties(struct({ ...made.outputs, ...(made.id === undefined ? {} : { id: made.id }) }))
    .setOptions(options(made));
  for (const [property, urns] of Object.entries(made.propertyDependencies ?? {})) {
    message.getPropertydependenciesMap().set(property, new proto.AnalyzerPropertyDependencies().setUrnsList([...urns]));
  }
  return message;
}

export async function call<Request, Response>(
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
